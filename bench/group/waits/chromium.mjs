// The median milliseconds from a click to its die in Chromium. Relay and trusted server are equally far from each page.
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { WebSocketServer } from 'ws';
import { startRelay } from '../../../examples/relay/relay.mjs';
import { percentile } from '../../kit/numbers.mjs';
import { withPages } from '../browser.mjs';
import { startProxy } from '../proxy.mjs';
import { bundlePlayer } from './bundle.mjs';

/** Half of the 25 ms from one page to another. */
const LINE = { delayMs: 12.5 };
const TRUSTED_ROLLS = 11;

const delayed = async (port) => `ws://127.0.0.1:${await startProxy(Number(port), LINE)}/`;
const call = (page, name, argument) => page.evaluate(`player.${name}(${JSON.stringify(argument)})`);

/** Plays the first game of a table, with a page for each player. */
export async function dieOfGroup({ n, thinkMs, checkout }) {
  const script = await bundlePlayer(checkout);
  const server = await startRelay();
  try {
    const relay = await delayed(new URL(server.url).port);
    return await withPages(n, script, async (pages) => {
      const inAll = (name, argument) => Promise.all(pages.map((page) => call(page, name, argument)));
      for (const page of pages) await page.addScriptTag({ url: '/script.js' });
      const invitation = await call(pages[0], 'invite', 'p0');
      for (const [id, page] of pages.entries())
        await call(page, 'enter', { invitation, relay, profile: `p${id}` });
      await Promise.all([call(pages[0], 'start'), inAll('rollCall')]);
      const waits = await inAll('play', { last: 1, thinkMs });
      return percentile(
        waits.flatMap(({ roll }) => roll),
        50,
      );
    });
  } finally {
    await server.close();
  }
}

/** The server rolls, and stores nothing. */
export async function dieOfTrustedServer({ thinkMs }) {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  server.on('connection', (socket) => socket.on('message', () => socket.send(`${randomInt(1, 7)}`)));
  await once(server, 'listening');
  try {
    const trial = { url: await delayed(server.address().port), thinkMs, rolls: TRUSTED_ROLLS };
    return percentile(await withPages(1, '', ([page]) => page.evaluate(rollAtServer, trial)), 50);
  } finally {
    server.close();
  }
}

/** Runs in the page. */
async function rollAtServer({ url, thinkMs, rolls }) {
  const socket = new WebSocket(url);
  const next = (event) =>
    new Promise((resolve, reject) => Object.assign(socket, { [event]: resolve, onclose: reject }));
  await next('onopen');
  const waits = [];
  while (waits.length < rolls) {
    await new Promise((resolve) => setTimeout(resolve, thinkMs));
    const clickMs = performance.now();
    socket.send('roll');
    await next('onmessage');
    waits.push(performance.now() - clickMs);
  }
  return waits;
}
