// What a game's page loads with each bundler, and how long a guest with an empty cache waits in Chromium for a page from Vite.
// Times are in ms from the start of the navigation. The checkouts take turns.
//
//   --beside FOLDER  also measures this built checkout
//   --rounds N       visits of each kind (3); 0 prints only the sizes
//
// If WEBPACK names a folder in which webpack is installed, the sizes include it.
import { parseArgs } from 'node:util';
import { chromium } from 'playwright-core';
import { BUNDLER_NAMES, buildPage, bytesOf, SMALL_GAME, servePage } from '../../test/kit/built-page.mjs';
import { findBrowser } from '../../test/kit/find-browser.mjs';
import { ROOT } from '../kit/checkout.mjs';
import { machine, machineLine } from '../kit/machine.mjs';
import { show, spread } from '../kit/numbers.mjs';
import { startLine } from './line.mjs';

const LINES = {
  '1.6 Mbit/s, 150 ms': { downKbits: 1_600, upKbits: 750, roundTripMs: 150 },
  '50 Mbit/s, 20 ms': { downKbits: 50_000, upKbits: 10_000, roundTripMs: 20 },
};
const GAME = `${SMALL_GAME} globalThis.firstScreenMs = performance.now();`;
const PLAIN = `
  import { createMemoryRelay, generateKey, joinGroup } from 'quorumcast/group';
  const key = generateKey();
  const options = { name: 'plain', members: { anna: key.publicKey }, key, unanimous: true, storage: 'indexeddb' };
  joinGroup({ ...options, transport: createMemoryRelay() }).then(() => (globalThis.times = { joinGroup: performance.now() }));`;

const options = { beside: { type: 'string' }, rounds: { type: 'string', default: '3' } };
const { beside, rounds } = parseArgs({ options }).values;
if (!/^\d+$/.test(rounds)) throw new RangeError('--rounds takes a whole number');

/** Runs in the guest's page, so that the driver's delays do not count. */
function sitDown({ name, typingMs }) {
  let fieldMs;
  const timer = setInterval(() => {
    const screens = document.getElementById('table')?.shadowRoot;
    const field = screens?.querySelector('input#name');
    if (field && fieldMs === undefined) {
      fieldMs = performance.now();
      Object.assign(field, { value: name }).dispatchEvent(new Event('input'));
      setTimeout(() => screens.querySelector('button[type=submit]').click(), typingMs);
    }
    if (![...(screens?.querySelectorAll('.seats li') ?? [])].some((one) => one.textContent.includes(name)))
      return;
    clearInterval(timer);
    const seat = { [`seat, after typing for ${typingMs} ms`]: performance.now() };
    globalThis.times = { 'first screen': globalThis.firstScreenMs, 'field for the name': fieldMs, ...seat };
  }, 10);
}

async function visit(browser, url, line, guest) {
  const page = await browser.newPage();
  if (guest) await page.addInitScript(sitDown, guest);
  const through = Object.assign(new URL(url), { port: await startLine(Number(new URL(url).port), line) });
  await page.goto(through.href, { waitUntil: 'commit' });
  const times = await (await page.waitForFunction('globalThis.times', null, { polling: 100 })).jsonValue();
  await page.close();
  return times;
}

/** Opens a new table, and yields each figure's name and value. */
async function* measureRound(browser, { game, plain }) {
  const host = await browser.newPage();
  await host.goto(game.url.href);
  await host.getByRole('button', { name: 'Open a table' }).click();
  await host.getByLabel('Your name').fill('Anna');
  await host.getByRole('button', { name: 'Sit down' }).click();
  await host.getByRole('button', { name: 'Start' }).waitFor();
  const names = ['Ben', 'Cleo', 'Dan', 'Eve'];
  for (const [label, line] of Object.entries(LINES))
    for (const typingMs of [0, 2_000, undefined]) {
      const times = await (typingMs === undefined
        ? visit(browser, plain.url, line)
        : visit(browser, host.url(), line, { name: names.pop(), typingMs }));
      for (const [figure, ms] of Object.entries(times)) yield [`${label}: ${figure}`, ms];
    }
  await host.close();
}

console.log(machineLine(machine()));
const sizes = {};
const sites = {};
for (const [label, checkout] of Object.entries({ this: ROOT, ...(beside && { beside }) }))
  for (const bundler of BUNDLER_NAMES) {
    const page = await buildPage(bundler, GAME, { checkout });
    const kilobytesOf = (names) => Math.round(bytesOf(page, names) / 100) / 10;
    sizes[`${label}: ${bundler}`] = {
      'kB before the first screen': kilobytesOf(page.first),
      'kB in all': kilobytesOf(),
    };
    if (bundler === 'vite' && rounds > 0)
      sites[label] = {
        game: await servePage(page),
        plain: await servePage(await buildPage(bundler, PLAIN, { checkout })),
      };
  }
console.table(sizes);

if (rounds > 0) {
  const browser = await chromium.launch({ executablePath: findBrowser() });
  const [values, table] = [{}, {}];
  for (let round = 0; round < rounds; round += 1)
    for (const [label, site] of Object.entries(sites))
      for await (const [figure, ms] of measureRound(browser, site)) {
        const all = [...(values[label + figure] ?? []), ms];
        values[label + figure] = all;
        table[figure] = { ...table[figure], [label]: show(spread(all)) };
      }
  console.table(table);
  await browser.close();
  for (const { game, plain } of Object.values(sites)) await Promise.all([game.close(), plain.close()]);
}
