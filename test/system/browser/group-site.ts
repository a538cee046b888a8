// A site for tests of groups in browsers: a relay that also serves pages with the library.
import { build } from 'esbuild-wasm';
import { onTestFinished } from 'vitest';
import { generateKey, joinGroup, webSocketTransport } from '../../../dist/group.js';
import { startRelay } from '../../../examples/relay/relay.mjs';
import { ROOT } from '../../kit/tree.ts';

/** `join` counts the packets that leave the page. `logged` has what its scripts have written to the console, or have left uncaught. */
const PAGE = `
  import * as library from 'quorumcast/group';
  Object.assign(globalThis, { library, packetsSent: 0, wasRestored: false, logged: [] });
  for (const level of ['debug', 'log', 'info', 'warn', 'error']) {
    const write = console[level];
    console[level] = (...parts) => (logged.push(parts.join(' ')), write(...parts));
  }
  for (const kind of ['error', 'unhandledrejection']) addEventListener(kind, ({ error, reason }) => logged.push(String(error ?? reason)));
  addEventListener('pageshow', ({ persisted }) => Object.assign(globalThis, { packetsSent: 0, wasRestored: persisted }));
  globalThis.join = ({ key, ...options }) => {
    const relay = library.webSocketTransport(options.url ?? 'ws://' + location.host);
    const transport = { ...relay, send: (to, packet) => (packetsSent += 1, relay.send(to, packet)) };
    delete options.url;
    return library.joinGroup({ storage: 'indexeddb', quotaBytes: Infinity, payloadBytes: 2 ** 20, ...options, key: library.loadKey(key), transport });
  };
  globalThis.read = async (reader, count) => {
    const texts = [];
    for await (const { senderName, text } of reader) if (texts.push(senderName + ': ' + text()) === count) break;
    return texts;
  };`;

let bundling: ReturnType<typeof build> | undefined;

/** The members are p0, p1 and so on. `/library.js` is the script of every page, and `/strict` forbids all connections. */
export async function groupSite(n: number) {
  bundling ??= build({ stdin: { contents: PAGE, resolveDir: ROOT }, bundle: true, write: false });
  const [{ text: script }] = (await bundling).outputFiles;
  const relay = await startRelay({
    onRequest({ url }, response) {
      const isScript = url === '/library.js';
      if (url === '/strict') response.setHeader('Content-Security-Policy', "connect-src 'none'");
      response.setHeader('Content-Type', `text/${isScript ? 'javascript' : 'html'}; charset=utf-8`);
      response.end(isScript ? script : '<!doctype html><p>A member</p><script src="/library.js"></script>');
    },
  });
  onTestFinished(() => relay.close());
  const keys = Array.from({ length: n }, generateKey);
  const members = Object.fromEntries(keys.map(({ publicKey }, id) => [`p${id}`, publicKey]));
  const common = { name: 'site', members, f: Math.floor((n - 1) / 3) };
  /** Starts a member in this process, with the `joinGroup` of any release. */
  async function joinWith(join: typeof joinGroup, id: number) {
    const chosen = { storage: 'memory', quotaBytes: Number.POSITIVE_INFINITY, payloadBytes: 2 ** 20 };
    const group = await join({
      ...common,
      ...chosen,
      key: keys[id],
      transport: webSocketTransport(relay.url),
    });
    onTestFinished(() => group.close({ timeoutMs: 0 }));
    return group;
  }
  return {
    url: relay.url.replace('ws', 'http'),
    /** The expression with which a page joins. */
    join: (id: number, options = {}) =>
      `join(${JSON.stringify({ ...common, key: keys[id].save(), ...options })})`,
    inNode: (id: number) => joinWith(joinGroup, id),
    joinWith,
  };
}
