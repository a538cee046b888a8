// The project that the released `quorumcast new --template group` made, with this version in it: its page builds, and two players
// play at its table, with two relays and a watcher. That is quicker than its own tests.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { startRelay } from 'quorumcast/relay';
import { copyOf, packageAt, say, until } from './kit.mjs';

const PACKAGES = ['vite', 'vitest', 'react', 'react-dom', 'valibot', 'uqr'];
const missing = PACKAGES.filter((name) => packageAt(name) === undefined);
if (missing.length > 0) {
  console.log(`skipped: no ${missing.join(', ')} beside this checkout`);
  process.exit();
}
const cwd = copyOf('project/dice', 'dice');
mkdirSync(`${cwd}/node_modules`);
for (const name of PACKAGES) symlinkSync(packageAt(name), `${cwd}/node_modules/${name}`);
function vite(label, args, output) {
  const { status, stderr } = spawnSync(process.execPath, [`${packageAt('vite')}/bin/vite.js`, 'build', ...args], { cwd, encoding: 'utf8' });
  say(label, status === 0 ? existsSync(`${cwd}/${output}`) : stderr.replace(/\s+/g, ' ').slice(-300));
}
vite('the page builds', [], 'dist/index.html');
writeFileSync(`${cwd}/all.ts`, [...['game', 'seat', 'table', 'watch'].map((name) => `export * from './${name}.ts';`), "export { number } from 'valibot';"].join('\n'));
vite('the table builds for Node', ['--ssr', '../all.ts', '--outDir', '../built'], 'built/all.js');

const { createCode, invite, number, openTable, publish, TERMS, watch } = await import(pathToFileURL(`${cwd}/built/all.js`));
const relays = await Promise.all([0, 1].map(() => startRelay({ port: 0, limits: { joinMs: 300_000 } })));
const urls = relays.map(({ url }) => url);
const settingsOf = (profile) => ({ relay: urls[0], relays: urls.slice(1), storage: 'memory', profile, turnMs: 600_000 });
const invitation = await invite(settingsOf('Anna'), TERMS);
const tables = await Promise.all(['Anna', 'Zoë'].map(async (name) => {
  const table = await openTable(settingsOf(name), invitation, () => {});
  await table.lobby.setName(name);
  return table;
}));
const all = (what, test) => until(what, () => tables.every(({ state }) => {
  if (state.error !== undefined) throw state.error;
  return test(state);
}));
await until('all are seated', () => tables[0].lobby.status().seats.length === 2);
await tables[0].lobby.start();
await all('all are asked', (state) => state.accept);
for (const { state } of tables) state.accept();
await all('the game has begun', (state) => state.game);
const answer = await until('a player may move', () => tables.map(({ state }) => state.move?.answer).find(Boolean));
await relays[0].close();
await answer('roll');
await all('the die has landed', (state) => state.game.last);
const { die, move } = tables[0].state.game.last;
say('a roll', [isDeepStrictEqual(...tables.map(({ state }) => state.game)), move, die >= 1 && die <= 6]);
say('unanimous, and undisputed', tables.map(({ state }) => [state.group.status().unanimous, !state.isDisputed]));

const [code, views] = [await createCode(), []];
await watch(urls, code, number(), (view) => views.push(view));
(await publish(urls, code, new AbortController().signal))(die);
say('a watcher sees the die', (await until('a view has arrived', () => views[0])) === die);
process.exit();
