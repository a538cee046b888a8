// Pages with the screens. Their wording and markup may change, so `tap`, `type` and `texts` are only for the screens of this release,
// and for a project's own board.
import { Worker } from 'node:worker_threads';
import { until } from './kit.mjs';

export const DUEL = ['Anna', 'Zoë 🌿'];

/**
 * Opens the page beside `relay`, in a new browser or a saved one. It has the `library` at that URL and `game.mjs`, or a project's `html`
 * and `script`. With `hasSecrets` its game is `wolves.mjs`. An error in the page ends the program.
 */
export function openTab(relay, fragment, options) {
  const worker = new Worker(new URL('tab.mjs', import.meta.url), { workerData: { ...options, url: `${relay.url.replace('ws', 'http')}/${fragment}` } });
  const answers = [];
  worker.on('message', ([id, value]) => answers[id](value));
  const call = (...words) => new Promise((done) => worker.postMessage([answers.push(done) - 1, ...words]));
  return { call, tap: (text) => until(`it offers "${text}"`, () => call('tap', text)), close: () => worker.terminate() };
}
export const callAll = (tabs, ...words) => Promise.all(tabs.map((tab) => tab.call(...words)));
/** Waits until `test` holds for every board, and returns them. */
export const untilBoards = (tabs, what, test) => until(what, async () => {
  const boards = await callAll(tabs, 'board');
  return boards.every((board) => board && test(board)) && boards;
});
export const standingsOf = ({ standings }) => standings.map(({ name, wins, last }) => [name, wins, last?.hasWon, last?.score]);
/** The person at place `i` always moves `i + 1`, until `isOver` holds for all boards. */
export const playUntil = (tabs, isOver) => until('the game has come that far', async () => {
  const boards = await callAll(tabs, 'board');
  if (boards.every((board) => board && isOver(board))) return boards;
  for (const [i, board] of boards.entries()) if (board?.mayMove && !isOver(board)) await tabs[i].call('answer', i + 1);
});
export const hasWins = (count) => ({ standings }) => standings.reduce((sum, { wins }) => sum + wins, 0) === count;

/** Seats people in a new lobby, by the screens of this release. The first is the host, and only the others get `guestOptions`. */
export async function seatAll(relay, names, options, guestOptions) {
  const welcome = openTab(relay, '', options);
  await welcome.tap('Open a table');
  const fragment = await until('it has a link', () => welcome.call('fragment'));
  const browser = await welcome.call('save');
  await welcome.close();
  const tabs = names.map((_, i) => openTab(relay, fragment, { ...options, ...(i === 0 ? { browser } : guestOptions) }));
  for (const [i, tab] of tabs.entries()) {
    await until('it asks for a name', () => tab.call('type', names[i]));
    await tab.tap('Sit down');
    await until('all see the seat', async () => (await callAll(tabs.slice(0, i + 1), 'texts', '.seats li')).every((seats) => seats.length === i + 1));
  }
  return { fragment, tabs };
}
/** The browsers, as after a power cut. No page sends meanwhile, so none has received what another has not stored. */
export async function saveAll(tabs, meanwhile) {
  await callAll(tabs, 'hold');
  await meanwhile?.();
  const browsers = await callAll(tabs, 'save');
  await callAll(tabs, 'release');
  return browsers;
}
