// Players of the released dice project, unchanged, with whatever version `quorumcast` is.
import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { startRelay } from 'quorumcast/relay';
import { copyOf, packageAt, until } from './kit.mjs';

const PACKAGES = ['vite', 'vitest', 'valibot'];
const missing = PACKAGES.filter((name) => packageAt(name) === undefined);
if (missing.length > 0) {
  console.log(`skipped: no ${missing.join(', ')} beside this checkout`);
  process.exit();
}
const cwd = copyOf('project/dice', 'dice-of-games');
mkdirSync(`${cwd}/node_modules`);
for (const name of PACKAGES) symlinkSync(packageAt(name), `${cwd}/node_modules/${name}`);
writeFileSync(`${cwd}/all.ts`, ['game', 'seat', 'table'].map((name) => `export * from './${name}.ts';`).join('\n'));
execFileSync(process.execPath, [`${packageAt('vite')}/bin/vite.js`, 'build', '--ssr', '../all.ts', '--outDir', '../built'], { cwd, stdio: 'pipe' });
const project = await import(pathToFileURL(`${cwd}/built/all.js`));

/** The players of each stored game. The first is the host. */
export const GAMES = { duel: ['Anna', 'Zoë'], four: ['Anna', 'Ben', 'Cleo', 'Zoë'] };
const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
const settingsOf = (storage, profile) => ({ relay: relay.url, storage, profile, turnMs: 600_000 });
export const invite = (storage) => project.invite(settingsOf(storage, 'Anna'), project.TERMS);
export const open = (storage, invitation, names) => Promise.all(names.map((name) => project.openTable(settingsOf(storage, name), invitation, () => {})));
/** What a player sees of the game, as JSON can hold it. */
export const gameOf = ({ state: { game } }) => game && { ...game, scores: [...game.scores] };

/** Waits until `test` holds for the state of every player. */
export const untilAll = (tables, what, test) => until(what, () => tables.every(({ state }) => {
  if (state.error !== undefined) throw state.error;
  return test(state);
}));
/** Each player rolls once a turn, until `isOver` holds for the game at all of them. */
export async function playUntil(tables, isOver) {
  await untilAll(tables, 'the game has come that far', (state) => {
    for (const { state: { game, move } } of tables) if (game?.turn && !isOver(game)) void move?.answer?.(game.turn.pot === 0 ? 'roll' : 'hold');
    return state.game !== undefined && isOver(state.game);
  });
}
