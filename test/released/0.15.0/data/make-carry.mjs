// Writes `carry`: the browsers of a duel at a table that has taken over the carry of an earlier one, in the first turn of its first game.
// All keys here were made for these checks.
import { mkdirSync, writeFileSync } from 'node:fs';
import { startRelay } from 'quorumcast/relay';
import { bundleScreens } from '../programs/copies.mjs';
import { closeAll, sleep, stored, until } from '../programs/kit.mjs';
import { callAll, DUEL, hasWins, openTab, playUntil, saveAll, seatAll, standingsOf } from '../programs/tabs.mjs';

mkdirSync(stored('carry'));
const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
const library = await bundleScreens('screens.mjs');
async function begin(tabs) {
  await until('all see both seats', async () => (await callAll(tabs, 'texts', '.seats li')).every(({ length }) => length === 2));
  await tabs[0].tap('Start');
  await Promise.all(tabs.map((tab) => tab.tap('Yes to')));
}

const first = await seatAll(relay, DUEL, { library });
await begin(first.tabs);
await playUntil(first.tabs, hasWins(1));
await first.tabs[0].tap('Open a new table');
const fragment = await until('Anna has a new link', async () => ((now) => now !== first.fragment && now)(await first.tabs[0].call('fragment')));
const browsers = await callAll(first.tabs, 'save');
await closeAll(first.tabs);

const tabs = browsers.map((browser) => openTab(relay, fragment, { browser, library }));
for (const [i, tab] of tabs.entries()) {
  await until('it asks for a name', () => tab.call('type', DUEL[i]));
  await tab.tap('Sit down');
}
await begin(tabs);
const [board] = await playUntil(tabs, ({ move }) => move?.topic === 'turn');
// A member stores the deadline of a question soon after it begins. It has long passed when a check runs.
await sleep(2_000);
writeFileSync(stored('carry/playing.json'), JSON.stringify({ fragment, view: board.view, standings: standingsOf(board), browsers: await saveAll(tabs) }));
process.exit();
