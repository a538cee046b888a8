// The released dice project, with this version in it, finishes the games that it has stored in the middle of a question.
import { GAMES, gameOf, open, playUntil, untilAll } from './dice.mjs';
import { alike, copyOf, jsonOf, say, until } from './kit.mjs';

for (const [label, names] of Object.entries(GAMES)) {
  const { invitation, game } = jsonOf('games/facts.json')[label];
  const tables = await open(copyOf(`games/${label}`, `stored-${label}`), invitation, names);
  const [{ player }, mover] = [game.turn, tables.find(({ lobby }) => lobby.member === game.turn.player)];
  await untilAll(tables, 'the first lap is replayed', (state) => state.game?.turn?.lap === 2);
  if (label === 'four') {
    await until('the player may move', () => mover.state.move?.answer);
    say(`${label}, the game is as it was`, alike([game, ...tables.map(gameOf)]));
    await mover.state.move.answer('roll');
  }
  await untilAll(tables, 'the die has landed', (state) => !alike([game, gameOf({ state })]) && state.game.turn?.lap === 2);
  const { last, scores } = gameOf(mover);
  say(`${label}, the open question has its move`, [alike(tables.map(gameOf)), last.player === player, last.move, last.die >= 1 && last.die <= 6]);
  say(`${label}, the scores of the first lap stay`, alike([game.scores, scores]));
  await playUntil(tables, ({ isCompared }) => isCompared);
  say(`${label}, one end`, alike(tables.map(gameOf)));
  say(`${label}, unanimous, and undisputed`, tables.map(({ state }) => [state.group.status().unanimous === true, !state.isDisputed]));
  await Promise.all(tables.map(({ lobby }) => lobby.close()));
}
process.exit();
