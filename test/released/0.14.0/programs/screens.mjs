// The later screens open the tabs that `data/make-screens.mjs` and `data/make-wolves.mjs` have stored, with their items in `sessionStorage`.
import { createHash } from 'node:crypto';
import { startRelay } from 'quorumcast/relay';
import { bundleScreens } from './copies.mjs';
import { closeAll, jsonOf, say, until } from './kit.mjs';
import { sayStoredGame } from './stored-game.mjs';
import { sayStoredWolves } from './stored-wolves.mjs';
import { DUEL, openTab, untilBoards } from './tabs.mjs';

const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
const library = await bundleScreens('screens.mjs');
await sayStoredGame('a carry', relay, [library, library, library]);
await sayStoredWolves('secrets', relay, [library, library]);

const { fragment, browser } = jsonOf('wolves/called-off.json');
// The screens word an incident from its `names`. A name that only the item has shows that they read it, whatever their wording.
const hashOf = (text) => createHash('sha256').update(text).digest('base64');
const item = Object.keys(browser.session).find((key) => key.startsWith('quorumcast/incident/1 '));
const [, hash, json] = /^(\S+) (.+)$/.exec(browser.session[item]);
const renamed = json.replace(`"${DUEL[1]}"`, '"Mallory"');
browser.session[item] = `${hashOf(renamed)} ${renamed}`;
const tabs = [browser, {}].map((each) => openTab(relay, '', { browser: each, library, hasSecrets: true }));
const [anna, stranger] = tabs;
// Whatever its wording, the way back is the button that a new browser lacks.
await until('a new browser has buttons', async () => (await stranger.call('buttons')).length > 0);
const usual = await stranger.call('buttons');
await anna.tap(await until('Anna has another one', async () => (await anna.call('buttons')).find((text) => !usual.includes(text))));
const [board] = await untilBoards([anna], 'she has her seat', ({ member }) => member !== undefined);
say('the last table', [board.name, board.isPlaying, (await anna.call('fragment')) === fragment]);

const incident = JSON.parse(json);
say('the last incident', [hash === hashOf(json), incident.game, incident.isCalledOff, incident.names, await until('its cheat is named', async () => (await anna.call('text')).includes('Mallory'))]);
await closeAll(tabs);
process.exit();
