// Writes `wolves`: the browsers of a duel that plays `wolves.mjs` with the screens. All keys and secrets here were made for these checks.
//
// called-off  Anna in the break, after Zoë has sent a false key. Another program's parameters stand in her fragment
// playing     the second game. Both have their roles and cards, and in the open vote only Anna has moved
import { mkdirSync, writeFileSync } from 'node:fs';
import { startRelay } from 'quorumcast/relay';
import { bundleScreens } from '../programs/copies.mjs';
import { stored, until } from '../programs/kit.mjs';
import { callAll, DUEL, saveAll, seatAll, untilBoards } from '../programs/tabs.mjs';

mkdirSync(stored('wolves'));
const store = (moment, facts) => writeFileSync(stored(`wolves/${moment}.json`), JSON.stringify(facts));
const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
const options = { library: await bundleScreens('screens.mjs'), hasSecrets: true };
const { fragment, tabs } = await seatAll(relay, DUEL, options, { liesInGame: 1 });
const [anna] = tabs;
const tapAll = (text) => Promise.all(tabs.map((tab) => tab.tap(text)));
const untilItem = (prefix) => until(`Anna has ${prefix}`, async () => Object.keys(await anna.call('session')).some((key) => key.startsWith(prefix)));

await anna.tap('Start');
await tapAll('Yes to both');
await untilItem('quorumcast/incident/');
await until('the table has counted the game', async () => (await callAll(tabs, 'buttons')).every((texts) => texts.includes('Play again')));
await anna.call('go', '#token=1');
await untilItem('quorumcast/table/');
store('called-off', { fragment, browser: (await saveAll(tabs))[0] });
await anna.call('go', fragment);

await tapAll('Play again');
await untilBoards(tabs, 'it is night', ({ move, mayMove }) => move?.topic === 'night' && mayMove);
await callAll(tabs, 'answer', 'bite');
await untilBoards(tabs, 'the vote is open', ({ move, mayMove }) => move?.topic === 'vote' && mayMove);
await anna.call('answer', 'early');
const boards = await untilBoards(tabs, 'both have the vote of Anna', ({ move }) => move.awaited.length === 1);
store('playing', { fragment, views: boards.map(({ view }) => view), browsers: await saveAll(tabs) });
process.exit();
