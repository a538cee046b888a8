// One member of a group on a page with IndexedDB, and three in this process.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild-wasm';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { generateKey, joinGroup, webSocketTransport } from '../../../dist/group.js';
import { startRelay } from '../../../examples/relay/relay.mjs';
import { temporaryFolder } from '../../kit/folder.ts';
import { collect } from '../../kit/groups.ts';
import { ROOT } from '../../kit/tree.ts';
import { useBrowser } from './harness.ts';

/** `start` resolves to the code of its error, if any. */
const PAGE = `
  import * as library from 'quorumcast/group';
  globalThis.library = library;
  globalThis.start = async ({ key, ...common }) => {
    globalThis.options = { quotaBytes: Infinity, payloadBytes: 2 ** 20, ...common, key: library.loadKey(key), storage: 'indexeddb' };
    try {
      globalThis.group = await library.joinGroup({ ...options, transport: library.webSocketTransport('ws://' + location.host) });
    } catch (error) {
      return error.code;
    }
  };
  globalThis.read = async (reader, count) => {
    const texts = [];
    for await (const { senderName, text } of reader) if (texts.push(senderName + ': ' + text()) === count) break;
    return texts;
  };
  globalThis.inDatabase = async (work) => {
    const [{ name }] = (await indexedDB.databases()).filter((one) => !one.name.includes('/settings-'));
    const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const database = await result(indexedDB.open(name));
    const transaction = database.transaction(['files', 'extents'], 'readwrite');
    const value = await work(transaction.objectStore('files'), transaction.objectStore('extents'), result);
    database.close();
    return value;
  };`;

const open = useBrowser();
let script = '';
beforeAll(async () => {
  const { outputFiles } = await build({
    stdin: { contents: PAGE, resolveDir: ROOT },
    bundle: true,
    write: false,
  });
  script = outputFiles[0].text;
});

async function stage(common = {}, { n = 4, ...ofNode } = {}) {
  const relay = await startRelay({
    onRequest: ({ url }, response) =>
      response.end(
        url === '/page.js' ? script : '<!doctype html><meta charset="utf-8"><script src="/page.js"></script>',
      ),
  });
  onTestFinished(() => relay.close());
  const keys = Array.from({ length: n }, generateKey);
  const members = Object.fromEntries(keys.map(({ publicKey }, id) => [`p${id}`, publicKey]));
  const inNode = async (id, storage = 'memory') => {
    const group = await joinGroup({
      quotaBytes: Number.POSITIVE_INFINITY,
      payloadBytes: 2 ** 20,
      ...ofNode,
      name: 'page',
      members,
      key: keys[id],
      transport: webSocketTransport(relay.url),
      storage,
    });
    onTestFinished(() => group.close());
    return group;
  };
  const others = await Promise.all(keys.slice(1).map((_, at) => inNode(at + 1)));
  const { page, complaints } = await open(relay.url.replace('ws', 'http'));
  const start = (tab = page) =>
    tab.evaluate((given) => globalThis.start(given), {
      ...common,
      name: 'page',
      members,
      key: keys[0].save(),
    });
  expect(await start()).toBeUndefined();
  await page.evaluate('group.whenReady()');
  return { page, complaints, others, start, inNode };
}

test('a page survives reloads, keeps a second tab out, and stops once it has lost its storage', async () => {
  const { page, complaints, others, start } = await stage();
  const { texts } = collect(others[0].ordered());
  for (const life of [1, 2, 3]) {
    await others[1].sendPrivate('p0', `secret ${life}`);
    await page.evaluate(
      `group.broadcast('accepted ${life}').then(() => void group.broadcast('maybe ${life}'))`,
    );
    await page.reload();
    expect(await start()).toBeUndefined();
  }
  await page.evaluate(`group.broadcast('last', { waitFor: 'ordered' }).then(() => {})`);
  await expect.poll(() => texts.at(-1), { timeout: 60_000 }).toBe('p0: last');
  expect(texts.filter((text) => text.includes('accepted'))).toHaveLength(3);
  expect(await page.evaluate(`read(group.ordered(), ${texts.length})`)).toEqual(texts);
  expect(await page.evaluate('read(group.privateMessages(), 3)')).toEqual(
    [1, 2, 3].map((life) => `p2: secret ${life}`),
  );

  const second = await page.context().newPage();
  await second.goto(page.url());
  expect(await start(second)).toBe('ERR_DATA_DIR_LOCKED');
  await page.evaluate('group.close().then(() => library.deleteGroup(options))');
  expect(await page.evaluate('indexedDB.databases()')).toMatchObject([
    { name: expect.stringContaining('/settings-') },
  ]);
  expect(await start(second)).toBe('ERR_STATE_LOST');
  // Without the marker, as after the browser has cleared the site's data, the others tell it.
  await page.evaluate('indexedDB.databases().then(([{ name }]) => void indexedDB.deleteDatabase(name))');
  expect(await start(second)).toBeUndefined();
  expect(await second.evaluate('group.closed.then(({ error }) => error.code)')).toBe('ERR_STATE_LOST');
  expect(others.flatMap((group) => group.evidence())).toEqual([]);
  expect(complaints).toEqual([]);
});

test('a page sends and reads shards, also after a reload', async () => {
  const { page, complaints, others, start } = await stage({ shards: true }, { n: 7, shards: true });
  let uploadedBytes = 0;
  page.on('websocket', (socket) =>
    socket.on('framesent', ({ payload }) => (uploadedBytes += payload.length)),
  );
  const { texts } = collect(others[0].ordered());
  const [theirs, own] = ['a photo ', 'my photo'].map((words) => words.repeat(32_768));
  await others[0].broadcast(theirs, { waitFor: 'ordered' });
  expect(await page.evaluate('read(group.ordered(), 1)')).toEqual([`p1: ${theirs}`]);

  await page.reload();
  expect(await start()).toBeUndefined();
  await page.evaluate(`group.broadcast('back', { waitFor: 'ordered' }).then(() => {})`);
  const before = uploadedBytes;
  await page.evaluate((text) => group.broadcast(text, { waitFor: 'ordered' }).then(() => {}), own);
  await expect.poll(() => texts.length, { timeout: 60_000 }).toBe(3);
  expect(texts).toEqual([`p1: ${theirs}`, 'p0: back', `p0: ${own}`]);
  expect(await page.evaluate('read(group.ordered(), 3)')).toEqual(texts);
  // Whole copies would be at least four, for the quorum, and shards are about two.
  expect((uploadedBytes - before) / own.length).toSatisfy((copies) => copies > 1 && copies < 4);
  expect([...complaints, ...others.flatMap((group) => group.evidence())]).toEqual([]);
});

test('Node continues from the log of a page, and the page from that of Node with a torn end', async () => {
  const { page, others, start, inNode } = await stage();
  const decided = others.map((group) => group.agree('thème', 'café'));
  await page.evaluate(`(async () => {
    await group.broadcast('née ' + 'x'.repeat(100000), { idempotencyKey: 'clé', waitFor: 'ordered' });
    await group.agree('thème', 'café');
    for (const reader of [group.deliveries({ consumer: 'é' }), group.ordered({ consumer: 'è' })]) await (await reader.next()).value.ack();
    await group.close();
  })()`);
  await Promise.all(decided);
  const storage = temporaryFolder();
  const { files, extents, keys } = await page.evaluate(`inDatabase(async (files, extents, result) => ({
    files: await result(files.getAll()), extents: await result(extents.getAll()), keys: await result(extents.getAllKeys()),
  }))`);
  const [folder] = files[0].path.split('/');
  mkdirSync(join(storage, folder));
  for (const { path, id, length } of files) {
    const whole = Buffer.alloc(length);
    for (const [at, { position, bytes }] of extents.entries())
      if (keys[at][0] === id) whole.set(bytes, position);
    writeFileSync(join(storage, path), whole);
  }

  const group = await inNode(0, storage);
  expect(await group.broadcast(`née ${'x'.repeat(100_000)}`, { idempotencyKey: 'clé' })).toMatchObject({
    duplicate: true,
  });
  expect(String(Buffer.from((await group.agree('thème', 'café')).value))).toBe('café');
  await group.broadcast('from Node', { waitFor: 'ordered' });
  for (const reader of [group.deliveries({ consumer: 'é' }), group.ordered({ consumer: 'è' })])
    expect((await reader.next()).value.text()).toBe('from Node');
  await group.close();

  const written = readdirSync(join(storage, folder), { withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  );
  const returned = written.map(({ name }) => {
    const bytes = readFileSync(join(storage, folder, name));
    if (name.endsWith('.qcl')) bytes.fill(7, bytes.length - 9);
    return { path: `${folder}/${name}`, bytes: bytes.toString('base64') };
  });
  await page.evaluate(`inDatabase((files, extents) => {
    files.clear();
    extents.clear();
    for (const [id, { path, bytes: text }] of ${JSON.stringify(returned)}.entries()) {
      const bytes = Uint8Array.from(atob(text), (char) => char.charCodeAt(0));
      files.put({ path, id, length: bytes.length }, path);
      extents.put({ position: 0, bytes }, [id, 0]);
    }
  })`);
  expect(await start()).toBeUndefined();
  await page.evaluate(`group.broadcast('back', { waitFor: 'ordered' }).then(() => {})`);
  expect(await page.evaluate(`read(group.ordered({ consumer: 'è' }), 2)`)).toEqual([
    'p0: from Node',
    'p0: back',
  ]);
});

test('a page goes on if the browser closes its database without ending a transaction', async () => {
  const { page } = await stage();
  await page.evaluate(() => {
    const { transaction } = IDBDatabase.prototype;
    IDBDatabase.prototype.transaction = function (...call) {
      IDBDatabase.prototype.transaction = transaction;
      const silent = this.transaction(...call);
      silent.addEventListener('abort', (event) => event.stopImmediatePropagation());
      queueMicrotask(() => {
        silent.abort();
        this.close();
        globalThis.wasClosed = this.dispatchEvent(new Event('close'));
      });
      return silent;
    };
  });
  await page.evaluate(`group.broadcast('still here').then(() => {})`);
  expect(await page.evaluate('read(group.ordered(), 1)')).toEqual(['p0: still here']);
  expect(await page.evaluate('wasClosed')).toBe(true);
});

test('a page drops old files of its log, continues from the rest, and stops when its storage is cleared', async () => {
  const { page, others, start } = await stage({ retentionBytes: 8 * 2 ** 20 });
  for (let count = 0; count < 12; count += 1) {
    await others[0].broadcast(new Uint8Array(2 ** 20).fill(65), { waitFor: 'ordered' });
    // A page that lags stores its first delivery in a later file, which it may keep.
    if (count === 0) await page.evaluate('read(group.ordered(), 1).then(() => {})');
  }
  await page.evaluate(`group.broadcast('before', { waitFor: 'ordered' }).then(() => {})`);
  await expect
    .poll(() => page.evaluate('read(group.ordered(), 1).then(() => {}, ({ code }) => code)'), {
      timeout: 60_000,
    })
    .toBe('ERR_RETENTION');
  const paths = () => page.evaluate('inDatabase((files, _, result) => result(files.getAllKeys()))');
  await expect
    .poll(async () => (await paths()).join(), { timeout: 60_000 })
    .not.toMatch(/log-0+1\.qcl|trimmed/);
  await page.reload();
  expect(await start()).toBeUndefined();
  await page.evaluate(`group.broadcast('after', { waitFor: 'ordered' }).then(() => {})`);
  expect(await page.evaluate('group.ordered().next().catch(({ code }) => code)')).toBe('ERR_RETENTION');
  expect(
    await page.evaluate(`group.ordered({ from: 'start' }).next().then(({ value }) => value.index)`),
  ).toBeGreaterThan(1);

  const devTools = await page.context().newCDPSession(page);
  await devTools.send('Storage.clearDataForOrigin', {
    origin: new URL(page.url()).origin,
    storageTypes: 'indexeddb',
  });
  expect(
    await page.evaluate(`group.broadcast('lost').catch(({ code, message }) => code + ' ' + message)`),
  ).toMatch(/^ERR_STORAGE_FAILED .*storage was cleared$/);
});
