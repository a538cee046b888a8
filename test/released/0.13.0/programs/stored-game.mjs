// The stored duel of `data/make-screens.mjs` goes on, and somebody watches it. None of that takes a tap.
import { alike, closeAll, jsonOf, say, until } from './kit.mjs';
import { hasWins, openTab, playUntil, standingsOf, untilBoards } from './tabs.mjs';

/** The libraries are those of Anna, Zoë and the watcher. */
export async function sayStoredGame(label, relay, libraries) {
  const { fragment, watching, view, standings, browsers } = jsonOf('screens/playing.json');
  const tabs = browsers.map((browser, i) => openTab(relay, fragment, { browser, library: libraries[i] }));
  const watcher = openTab(relay, watching, { library: libraries[2] });
  const boards = await untilBoards(tabs, 'the game is replayed', ({ move }) => move?.topic === 'turn' && move.awaited.length > 0);
  say(`${label}, the people`, boards.map(({ name, isPlaying }) => [name, isPlaying]));
  say(`${label}, the game is as it was`, alike([view, ...boards.map((board) => board.view)]));
  say(`${label}, the standings are as they were`, [alike([standings, ...boards.map(standingsOf)]), ...standings]);
  say(`${label}, the stored link shows the game`, await until('the watcher has the scene', async () => alike([view, await watcher.call('scene')])));

  const ended = await playUntil(tabs, hasWins(2));
  say(`${label}, the game adds to the standings`, [alike(ended.map(standingsOf)), ...standingsOf(ended[0])]);
  say(`${label}, the watcher sees the end`, await until('it has the last scene', async () => alike([ended[0].view, await watcher.call('scene')])));
  await closeAll([...tabs, watcher]);
}
