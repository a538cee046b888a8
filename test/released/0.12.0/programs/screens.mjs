// The later screens open the tables that `data/make-screens.mjs` has stored.
import { startRelay } from 'quorumcast/relay';
import { bundleScreens } from './copies.mjs';
import { jsonOf, say, until } from './kit.mjs';
import { forBrowsers, newBrowser } from './page.mjs';
import { sayStoredGame } from './stored-game.mjs';
import { openTab, untilBoards } from './tabs.mjs';

const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
const library = await bundleScreens('screens.mjs');
await sayStoredGame('playing', relay, [library, library, library]);

// These wait for a tap, and a later release may drop `attempts` and `certified`. But the seat must open, and still ask its person.
const { joinTable } = await forBrowsers('lobby');
for (const moment of ['checking', 'consent']) {
  const { fragment, browsers: [browser] } = jsonOf(`screens/${moment}.json`);
  const tab = openTab(relay, fragment, { browser, library });
  const [board] = await untilBoards([tab], 'it has the list', ({ member }) => member !== undefined);
  say(`${moment}, the board`, [board.isPlaying, board.name]);
  await newBrowser(JSON.stringify((await tab.call('save')).databases));
  await tab.close();

  let asked;
  const confirm = (roster) => new Promise(() => (asked = roster));
  const table = await joinTable({ invitation: fragment.slice(1), relay: relay.url, storage: 'indexeddb', group: { payloadBytes: 3_000 }, confirm, play: async () => null });
  const { seats, unanimous, data } = await until('its person is asked', () => asked);
  say(`${moment}, the list`, [unanimous, ...seats.map(({ name }) => name)]);
  say(`${moment}, the stored standings`, [data, table.status().result]);
  await table.close();
}
process.exit();
