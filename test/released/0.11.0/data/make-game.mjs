// Stores a table of the released dice project in a question of its second game. It began with wins from an earlier table. All keys here were made for these checks.
import { writeFileSync } from 'node:fs';
import { gameOf, open, PLAYERS, playUntil, project, settingsOf, untilAll } from '../programs/dice.mjs';
import { closeAll, stored, until } from '../programs/kit.mjs';

const storage = stored('game/players');
const invitation = await project.invite(settingsOf(storage, PLAYERS[0]), project.TERMS, [{ name: 'Zoë', wins: 5 }, { name: 'Ben', wins: 2 }]);
const tables = await open(storage, invitation);
for (const [i, table] of tables.entries()) await table.setName(PLAYERS[i]);
await until('all are seated', () => tables[0].status().seats.length === 2);
await tables[0].start();
await untilAll(tables, 'all are asked', ({ state }) => state.check);
for (const { state } of tables) state.check.answer(true);
await playUntil(tables, (table) => table.status().games === 1 && table.status().state === 'break');
for (const table of tables) await table.ready();
await playUntil(tables, ({ state: { game } }) => game?.match === 2 && game.turn?.lap === 2);
// The players close before they have stored the move's deadline, which would expire long before a check.
await until('a player may move', () => tables.some(({ state }) => state.move?.answer));
const facts = { invitation, game: gameOf(tables[0]), result: tables[0].status().result };
await closeAll(tables);
writeFileSync(stored('game/facts.json'), `${JSON.stringify(facts, undefined, 1)}\n`);
process.exit();
