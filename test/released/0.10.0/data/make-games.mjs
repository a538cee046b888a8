// Stores two games of the released dice project, each in the middle of a question of the second lap. All keys here were made for these checks.
import { mkdirSync, writeFileSync } from 'node:fs';
import { GAMES, gameOf, invite, open, playUntil, untilAll } from '../programs/dice.mjs';
import { stored, until } from '../programs/kit.mjs';

mkdirSync(stored('games'));
const facts = {};
for (const [label, names] of Object.entries(GAMES)) {
  const storage = stored(`games/${label}`);
  const invitation = await invite(storage);
  const tables = await open(storage, invitation, names);
  for (const [i, { lobby }] of tables.entries()) await lobby.setName(names[i]);
  await until('all are seated', () => tables[0].lobby.status().seats.length === names.length);
  await tables[0].lobby.start();
  await untilAll(tables, 'all are asked', (state) => state.accept);
  for (const { state } of tables) state.accept();
  await playUntil(tables, (game) => game.turn?.lap === 2);
  // The players close before they have stored the move's deadline, which would expire long before a check.
  await untilAll(tables, 'the time of the move runs', (state) => state.move?.dueAt);
  const mover = await until('a player may move', () => tables.find(({ state }) => state.move.answer));
  facts[label] = { invitation, game: gameOf(mover) };

  const close = ({ lobby }) => lobby.close();
  await Promise.all(tables.filter((table) => table !== mover).map(close));
  // In the duel the player has moved, but only its own storage has the move.
  if (label === 'duel') await mover.state.move.answer('roll');
  await close(mover);
}
writeFileSync(stored('games/facts.json'), `${JSON.stringify(facts, undefined, 1)}\n`);
process.exit();
