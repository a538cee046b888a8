// Players of the released dice project, unchanged, with whatever version `quorumcast` is.
import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { startRelay } from 'quorumcast/relay';
import { copyOf, packageAt, until } from './kit.mjs';

const PACKAGES = ['vite', 'vitest', 'react', 'react-dom', 'valibot', 'uqr'];
const missing = PACKAGES.filter((name) => packageAt(name) === undefined);
if (missing.length > 0) {
  console.log(`skipped: no ${missing.join(', ')} beside this checkout`);
  process.exit();
}
const cwd = copyOf('project/dice', 'dice');
mkdirSync(`${cwd}/node_modules`);
for (const name of PACKAGES) symlinkSync(packageAt(name), `${cwd}/node_modules/${name}`);
/** Runs `vite build`, and returns the path of one of the files that it writes. */
export function build(args, output) {
  const { status, stderr } = spawnSync(process.execPath, [`${packageAt('vite')}/bin/vite.js`, 'build', ...args], { cwd, encoding: 'utf8' });
  if (status !== 0) throw new Error(stderr);
  return `${cwd}/${output}`;
}
writeFileSync(`${cwd}/all.ts`, ['game', 'seat', 'standings', 'table'].map((name) => `export * from './${name}.ts';`).join('\n'));
export const project = await import(pathToFileURL(build(['--ssr', '../all.ts', '--outDir', '../built'], 'built/all.js')));

export const PLAYERS = ['Anna', 'Zoë'];
const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
export const settingsOf = (storage, profile) => ({ relay: relay.url, storage, profile, turnMs: 600_000 });
export const open = (storage, invitation) => Promise.all(PLAYERS.map((name) => project.openTable(settingsOf(storage, name), invitation, () => {})));
/** What a player sees of the game, as JSON can hold it. */
export const gameOf = ({ state: { game } }) => game && { ...game, scores: [...game.scores] };

/** Waits until `test` holds for every player. */
export const untilAll = (tables, what, test) => until(what, () => tables.every((table) => {
  if (table.state.error !== undefined) throw table.state.error;
  return test(table);
}));
/** Each player rolls once a turn, until `isOver` holds for all of them. */
export const playUntil = (tables, isOver) => untilAll(tables, 'the game has come that far', (table) => {
  for (const { state: { game, move } } of tables.filter((each) => !isOver(each))) void move?.answer?.(game.turn.pot === 0 ? 'roll' : 'hold');
  return isOver(table);
});
