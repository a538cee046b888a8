// Other people's pages around the screens: a site with a relay, a portal that frames it, and the steps of a duel.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { build } from 'esbuild';
import { onTestFinished } from 'vitest';
import { startRelay } from '../../../dist/relay.js';
import { ROOT } from '../../kit/tree.ts';

/** `mount(element)` starts a game in which the higher hand wins. */
export const GAME = `
  import { mountTable } from 'quorumcast/screens';
  import { de } from 'quorumcast/screens/de';
  import { fr } from 'quorumcast/screens/fr';
  import { ja } from 'quorumcast/screens/ja';
  import * as v from 'valibot';
  async function play(group, game) {
    await group.random('order');
    const { moves } = await game.askMoves('hand', game.players, { schema: v.picklist([1, 2]), timeoutMs: 60_000 });
    return { winners: game.players.filter((player) => moves.get(player) === 2) };
  }
  globalThis.mount = (element, version = 'hands 1', tag) => mountTable(element, {
    version,
    language: { de, fr, ja }[tag],
    play,
    onChange({ move }) {
      for (const button of element.querySelectorAll('button'))
        Object.assign(button, { hidden: !move?.answer, onclick: () => move.answer(Number(button.value)) });
    },
    watchers: { schema: v.string(), sceneOf: () => 'A scene', onChange: (scene) => (element.querySelector('output').value = scene) },
  });`;

export const TABLE = `<main id="table">
  <h1 slot="welcome">Hands</h1><p slot="rules" id="hint">Two wins.</p>
  <button value="1">One</button> <button value="2">Two</button> <output></output>
</main>`;

/** It takes over links, also in shadow roots, and keeps its own state in the history. As in Next.js, `routed` follows only others' calls. */
export const ROUTER = `<script>
  history.replaceState({ router: true }, '');
  routed = location.href;
  for (const method of ['pushState', 'replaceState'])
    history[method] = (state, ...rest) => {
      History.prototype[method].call(history, state, ...rest);
      if (!state?.router) routed = location.href;
    };
  document.addEventListener('click', (event) => {
    const link = event.composedPath().find((node) => node.localName === 'a');
    if (!link) return;
    event.preventDefault();
    history.pushState({ router: true }, '', link.href);
    routed = link.href;
  });
</script>`;

let bundling: ReturnType<typeof build> | undefined;

/** Serves one page at every path, and returns its address. `edit` changes the library's text. */
export async function startSite({
  html = TABLE,
  script = 'unmount = mount(table)',
  edit = (text: string) => text,
} = {}) {
  bundling ??= build({ stdin: { contents: GAME, resolveDir: ROOT }, bundle: true, write: false });
  const library = edit((await bundling).outputFiles[0].text);
  const page = `<!doctype html><html lang="en"><title>Hands</title><link rel="icon" href="data:,">
    ${html}<script src="/library.js"></script><script>${script}</script>`;
  const relay = await startRelay({
    onRequest({ url }, response) {
      const isScript = url === '/library.js';
      response.setHeader('content-type', `text/${isScript ? 'javascript' : 'html'}; charset=utf-8`);
      response.end(isScript ? library : page);
    },
  });
  onTestFinished(relay.close);
  return new URL('/', relay.url.replace('ws', 'http')).href;
}

/** Serves a page of another origin that frames `address`, and returns its address. */
export async function startPortal(address: string, attributes = ''): Promise<string> {
  const html = `<!doctype html><input id="chat"><iframe ${attributes} src="${address}" width="370" height="700"></iframe>`;
  const server = createServer((_, response) => response.setHeader('content-type', 'text/html').end(html));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  return `http://127.0.0.1:${server.address().port}/`;
}

export const tap = (page, text: string) =>
  page.locator(`button[aria-disabled=false]:has-text("${text}")`).click();
export const see = (page, text: string) => page.getByText(text).first().waitFor();

export async function sit(page, name: string): Promise<void> {
  await page.getByLabel('Your name').fill(name);
  await page.getByText('Sit down').click();
  await page.locator('.seats small:has-text("you")').waitFor();
}

/** Opens a table as Anna, and returns its link. */
export async function host(page): Promise<string> {
  await tap(page, 'Open a table');
  await sit(page, 'Anna');
  return page.locator('#link').inputValue();
}

/** Ben sits down, and both begin the game. */
export async function begin(anna, ben): Promise<void> {
  await sit(ben, 'Ben');
  await tap(anna, 'Start');
  for (const page of [anna, ben]) await tap(page, 'Yes to both');
  for (const page of [anna, ben]) await page.locator('button[value="2"]').waitFor();
}

export async function finish(anna, ben): Promise<void> {
  await anna.locator('button[value="2"]').click();
  await ben.locator('button[value="1"]').click();
  await see(anna, 'You win!');
  await ben.locator('#standings').waitFor();
}

export async function linkForWatching(page): Promise<string> {
  await page.getByText('Let others watch').click();
  await tap(page, 'Create a link for watching');
  return page.locator('#watch-link').inputValue();
}
