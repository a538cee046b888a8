// A member of a group in the situations that a page can meet, in Chromium.
import { expect, test } from 'vitest';
import { groupSite } from './group-site.ts';
import { useBrowser } from './harness.ts';

const open = useBrowser();

const ORDERED = `{ waitFor: 'ordered' }`;
/** Grants every lock at once, as if the browser had taken it from its holder. */
const WITHOUT_LOCKS = 'navigator.locks.request = async (_name, _options, hold) => hold({})';

/** A page, on which `run` executes the body of an async function. */
async function stage({ n = 1, path = '/' } = {}) {
  const site = await groupSite(n);
  const { page } = await open(site.url + path);
  return { site, page, run: (body) => page.evaluate(`(async () => { ${body} })()`) };
}

test('the storage refuses a stale writer without any lock or event', async () => {
  const { site, run } = await stage();
  const outcome = await run(`${WITHOUT_LOCKS};
    const codeOf = (call) => call.then(() => 'no error', ({ code }) => code);
    const first = await ${site.join(0)};
    await first.broadcast('one', ${ORDERED});
    const second = await ${site.join(0)};
    await second.broadcast('two', ${ORDERED});
    const write = await codeOf(first.broadcast('stale'));
    await second.broadcast('three', ${ORDERED});
    return [write, (await first.closed).error.code, await read(second.ordered(), 3)];`);
  const locked = 'ERR_DATA_DIR_LOCKED';
  expect(outcome).toEqual([locked, locked, ['p0: one', 'p0: two', 'p0: three']]);
});

test('a start of version 0.6.0, which leaves the token as it is, also makes a writer stale', async () => {
  const { site, run } = await stage();
  const code = await run(`
    const first = await ${site.join(0)};
    const [{ name }] = (await indexedDB.databases()).filter((one) => !one.name.includes('/settings-'));
    const opening = indexedDB.open(name, 1);
    await new Promise((resolve) => (opening.onsuccess = resolve));
    await first.broadcast('nobody has written', ${ORDERED});
    const files = opening.result.transaction('files', 'readwrite').objectStore('files');
    const rows = files.getAll();
    await new Promise((resolve) => (rows.onsuccess = resolve));
    const log = rows.result.find(({ path }) => path.endsWith('.qcl'));
    files.put({ ...log, id: 99 }, log.path);
    return first.broadcast('stale').catch(({ code }) => code);`);
  expect(code).toBe('ERR_DATA_DIR_LOCKED');
});

test('a member goes on after the browser has closed its connection to IndexedDB', async () => {
  const { site, run } = await stage();
  const texts = await run(`
    const requests = [];
    const open = indexedDB.open.bind(indexedDB);
    indexedDB.open = (...call) => requests[requests.push(open(...call)) - 1];
    const group = await ${site.join(0)};
    for (const text of ['one', 'two']) {
      requests.at(-1).result.close();
      await group.broadcast(text, ${ORDERED});
    }
    await group.close();
    return read((await ${site.join(0)}).ordered(), 2);`);
  expect(texts).toEqual(['p0: one', 'p0: two']);
});

test('a lock that is free is taken although the timer runs before the grant', async () => {
  const { site, run } = await stage();
  // The first answer is that of a browser which must first evict a cached page.
  const name = await run(`
    const request = navigator.locks.request.bind(navigator.locks);
    let isFirst = true;
    navigator.locks.request = async (name, options, hold) => {
      if (options.signal) return new Promise((_, reject) => (options.signal.onabort = reject));
      if (!isFirst) return request(name, options, hold);
      isFirst = false;
      return hold(null);
    };
    return (await ${site.join(0)}).name;`);
  expect(name).toBe('p0');
});

test('a reload reads at most three times the stored bytes, with several readers', async () => {
  const { site, run } = await stage({ n: 4 });
  const others = await Promise.all([1, 2, 3].map(site.inNode));
  await run(`globalThis.group = await ${site.join(0)}`);
  for (let round = 0; round < 20; round += 1)
    await Promise.all(others.map((group) => group.broadcast('x'.repeat(5_000), { waitFor: 'delivered' })));
  const { fetched, stored } = await run(`
    await read(group.ordered(), 60);
    await group.close();
    let fetched = 0;
    const bytesOf = (rows) => rows.reduce((sum, { bytes }) => sum + (bytes?.buffer.byteLength ?? 0), 0);
    const { getAll } = IDBObjectStore.prototype;
    IDBObjectStore.prototype.getAll = function (...call) {
      const request = getAll.apply(this, call);
      request.addEventListener('success', () => (fetched += bytesOf(request.result)));
      return request;
    };
    const again = await ${site.join(0)};
    await Promise.all([read(again.ordered(), 60), read(again.deliveries(), 60)]);
    await read(again.ordered(), 60);
    const opening = indexedDB.open((await indexedDB.databases()).filter((one) => !one.name.includes('/settings-'))[0].name);
    await new Promise((resolve) => (opening.onsuccess = resolve));
    const rows = getAll.call(opening.result.transaction('extents').objectStore('extents'));
    await new Promise((resolve) => (rows.onsuccess = resolve));
    return { fetched, stored: bytesOf(rows.result) };`);
  expect(stored).toBeGreaterThan(300_000);
  expect(fetched).toBeLessThanOrEqual(3 * stored);
});

test('close releases timers, listeners, channels, the lock, the database and the socket', async () => {
  const { site, page, run } = await stage();
  await run(`
    const open = (globalThis.resources = new Map());
    const watch = (object, name, note) => {
      const original = object[name];
      object[name] = function (...call) { const result = original.apply(this, call); note(this, call, result); return result; };
    };
    const { setTimeout } = globalThis;
    globalThis.setTimeout = (run, ms) => { const id = setTimeout(() => (open.delete(id), run()), ms); open.set(id, 'timer'); return id; };
    watch(globalThis, 'clearTimeout', (_, [id]) => open.delete(id));
    watch(globalThis, 'addEventListener', (_, [type]) => type.startsWith('page') && open.set(type, 'listener'));
    watch(globalThis, 'removeEventListener', (_, [type]) => open.delete(type));
    for (const [type, use] of [[MessagePort, 'postMessage'], [IDBDatabase, 'transaction'], [WebSocket, 'send']]) {
      watch(type.prototype, use, (object) => open.set(object, type.name));
      watch(type.prototype, 'close', (object) => open.delete(object));
    }
    globalThis.group = await ${site.join(0)};
    await group.broadcast('one', ${ORDERED});`);
  const kinds = () => page.evaluate('[...new Set(resources.values())].sort()');
  await expect.poll(kinds).toEqual(['IDBDatabase', 'MessagePort', 'WebSocket', 'listener', 'timer']);
  await run('await group.close()');
  await expect.poll(kinds).toEqual([]);
  expect(await page.evaluate('navigator.locks.query()')).toEqual({ held: [], pending: [] });
});

test('a member runs in a worker, and in memory in a frame that may store nothing', async () => {
  const { site, run } = await stage();
  const program = (storage, answer) =>
    JSON.stringify(`${site.join(0, { storage, url: site.url.replace('http', 'ws') })}
      .then(async (group) => (await group.broadcast('hello'), read(group.ordered(), 1)))
      .catch(({ code }) => [code]).then((result) => ${answer});`);
  const results = await run(`
    const answerOf = (target) => new Promise((resolve) => (target.onmessage = ({ data }) => resolve(data[0])));
    const prelude = 'importScripts("${site.url}/library.js");';
    const source = new Blob([prelude, ${program('indexeddb', 'postMessage(result)')}]);
    const results = [await answerOf(new Worker(URL.createObjectURL(source)))];
    const library = await (await fetch('/library.js')).text();
    for (const script of [${['memory', 'indexeddb'].map((storage) => program(storage, "parent.postMessage(result, '*')"))}]) {
      const srcdoc = '<script>' + library + '</script><script>' + script + '</script>';
      document.body.append(Object.assign(document.createElement('iframe'), { sandbox: 'allow-scripts', srcdoc }));
      results.push(await answerOf(window));
    }
    return results;`);
  expect(results).toEqual(['p0: hello', 'p0: hello', 'ERR_DATA_DIR']);
});

test('a socket that the browser forbids is not blamed on the relay', async () => {
  const { site, page, run } = await stage({ path: '/strict' });
  await run(`globalThis.group = await ${site.join(0)}`);
  await expect
    .poll(() => page.evaluate('group.status().reasons.join()'))
    .toMatch(/browser forbids.*connect-src/);

  // The page comes from the test, and the browser refuses the socket, so nothing is sent.
  const script = await (await fetch(`${site.url}/library.js`)).text();
  await page.route('**/*', (route) =>
    route.fulfill({ contentType: 'text/html; charset=utf-8', body: `<script>${script}</script>` }),
  );
  await page.goto('https://game.test/');
  expect(await run(`return ${site.join(0)}.catch(({ code, hint }) => [code, hint])`)).toEqual([
    'ERR_CONFIG',
    expect.stringContaining('wss:'),
  ]);
});
