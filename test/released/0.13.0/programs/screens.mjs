// The later screens open the tabs that `data/make-wolves.mjs` has stored, with their items in `sessionStorage`.
import { startRelay } from 'quorumcast/relay';
import { bundleScreens } from './copies.mjs';
import { closeAll, jsonOf, say, until } from './kit.mjs';
import { sayStoredWolves } from './stored-wolves.mjs';
import { openTab, untilBoards } from './tabs.mjs';

const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
const library = await bundleScreens('screens.mjs');
await sayStoredWolves('playing', relay, [library, library]);

const { fragment, browser } = jsonOf('wolves/called-off.json');
const tabs = [browser, {}].map((each) => openTab(relay, '', { browser: each, library, hasSecrets: true }));
const [anna, stranger] = tabs;
// Whatever its wording, the way back is the button that a new browser lacks.
await until('a new browser has buttons', async () => (await stranger.call('buttons')).length > 0);
const usual = await stranger.call('buttons');
await anna.tap(await until('Anna has another one', async () => (await anna.call('buttons')).find((text) => !usual.includes(text))));
const [board] = await untilBoards([anna], 'she has her seat', ({ member }) => member !== undefined);
say('the last table', [board.name, board.isPlaying, (await anna.call('fragment')) === fragment]);

const incident = JSON.parse(browser.session[`quorumcast/incident/1 ${board.member}`].replace(/^\S+ /, ''));
say('the last incident', [incident.game, incident.isCalledOff, await until('its stored text is shown', async () => (await anna.call('text')).includes(incident.text))]);
await closeAll(tabs);
process.exit();
