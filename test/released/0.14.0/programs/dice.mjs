// The page of the released dice project, unchanged, with whatever version `quorumcast` is.
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { copyOf, packageAt, until } from './kit.mjs';
import { callAll } from './tabs.mjs';

const PACKAGES = ['vite', 'vitest', 'react', 'react-dom', 'valibot'];
const missing = PACKAGES.filter((name) => packageAt(name) === undefined);
if (missing.length > 0) {
  console.log(`skipped: no ${missing.join(', ')} beside this checkout`);
  process.exit();
}
const cwd = copyOf('project/dice', 'dice');
mkdirSync(`${cwd}/node_modules`);
for (const name of PACKAGES) symlinkSync(packageAt(name), `${cwd}/node_modules/${name}`);
const { status, stderr } = spawnSync(process.execPath, [`${packageAt('vite')}/bin/vite.js`, 'build'], { cwd, encoding: 'utf8' });
if (status !== 0) throw new Error(stderr);

const html = readFileSync(`${cwd}/dist/index.html`, 'utf8');
/** The options of `openTab`. */
export const PAGE = { html, script: pathToFileURL(`${cwd}/dist/${/<script[^>]* src="(.*?)"/.exec(html)[1]}`).href };
export const [, VERSION] = /VERSION = '(.*?)'/.exec(readFileSync(`${cwd}/game.ts`, 'utf8'));

const hasScores = async (tabs) => (await callAll(tabs, 'texts', '#scores')).map((lists) => lists.length > 0);
/** The board has its scores only during a game. */
export const untilGame = (tabs) => until('a game is on', async () => (await hasScores(tabs)).every(Boolean));
/** Each player rolls once a turn, with the board's own buttons, until the game has ended. */
export const playDice = (tabs) => until('the game has ended', async () => {
  if (!(await hasScores(tabs)).includes(true)) return true;
  for (const tab of tabs) if (!(await tab.call('tap', 'Hold', '#game'))) await tab.call('tap', 'Roll', '#game');
});
