// Pages in all engines and a page of the previous release play over TLS, through the relay and the Worker of both releases.
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { createServer } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { bundlePlayer } from '../../../bench/group/waits/bundle.mjs';
import { importBuilt } from '../../../bench/kit/checkout.mjs';
import { certificateFor } from '../../../template-group/server/certificate.js';
import { ENGINES, missingEngines, openIn } from '../../kit/engines.ts';
import { temporaryFolder } from '../../kit/folder.ts';
import { ROOT } from '../../kit/tree.ts';
import { hasWorkerd, startWorkerd } from '../../relay/workerd.ts';
import { buildOf } from '../../released/checkout.mjs';
import { PREVIOUS } from '../../released/releases.mjs';

const PLAYER = new URL('../../../bench/relay/player.mjs', import.meta.url);
/** Counts the bundles that leave the page, and the connections that end with an error. */
const COUNTER = `
  globalThis.counts = { bundles: 0, closed: 0 };
  globalThis.WebSocket = class extends WebSocket {
    constructor(url) { super(url); this.addEventListener('close', ({ code }) => (counts.closed += [1000, 1005].includes(code) ? 0 : 1)); }
    send(message) { if (message[0] === 2) counts.bundles += 1; super.send(message); }
  };`;

/** Puts TLS in front of a server, and returns the new address. */
async function behindTls({ url }, { key, cert }): Promise<string> {
  const front = createServer({ key, cert }, (outer) => {
    pipeline(outer, connect(Number(new URL(url).port), '127.0.0.1'), outer, () => {});
  });
  await once(front.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void front.close());
  return `127.0.0.1:${front.address().port}`;
}

async function relayOf(checkout: string, options = {}) {
  const relay = await (await importBuilt(checkout, 'relay.js')).startRelay(options);
  onTestFinished(relay.close);
  return relay;
}

const workerOf = (checkout: string) => startWorkerd({}, { cwd: join(checkout, 'examples/relay-worker') });

/** Serves a page with the library of each checkout, at the paths `/0`, `/1` and so on. */
async function siteOf(checkouts: string[]) {
  const scripts = await Promise.all(checkouts.map((checkout) => bundlePlayer(checkout, PLAYER)));
  return relayOf(ROOT, {
    onRequest({ url }, response) {
      const script = scripts[/^\/(\d)\.js$/.exec(url)?.[1]];
      response.setHeader('Content-Type', `text/${script ? 'javascript' : 'html'}; charset=utf-8`);
      response.end(
        script ? COUNTER + script : `<!doctype html><script src="/${Number(url[1])}.js"></script>`,
      );
    },
  });
}

/** Seats all tabs, and plays two turns. Returns each tab's `counts`. */
async function play(tabs, relay: string, profile: string) {
  const inAll = (expression) => Promise.all(tabs.map((tab) => tab.evaluate(expression)));
  const invitation = await tabs[0].evaluate(`player.invite('${profile} 0')`);
  for (const [seat, tab] of tabs.entries())
    await tab.evaluate(
      `player.enter(${JSON.stringify({ invitation, relays: [relay], profile: `${profile} ${seat}` })})`,
    );
  await Promise.all([tabs[0].evaluate('player.start().then(() => {})'), inAll('player.rollCall()')]);
  for (const turn of [0, 1]) {
    const results = await inAll(`player.turn(${turn})`);
    expect(results[0][0], profile).toHaveLength(tabs.length);
    expect(results, profile).toEqual(tabs.map(() => results[0]));
  }
  return inAll('counts');
}

test('pages of both releases play through every kind of relay, and send bundles', {
  timeout: 900_000,
}, async () => {
  const earlier = await buildOf(PREVIOUS.commit);
  const certificate = await certificateFor(['127.0.0.1'], join(temporaryFolder(), 'certificate.json'));
  const site = await behindTls(await siteOf([ROOT, earlier]), certificate);
  const open = (engine, page) =>
    openIn(missingEngines().includes(engine) ? 'chromium' : engine, `https://${site}/${page}`, {
      acceptInsecureCerts: true,
    });
  const tabs = await Promise.all([...ENGINES.map((engine) => open(engine, 0)), open('chromium', 1)]);

  for (const start of hasWorkerd() ? [relayOf, workerOf] : [relayOf])
    for (const checkout of [ROOT, earlier]) {
      const name = `${start.name} ${checkout === ROOT ? 'new' : 'old'}`;
      const counts = await play(tabs, `wss://${await behindTls(await start(checkout), certificate)}/`, name);
      expect(
        counts.map(({ bundles }) => bundles > 0),
        name,
      ).toEqual([true, true, true, true]);
      expect(
        counts.map(({ closed }) => closed),
        name,
      ).toEqual([0, 0, 0, 0]);
      await Promise.all(tabs.map((tab) => tab.reload()));
    }
});
