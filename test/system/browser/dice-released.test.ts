// The dice project that the previous release made: its tests pass with this package, and its pages play beside those that it has built.
import { cpSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startRelay } from '../../../dist/relay.js';
import { temporaryFolder } from '../../kit/cli.ts';
import { createDice, nameRelays, npm, serve } from '../../kit/dice.ts';
import { ROOT } from '../../kit/tree.ts';
import { unpackArchives } from '../../released/archives.mjs';
import { buildOf } from '../../released/checkout.mjs';
import { PREVIOUS } from '../../released/releases.mjs';
import { finish, PATIENT } from './dice-players.ts';
import { useBrowser } from './harness.ts';

const RELEASED = await buildOf(PREVIOUS.commit);
const openTab = useBrowser();

/** The released project, with the package of this checkout installed. */
async function releasedProject(): Promise<string> {
  const folder = temporaryFolder();
  const project = join(folder, 'dice');
  await createDice(project);
  for (const name of readdirSync(project))
    if (name !== 'node_modules') rmSync(join(project, name), { recursive: true });
  cpSync(join(ROOT, `test/released/${PREVIOUS.version}/data/project.tar.br`), join(folder, 'project.tar.br'));
  unpackArchives(folder);
  cpSync(join(folder, 'project/dice'), project, { recursive: true });
  symlinkSync(join(ROOT, 'node_modules/.bin/tsc'), join(project, 'node_modules/.bin/tsc'));
  return project;
}

test('passes its tests, and plays beside its earlier pages', { timeout: 1_200_000 }, async () => {
  const project = await releasedProject();
  expect((await npm(project, ['test'])).stdout).toMatch(/Tests +\d+ passed/);

  const relay = await startRelay({ port: 0 });
  onTestFinished(relay.close);
  nameRelays(project, { relay: relay.url });
  await npm(project, ['run', 'build']);
  rmSync(join(project, 'node_modules/quorumcast'), { recursive: true });
  symlinkSync(RELEASED, join(project, 'node_modules/quorumcast'));
  await npm(project, ['run', 'build', '--', '--outDir', '../dist/earlier', '--sourcemap']);
  const { url } = await serve(project, ['node', 'server/start.js'], { HOST: '127.0.0.1', PORT: '0' });

  const pages = [];
  for (const [at, name] of ['Anna', 'Ben', 'Cleo', 'Dan'].entries()) {
    const fragment = at === 0 ? '' : new URL(pages[0].url()).hash;
    const { page } = await openTab(`${url}${at % 2 === 0 ? '' : 'earlier/'}${fragment}`);
    page.setDefaultTimeout(PATIENT.timeout);
    if (at === 0) await page.click('text=Open a table');
    await page.fill('#name', name);
    await page.click('text=Sit down');
    await page.waitForSelector('.seats small:has-text("you")');
    pages.push(page);
  }
  // Right after a release both builds have the same code, so only a source map tells them apart.
  const scripts = await Promise.all(pages.map((page) => page.$eval('script[src]', ({ src }) => src)));
  expect(new Set(scripts).size).toBe(2);
  const map = readFileSync(join(project, 'dist', `${new URL(scripts[1]).pathname}.map`), 'utf8');
  expect(JSON.parse(map).sources).toContainEqual(expect.stringContaining(PREVIOUS.commit));
  await pages[0].waitForSelector('.seats li:nth-child(4)');
  await pages[0].click('button[aria-disabled=false]:has-text("Start")');
  for (const page of pages) await page.click('button.main[aria-disabled=false]:has-text("Yes")');
  expect((await finish(pages)).split(',')).toHaveLength(4);
});
