// Writes `game`: the browsers of a duel on the page of `project`, after the first roll of its game. All keys here were made for these checks.
import { mkdirSync, writeFileSync } from 'node:fs';
import { startRelay } from 'quorumcast/relay';
import { PAGE, untilGame } from '../programs/dice.mjs';
import { sleep, stored, until } from '../programs/kit.mjs';
import { callAll, DUEL, saveAll, seatAll } from '../programs/tabs.mjs';

const { fragment, tabs } = await seatAll(await startRelay({ port: 0, limits: { joinMs: 300_000 } }), DUEL, PAGE);
await tabs[0].tap('Start');
await Promise.all(tabs.map((tab) => tab.tap('Yes to both')));
await untilGame(tabs);
await until('a player rolls', async () => (await callAll(tabs, 'tap', 'Roll', '#game')).includes(true));
await until('both see the die', async () => (await callAll(tabs, 'texts', '#game')).every(([text]) => /roll(s|ed)/.test(text)));
// A member stores the deadline of a question soon after it begins. It has long passed when a check runs.
await sleep(2_000);
mkdirSync(stored('game'));
writeFileSync(stored('game/browsers.json'), JSON.stringify({ fragment, browsers: await saveAll(tabs) }));
process.exit();
