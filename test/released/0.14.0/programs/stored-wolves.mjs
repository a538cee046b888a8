// The stored duel of `data/make-wolves.mjs` goes on. That takes no tap.
import { alike, closeAll, jsonOf, say } from './kit.mjs';
import { hasWins, openTab, untilBoards } from './tabs.mjs';
import { sayEnd } from './wolves.mjs';

/** The libraries are those of Anna and Zoë. */
export async function sayStoredWolves(label, relay, libraries) {
  const { fragment, views, browsers } = jsonOf('wolves/playing.json');
  const tabs = browsers.map((browser, i) => openTab(relay, fragment, { browser, library: libraries[i], hasSecrets: true }));
  const [anna, zoe] = tabs;
  const boards = [
    ...(await untilBoards([anna], 'Anna has her vote again', ({ move }) => move?.topic === 'vote' && move.own !== undefined)),
    ...(await untilBoards([zoe], 'Zoë may vote', ({ move, mayMove }) => move?.topic === 'vote' && mayMove)),
  ];
  say(`${label}, each sees what it saw`, boards.map(({ view }, i) => alike([view, views[i]])));
  say(`${label}, the open vote`, boards.map(({ name, move, mayMove }) => [name, move.own, mayMove]));

  await zoe.call('answer', 'yes');
  const ended = await untilBoards(tabs, 'the game is counted', hasWins(1));
  sayEnd(label, ended.map(({ member }) => member), ended.map(({ view }) => view));
  say(`${label}, the wolf has the win`, ended.map(({ member, view, standings }) => standings.find((row) => row.member === member).wins === Number(view.role === 'wolf')));
  await closeAll(tabs);
}
