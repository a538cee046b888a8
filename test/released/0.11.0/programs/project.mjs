// The project that the released `quorumcast new --template group` made, with this version in it: its page builds, and two players
// finish the game that it has stored. That is quicker than its own tests.
import { existsSync } from 'node:fs';
import { build, gameOf, open, playUntil, project, untilAll } from './dice.mjs';
import { alike, closeAll, copyOf, jsonOf, say, until } from './kit.mjs';

say('the page builds', existsSync(build([], 'dist/index.html')));

const { invitation, game, result } = jsonOf('game/facts.json');
const tables = await open(copyOf('game/players', 'stored-game'), invitation);
await untilAll(tables, 'the first lap is replayed', ({ state }) => state.game?.turn?.lap === 2);
await until('a player may move', () => tables.some(({ state }) => state.move?.answer));
say('the game is as it was', alike([game, ...tables.map(gameOf)]));
say('the standings are as they were', alike([result, ...tables.map((table) => table.status().result)]));
say('the wins of the earlier table', project.readStandings(project.TERMS.rules, tables[0].status().data).rows);

await playUntil(tables, (table) => table.status().games === 2);
const results = tables.map((table) => table.status().result);
const winsOf = ({ rows }, name) => rows.find((row) => row.name === name).wins;
say('one result', alike(results));
say('it adds to the stored wins', results[0].rows.map(({ name, wins, last }) => wins === winsOf(result, name) + Number(last?.hasWon ?? false)));
say('unanimous, and undisputed', tables.map((table) => [table.status().unanimous, !table.state.isDisputed]));
await closeAll(tables);
process.exit();
