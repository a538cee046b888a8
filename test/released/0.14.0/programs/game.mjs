// A game for the screens. All show a hand at once, and then each has a turn. A score is the sum of both, and the highest wins.
// It carries the number of games, and the total of each player's scores.
export const VERSION = 'sums 1';
const schemaOf = (isValid) => ({ '~standard': { version: 1, vendor: 'kit', validate: (value) => (isValid(value) ? { value } : { issues: [{ message: 'invalid' }] }) } });
export const MOVE = { schema: schemaOf(Number.isInteger), timeoutMs: 600_000 };
export const SCENE = schemaOf((scene) => typeof scene?.draw === 'string');

export async function play(_, game) {
  const { moves, random, gaveUp } = await game.askMoves('hands', game.players, { ...MOVE, random: true });
  const scores = new Map(game.players.filter((player) => !gaveUp.includes(player)).map((player) => [player, moves.get(player) ?? 0]));
  const show = () => game.show({ number: game.number, draw: [...random].join(' '), scores: [...scores], carried: game.carried ? [game.carried.table, ...game.players.map((player) => game.carried.members.get(player) ?? null)] : null });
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
  const totals = new Map([...scores].map(([player, score]) => [player, (game.carried?.members.get(player) ?? 0) + score]));
  const carry = { table: { games: (game.carried?.table.games ?? 0) + 1 }, members: totals };
  return { winners: [...scores.keys()].filter((player) => scores.get(player) === Math.max(...scores.values())), scores, carry };
}
