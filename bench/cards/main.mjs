/**
 * Processor time of one player's worker for a deal of examples/cards in Chromium: 32 cards are shuffled, each player is shown three,
 * and three are revealed. The first deal includes the worker's start and the keys. It needs Linux.
 * The rows of `quorumcast/secrets` follow, so that one run compares the two.
 *
 *   npm run bench -- cards [--players 2,4,6] [--rounds 3] [--beside FOLDER]
 *
 * --beside takes turns with another version of examples/cards/lib.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { build } from 'esbuild';
import { chromium } from 'playwright-core';
import { findBrowser } from '../../test/kit/find-browser.mjs';
import { show, spread } from '../kit/numbers.mjs';
import { firstMoveTimer, OPENINGS } from './first-move.mjs';
import { measureSecrets, secretsScripts } from './secrets.mjs';

const pathOf = (path) => fileURLToPath(new URL(path, import.meta.url));
const text = { type: 'string' };
const { values } = parseArgs({ options: { players: text, rounds: text, beside: text } });
const { players = '2,4,6', rounds = '3', beside } = values;
if (!/^[2-9](,[2-9])*$/.test(players) || !/^[1-9]\d*$/.test(rounds)) {
  console.error('--players takes numbers from 2 to 9, and --rounds a number from 1');
  process.exit(64);
}

/** The scripts of the page, by their paths. */
async function scriptsOf(lib) {
  const alias = { lib, 'quorumcast/group': pathOf('../../dist/bundled/group.mjs') };
  const options = {
    bundle: true,
    format: 'esm',
    write: false,
    alias,
    nodePaths: [pathOf('../../node_modules')],
  };
  const bundle = async (file) => (await build({ ...options, entryPoints: [file] })).outputFiles[0].text;
  return { '/page.js': await bundle(pathOf('page.mjs')), '/worker.ts': await bundle(join(lib, 'worker.ts')) };
}

/** What the threads of all workers have used so far. */
async function workerSeconds(browser) {
  const { processInfo } = await (await browser.newBrowserCDPSession()).send('SystemInfo.getProcessInfo');
  let ticks = 0;
  for (const { id } of processInfo.filter(({ type }) => type === 'renderer'))
    for (const thread of readdirSync(`/proc/${id}/task`)) {
      const fields = readFileSync(`/proc/${id}/task/${thread}/stat`, 'utf8').split(' ');
      if (fields[1] === '(DedicatedWorker)') ticks += Number(fields[13]) + Number(fields[14]);
    }
  return ticks / 100;
}

async function pageWith(browser, scripts) {
  const page = await browser.newPage();
  await page.context().route('**', (route) => {
    const body = scripts[new URL(route.request().url()).pathname];
    return route.fulfill({ body: body ?? '', contentType: body ? 'text/javascript' : 'text/html' });
  });
  await page.goto('http://127.0.0.1/');
  return page;
}

/** Returns one player's seconds for the first deal, and for the second. */
async function measure(browser, scripts, count) {
  const page = await pageWith(browser, scripts);
  const deal = await page.evaluateHandle(async (n) => (await import('/page.js')).seatPlayers(n), count);
  const seconds = [];
  for (const topic of ['first', 'second']) {
    const before = await workerSeconds(browser);
    await deal.evaluate((run, name) => run(name), topic);
    seconds.push(((await workerSeconds(browser)) - before) / count);
  }
  await page.close();
  return seconds;
}

async function printRow(name, measureOnce) {
  const values = [];
  for (let round = 1; round <= Number(rounds); round += 1) values.push(await measureOnce(round));
  console.log(`secrets, ${name}: ${show(spread(values))}`);
}

const folders = [pathOf('../../examples/cards/lib'), ...(beside ? [resolve(beside)] : [])];
const versions = await Promise.all(folders.map(scriptsOf));
const browser = await chromium.launch({ executablePath: findBrowser() });
try {
  console.log(`Chromium ${browser.version()}, seconds, median [least..most] of ${rounds}`);
  for (const count of players.split(',').map(Number)) {
    const runs = versions.map(() => []);
    for (let round = 0; round < Number(rounds); round += 1)
      for (const [at, scripts] of versions.entries()) runs[at].push(await measure(browser, scripts, count));
    for (const [deal, name] of ['first', 'second'].entries()) {
      const [own, other] = runs.map((all) => spread(all.map((seconds) => seconds[deal])));
      const comparison = other
        ? `, beside ${show(other)}, ratio ${(own.median / other.median).toFixed(2)}`
        : '';
      console.log(`${count} players, ${name} deal: ${show(own)}${comparison}`);
    }
  }
  const scripts = await secretsScripts();
  for (const [name, ...run] of [
    ['the opening and five roles', 5, 'roles', false],
    ['a shuffle of 52 cards among four', 4, 'shuffle', false],
    ['revealOnly among four: a guess', 4, 'guess', false],
    ['the same: 10 cards of 52, each the card or null', 4, 'suit', false],
    ['the same: those as booleans', 4, 'booleans', false],
    ['the same: comparing two of 13 ranks', 4, 'comparison', false],
    ['the longest task among five, in ms', 5, 'roles', true],
  ])
    await printRow(name, async () => measureSecrets(await pageWith(browser, scripts), ...run));
} finally {
  await browser.close();
}
const timeToFirstMove = await firstMoveTimer();
for (const opening of Object.keys(OPENINGS))
  await printRow(`to the first move among five, with ${opening}`, (seed) => timeToFirstMove(opening, seed));
