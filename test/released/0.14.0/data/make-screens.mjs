// Writes `screens`: the browsers of a duel with the screens, in a file for each moment. All keys here were made for these checks.
//
// started  the host has just tapped Start
// playing  the first turn of the second game. Zoë has won the first, whose `carry` is in the standings, and Anna has a link for watching
import { mkdirSync, writeFileSync } from 'node:fs';
import { startRelay } from 'quorumcast/relay';
import { bundleScreens } from '../programs/copies.mjs';
import { sleep, stored, until } from '../programs/kit.mjs';
import { callAll, DUEL, hasWins, playUntil, saveAll, seatAll, standingsOf } from '../programs/tabs.mjs';
import { hex } from './views.mjs';

mkdirSync(stored('screens'));
const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
const library = await bundleScreens('screens.mjs');
const tapAll = (tabs, text) => Promise.all(tabs.map((tab) => tab.tap(text)));
const untilTexts = (tabs, selector) => until(`all show ${selector}`, async () => (await callAll(tabs, 'texts', selector)).every((texts) => texts.length > 0));

/** `key` is one that a stored seat must have. */
function store(moment, facts, key) {
  const json = JSON.stringify(facts);
  if (!json.includes(hex(`"${key}"`))) throw new Error(`no seat has "${key}" at ${moment}`);
  writeFileSync(stored(`screens/${moment}.json`), json);
}

const { fragment, tabs } = await seatAll(relay, DUEL, { library });
const [anna] = tabs;
store('started', { fragment, browsers: await saveAll(tabs, () => anna.tap('Start').then(() => untilTexts([anna], '#check'))) }, 'list');
await tapAll(tabs, 'Yes to both');
await playUntil(tabs, hasWins(1));
await anna.tap('Create a link');
await untilTexts([anna], '#watch-link');
const watching = new URL((await anna.call('texts', '#watch-link'))[0]).hash;
await tapAll(tabs, 'Play again');
const [board] = await playUntil(tabs, ({ view, move }) => view?.number === 2 && move?.topic === 'turn');
// A member stores the deadline of a question soon after it begins. It has long passed when a check runs.
await sleep(2_000);
store('playing', { fragment, watching, view: board.view, standings: standingsOf(board), browsers: await saveAll(tabs) }, 'kept');
process.exit();
