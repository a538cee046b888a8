// The later screens open the tabs that `data/make-screens.mjs`, `data/make-wolves.mjs` and `data/make-carry.mjs` have stored.
import { startRelay } from 'quorumcast/relay';
import { bundleScreens } from './copies.mjs';
import { alike, closeAll, jsonOf, say } from './kit.mjs';
import { sayStoredGame } from './stored-game.mjs';
import { sayStoredWolves } from './stored-wolves.mjs';
import { hasWins, openTab, playUntil, standingsOf, untilBoards } from './tabs.mjs';

const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
const library = await bundleScreens('screens.mjs');
await sayStoredGame('a carry', relay, [library, library, library]);
await sayStoredWolves('secrets', relay, [library, library]);

const { fragment, view, standings, browsers } = jsonOf('carry/playing.json');
const tabs = browsers.map((browser) => openTab(relay, fragment, { browser, library }));
const boards = await untilBoards(tabs, 'the game is replayed', ({ move }) => move?.topic === 'turn' && move.awaited.length > 0);
say('a new table, the game and the standings are as they were', [alike([view, ...boards.map((board) => board.view)]), alike([standings, ...boards.map(standingsOf)])]);
const [table, ...totals] = boards[0].view.carried;
say('a new table, what its first game has taken over', [boards[0].view.number, table, totals.sort()]);
say('a new table, the game adds to the standings', standingsOf((await playUntil(tabs, hasWins(2)))[0]));
await closeAll(tabs);
process.exit();
