// What a page has around it, in Node: IndexedDB (fake-indexeddb), Web Locks and WebSocket.
import { KeyObject } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { idb, WebSocket as NodeSocket } from '../data/released/tools.mjs';

function provide(globals) {
  for (const [name, value] of Object.entries(globals)) Object.defineProperty(globalThis, name, { value, configurable: true, writable: true });
}
/** In a page an error that nobody listens for ends nothing. */
class WebSocket extends NodeSocket {
  constructor(...args) {
    super(...args).on('error', () => {});
  }
}
const held = new Map();
async function request(name, ...rest) {
  const [hold, { signal, ifAvailable } = {}] = rest.reverse();
  if (ifAvailable && held.has(name)) return hold(null);
  while (held.has(name)) {
    signal?.throwIfAborted();
    await Promise.race([held.get(name), ...(signal ? [once(signal, 'abort')] : [])]);
  }
  const holding = Promise.resolve({ name, mode: 'exclusive' }).then(hold).finally(() => held.delete(name));
  held.set(name, holding.catch(() => {}));
  return holding;
}
provide({ ...Object.fromEntries(Object.entries(idb).filter(([name]) => /^(IDB|indexedDB)/.test(name))), WebSocket, navigator: { userAgent: 'kit', locks: { request } } });

/** The module that a bundler takes for a page. */
export function forBrowsers(entry) {
  const manifest = new URL(import.meta.resolve('quorumcast/package.json'));
  let target = JSON.parse(readFileSync(manifest, 'utf8')).exports[`./${entry}`];
  while (typeof target !== 'string') target = Object.entries(target).find(([name]) => ['browser', 'module', 'import', 'default'].includes(name))[1];
  return import(new URL(target, manifest));
}

const resultOf = (asked) => new Promise((done, fail) => Object.assign(asked, { onsuccess: () => done(asked.result), onerror: () => fail(asked.error) }));
/** All databases of the present browser, as JSON. */
export async function saveBrowser() {
  const saved = [];
  for (const { name, version } of await indexedDB.databases()) {
    const [database, stores] = [await resultOf(indexedDB.open(name)), {}];
    // The page goes on writing, so only one transaction gives stores that fit each other.
    const names = Array.from(database.objectStoreNames);
    const transaction = names.length > 0 ? database.transaction(names) : undefined;
    await Promise.all(names.map(async (each) => {
      const store = transaction.objectStore(each);
      const [keys, values] = await Promise.all([store.getAllKeys(), store.getAll()].map(resultOf));
      stores[each] = keys.map((key, i) => [key, values[i]]);
    }));
    database.close();
    saved.push({ name, version, stores });
  }
  return JSON.stringify(saved, (_, value) => {
    if (value instanceof Uint8Array) return { $bytes: Buffer.from(value).toString('hex') };
    return value instanceof CryptoKey ? { $key: KeyObject.from(value).export({ format: 'der', type: 'pkcs8' }).toString('hex') } : value;
  });
}
async function revived(value) {
  if (typeof value !== 'object' || value === null) return value;
  if ('$bytes' in value) return new Uint8Array(Buffer.from(value.$bytes, 'hex'));
  if ('$key' in value) return crypto.subtle.importKey('pkcs8', Buffer.from(value.$key, 'hex'), 'Ed25519', false, ['sign']);
  for (const name of Object.keys(value)) value[name] = await revived(value[name]);
  return value;
}
/** Changes to another browser, which has the databases that `saveBrowser` gave. */
export async function newBrowser(saved = '[]') {
  provide({ indexedDB: new idb.IDBFactory() });
  for (const { name, version, stores } of await revived(JSON.parse(saved))) {
    const opening = indexedDB.open(name, version);
    opening.onupgradeneeded = () => {
      for (const [each, records] of Object.entries(stores)) {
        const store = opening.result.createObjectStore(each);
        for (const [key, value] of records) store.put(value, key);
      }
    };
    (await resultOf(opening)).close();
  }
}
