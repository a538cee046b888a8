/**
 * Processor time of `quorumcast/secrets` in Chromium, and the time to the first move of a game.
 *
 *   npm run bench -- cards [--rounds 3]
 */
import { parseArgs } from 'node:util';
import { chromium } from 'playwright-core';
import { findBrowser } from '../../test/kit/find-browser.mjs';
import { show, spread } from '../kit/numbers.mjs';
import { firstMoveTimer, OPENINGS } from './first-move.mjs';
import { measureSecrets, secretsScripts } from './secrets.mjs';

const { rounds = '3' } = parseArgs({ options: { rounds: { type: 'string' } } }).values;
if (!/^[1-9]\d*$/.test(rounds)) {
  console.error('--rounds takes a number from 1');
  process.exit(64);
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

async function printRow(name, measureOnce) {
  const values = [];
  for (let round = 1; round <= Number(rounds); round += 1) values.push(await measureOnce(round));
  console.log(`secrets, ${name}: ${show(spread(values))}`);
}

const browser = await chromium.launch({ executablePath: findBrowser() });
try {
  console.log(`Chromium ${browser.version()}, seconds, median [least..most] of ${rounds}`);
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
