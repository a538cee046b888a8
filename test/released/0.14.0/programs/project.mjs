// The project that the released `quorumcast new --template group` made, with this version in it: its page builds, and two players
// finish the game that it has stored. That is quicker than its own tests.
import { startRelay } from 'quorumcast/relay';
import { bundleScreens } from './copies.mjs';
import { PAGE, playDice, untilGame, VERSION } from './dice.mjs';
import { alike, closeAll, jsonOf, say, until } from './kit.mjs';
import { callAll, openTab, saveAll, standingsOf, untilBoards } from './tabs.mjs';

const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
const { fragment, browsers } = jsonOf('game/browsers.json');
const tabs = browsers.map((browser) => openTab(relay, fragment, { ...PAGE, browser }));
say('the page builds, and shows the stored game', await untilGame(tabs));
await playDice(tabs);
// The hash of the standings is stored once the table has counted the game.
await until('the game is counted', async () => (await callAll(tabs, 'items')).every((items) => Object.keys(items).some((key) => key.startsWith('quorumcast/standings/'))));

// The project keeps its board to itself, so another page reads the standings.
const [ended, library] = [await saveAll(tabs), await bundleScreens('project-screens.mjs')];
await closeAll(tabs);
const readers = ended.map((browser) => openTab(relay, fragment, { browser, library, version: VERSION }));
const boards = await untilBoards(readers, 'they have the standings', ({ standings }) => standings[0]?.last);
const { standings } = boards[0];
const best = Math.max(...standings.map(({ last }) => last.score));
say('one result', [alike(boards.map(standingsOf)), standings.map(({ name }) => name).sort()]);
say('the highest score has won', standings.map(({ wins, last }) => wins === Number(last.score === best)));
process.exit();
