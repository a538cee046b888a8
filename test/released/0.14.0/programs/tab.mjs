// One person's browser with one tab, in a thread of its own, since a page has only one table. `tabs.mjs` starts it, and calls `CALLS`.
import { parentPort, workerData } from 'node:worker_threads';
import { openWindow } from '../data/released/window.mjs';
import { play, SCENE, VERSION } from './game.mjs';
import { sendFalseKey } from './liars.mjs';
import { newBrowser, saveBrowser } from './page.mjs';
import { wolves } from './wolves.mjs';

const { url, browser = {}, library, version = VERSION, hasSecrets, liesInGame, html = '<div id="table"></div>', script } = workerData;
await newBrowser(JSON.stringify(browser.databases ?? []));
const window = openWindow(html, url);
for (const [key, value] of Object.entries(browser.items ?? {})) localStorage.setItem(key, value);
for (const [key, value] of Object.entries(browser.session ?? {})) sessionStorage.setItem(key, value);

/** While it is a list, it has what the page has tried to send. */
let held;
const { send } = WebSocket.prototype;
WebSocket.prototype.send = function (...args) {
  if (held === undefined) send.apply(this, args);
  else held.push(() => this.send(...args));
};

const table = document.getElementById('table');
let [board, scene] = [];
if (script !== undefined) await import(script);
else if (hasSecrets) {
  const { ask, mountTable, withSecrets } = await import(library);
  const play = (group, game) => (game.number === liesInGame ? sendFalseKey(ask, group, game) : withSecrets(wolves)(group, game));
  mountTable(table, { version: 'wolves 1', play, onChange: (shown) => void (board = shown) });
} else {
  const watchers = { schema: SCENE, sceneOf: ({ view }) => view ?? { draw: '' }, onChange: (shown) => void (scene = shown) };
  (await import(library)).mountTable(table, { version, play, watchers, onChange: (shown) => void (board = shown) });
}

const all = (selector) => [table.shadowRoot, table].flatMap((root) => [...root.querySelectorAll(selector)]);
const CALLS = {
  board: () => board && JSON.parse(JSON.stringify({ ...board, name: board.member && board.nameOf(board.member), mayMove: board.move?.answer !== undefined })),
  scene: () => scene,
  answer: (move) => board.move?.answer?.(move),
  fragment: () => location.hash,
  go: (fragment) => void (location.hash = fragment),
  items: () => ({ ...localStorage }),
  session: () => ({ ...sessionStorage }),
  text: () => table.shadowRoot.textContent,
  texts: (selector) => all(selector).map((element) => element.value ?? element.textContent),
  buttons: () => all('button').map((button) => button.textContent),
  tap(text, within = '') {
    const button = all(`${within} button`).find((each) => each.textContent.startsWith(text) && each.getAttribute('aria-disabled') !== 'true');
    button?.click();
    return button !== undefined;
  },
  type(text) {
    const [input] = all('form input');
    return input && Object.assign(input, { value: text }).dispatchEvent(new window.Event('input'));
  },
  hold: () => void (held ??= []),
  release() {
    const waiting = held;
    held = undefined;
    for (const resend of waiting) resend();
  },
  save: async () => ({ items: CALLS.items(), session: CALLS.session(), databases: JSON.parse(await saveBrowser()) }),
};
parentPort.on('message', async ([id, name, ...args]) => parentPort.postMessage([id, await CALLS[name](...args)]));
