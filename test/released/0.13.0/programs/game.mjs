// A game for the screens. All show a hand at once, and then each has a turn. A score is the sum of both, and the highest wins.
export const VERSION = 'sums 1';
const schemaOf = (isValid) => ({ '~standard': { version: 1, vendor: 'kit', validate: (value) => (isValid(value) ? { value } : { issues: [{ message: 'invalid' }] }) } });
export const MOVE = { schema: schemaOf(Number.isInteger), timeoutMs: 600_000 };
export const SCENE = schemaOf((scene) => typeof scene?.draw === 'string');

export async function play(_, game) {
  const { moves, random, gaveUp } = await game.askMoves('hands', game.players, { ...MOVE, random: true });
  const scores = new Map(game.players.filter((player) => !gaveUp.includes(player)).map((player) => [player, moves.get(player) ?? 0]));
  const show = () => game.show({ number: game.number, draw: [...random].join(' '), scores: [...scores] });
  show();
  await game.compare('hands', scores);
  for (const player of game.players)
    // A missed turn is repeated, since the deadline of a stored one has long passed.
    while (scores.has(player) && scores.size > 1) {
      const turn = await game.askMove('turn', player, MOVE);
      if (turn.gaveUp !== undefined) scores.delete(turn.gaveUp);
      if (turn.move !== undefined) scores.set(player, scores.get(player) + turn.move);
      show();
      if (turn.move !== undefined) break;
    }
  return { winners: [...scores.keys()].filter((player) => scores.get(player) === Math.max(...scores.values())), scores };
}
