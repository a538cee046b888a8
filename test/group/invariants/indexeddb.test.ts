// The storage of a page, on fake-indexeddb: src/group/platforms/indexeddb.ts, indexeddb-disk.ts, browser.ts and web-lock.ts, and
// src/group/lobby/stored-key.ts. test/system/browser tries the same in real browsers.
import { randomBytes } from 'node:crypto';
import { IDBDatabase, IDBFactory, IDBKeyRange } from 'fake-indexeddb';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { deleteKey, makeKey, openKey } from '../../../src/group/lobby/stored-key.ts';
import { PLATFORM } from '../../../src/group/platforms/browser.ts';
import { Database, deleteDatabase } from '../../../src/group/platforms/indexeddb.ts';
import { diskOf } from '../../../src/group/platforms/indexeddb-disk.ts';
import { StaleMemberError } from '../../../src/group/platforms/stale-member.ts';
import { takeLock } from '../../../src/group/platforms/web-lock.ts';
import { gate, settle } from './kit.ts';

const NAME = 'member';
const FILE = { path: 'log', id: 1, length: 0 };
const LOCKED = { code: 'ERR_DATA_DIR_LOCKED' };

let page: EventTarget;
/** The names of the Web Locks that are held. A request that would have to wait ends with its signal. */
let locks: Set<string>;

async function requestLock(name, { signal }, hold) {
  if (!locks.has(name)) {
    locks.add(name);
    await hold({ name });
    locks.delete(name);
  } else if (signal === undefined) hold(null);
  else {
    vi.advanceTimersToNextTimer();
    signal.throwIfAborted();
  }
}

beforeEach(() => {
  [page, locks] = [new EventTarget(), new Set()];
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  vi.stubGlobal('indexedDB', new IDBFactory());
  vi.stubGlobal('IDBKeyRange', IDBKeyRange);
  vi.stubGlobal('navigator', { locks: { request: requestLock } });
  vi.stubGlobal('addEventListener', page.addEventListener.bind(page));
});

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
});

const resultOf = (request) =>
  new Promise((resolve) => request.addEventListener('success', () => resolve(request.result)));

/** Uses a store past the class `Database`, as version 0.6.0 does. */
async function inStore(store, request, name = NAME) {
  const connection = await resultOf(indexedDB.open(name));
  return resultOf(request(connection.transaction(store, 'readwrite').objectStore(store))).finally(() =>
    connection.close(),
  );
}

/** Calls `onBegin` with each later transaction and its arguments. */
function watchTransactions(onBegin) {
  const { transaction } = IDBDatabase.prototype;
  vi.spyOn(IDBDatabase.prototype, 'transaction').mockImplementation(function (...given) {
    const begun = transaction.apply(this, given);
    onBegin(begun, ...given);
    return begun;
  });
}

describe('a database', () => {
  test.each([
    ['another page has only opened it', () => Database.open(NAME)],
    [
      'version 0.6.0 has given a file a new id',
      () => inStore('files', (files) => files.put({ ...FILE, id: 2 }, FILE.path)),
    ],
    ['a file is gone', () => inStore('files', (files) => files.delete(FILE.path))],
  ])('lets its writer neither write nor read once %s', async (_, interfere) => {
    const stale = await Database.open(NAME);
    await stale.write({ put: FILE });
    await interfere();
    stale.onStale = vi.fn();
    const change = { put: { ...FILE, path: 'late' }, extents: (extents) => extents.put('late', [1, 0]) };
    await expect(stale.write(change)).rejects.toBeInstanceOf(StaleMemberError);
    await expect(stale.read(() => {})).rejects.toBeInstanceOf(StaleMemberError);
    const written = [
      await inStore('files', (files) => files.count('late')),
      await inStore('extents', (extents) => extents.count()),
    ];
    expect([written, stale.onStale.mock.calls.length]).toEqual([[0, 0], 2]);
  });

  test('runs one transaction at a time, and writes with strict durability', async () => {
    const database = await Database.open(NAME);
    const events = [];
    watchTransactions((transaction, _, mode, options) => {
      events.push(`${mode} ${options?.durability}`);
      transaction.addEventListener('complete', () => events.push('complete'));
    });
    await Promise.all(
      [1, 2].map((id) => database.write({ put: { ...FILE, id } }).then(() => events.push(`written ${id}`))),
    );
    expect(events.filter((event) => !event.startsWith('written'))).toEqual([
      'readwrite strict',
      'complete',
      'readwrite strict',
      'complete',
    ]);
    expect(events.indexOf('written 1')).toBeGreaterThan(events.indexOf('complete'));
  });

  test('repeats a write whose connection was lost, but three times at most', async () => {
    const database = await Database.open(NAME);
    let aborts = 3;
    watchTransactions((transaction) => aborts-- > 0 && queueMicrotask(() => transaction.abort()));
    await database.write({ put: FILE });
    aborts = 4;
    await expect(database.write({ remove: [FILE.path] })).rejects.toMatchObject({ code: 'AbortError' });
    expect((await Database.open(NAME)).files).toEqual([FILE]);
  });

  test('is not made anew by a writer whose storage was cleared', async () => {
    const database = await Database.open(NAME);
    await deleteDatabase(NAME);
    await expect(database.write({ put: FILE })).rejects.toMatchObject({ code: 'NotFoundError' });
    expect(await indexedDB.databases()).toEqual([]);
  });

  test('aborts its transaction for a pause, and repeats it afterwards', async () => {
    const [database, pause] = [await Database.open(NAME), gate()];
    const written = database.write({ put: FILE });
    await new Promise((begun) => watchTransactions(begun));
    database.pauseUntil(pause.opened);
    for (let turn = 0; turn < 20; turn += 1) await settle();
    expect(await inStore('files', (files) => files.count(FILE.path))).toBe(0);
    pause.open();
    await written;
    expect(database.files).toEqual([FILE]);
  });
});

describe('the disk', () => {
  const openDisk = async () => diskOf(await Database.open(NAME));
  const create = (disk, path, ...parts) => disk.replace(path, parts, 0);
  const textOf = async (disk, path) => (await disk.read(path)).toString();

  test('makes each change in one transaction, and leaves no extents of a replaced or removed file', async () => {
    const disk = await openDisk();
    let transactions = 0;
    watchTransactions(() => ++transactions);
    for (const path of ['kept', 'next', 'gone']) await create(disk, path, Buffer.from(path.padEnd(70_000)));
    await disk.rename('next', 'kept');
    await disk.remove('gone');
    expect(transactions).toBe(5);
    const database = await Database.open(NAME);
    expect([database.files.map(({ path }) => path), (await textOf(diskOf(database), 'kept')).trim()]).toEqual(
      [['kept'], 'next'],
    );
    expect(await inStore('extents', (extents) => extents.count())).toBe(2);
  });

  test('has stored what was synced when the sync ends, without the zeros at its end', async () => {
    const disk = await openDisk();
    const id = await create(disk, 'log', Buffer.from('one'), Buffer.alloc(100));
    await disk.write(id, [Buffer.from('two')], 3);
    let isComplete = false;
    watchTransactions((transaction) =>
      transaction.addEventListener('complete', () => {
        isComplete = true;
      }),
    );
    await disk.sync(id);
    expect(isComplete).toBe(true);
    expect(await textOf(await openDisk(), 'log')).toBe('onetwo'.padEnd(103, '\0'));
    expect(
      (await inStore('extents', (extents) => extents.getAll())).map(({ bytes }) => bytes.length),
    ).toEqual([3, 3]);
  });

  test('gives no id twice, also after files were removed and the page was reloaded', async () => {
    const before = await openDisk();
    // The file with the highest id is neither the first by name nor the last.
    for (const path of ['gone', 'a', 'z', 'm']) await create(before, path, Buffer.from(path));
    await before.remove('gone');
    const disk = await openDisk();
    const added = ['one', 'two'];
    for (const path of added) await create(disk, path, Buffer.from(path));
    for (const path of ['a', 'z', 'm', ...added]) expect(await textOf(disk, path)).toBe(path);
  });

  test('lets files grow only at their end', async () => {
    const disk = await openDisk();
    const id = await create(disk, 'log', Buffer.from('one'));
    await expect(disk.write(id, [Buffer.from('x')], 2)).rejects.toThrow('in order');
  });

  test('reads what was added after a block was cached, across blocks, and from the right file', async () => {
    const disk = await openDisk();
    const bytes = randomBytes(70_000).fill(1, 99, 100);
    const id = await create(disk, 'log', bytes.subarray(0, 100));
    await create(disk, 'other', Buffer.from('other'));
    const [log, other] = [await disk.openToRead('log'), await disk.openToRead('other')];
    async function read(file, length) {
      const into = Buffer.alloc(length);
      for (let at = 0, count = 1; at < length && count > 0; at += count)
        count = await file.read(into.subarray(at), at);
      return into.toString('hex');
    }
    await read(log, 100);
    await disk.write(id, [bytes.subarray(100)], 100);
    await disk.sync(id);
    expect([await read(log, bytes.length), await read(other, 5)]).toEqual([
      bytes.toString('hex'),
      '6f74686572',
    ]);
  });
});

describe('a page', () => {
  const PLACE = { storage: 'indexeddb', id: 'anna' };
  const raise = (type, persisted = true) => page.dispatchEvent(Object.assign(new Event(type), { persisted }));
  async function hold() {
    const held = await PLATFORM.openStorage(PLACE, 2 ** 23);
    onTestFinished(() => held.release());
    return held;
  }

  test('keeps a second tab from opening or deleting its storage, until it releases that', async () => {
    const first = await PLATFORM.openStorage(PLACE, 2 ** 23);
    await first.durable.files.write('note', 'kept');
    for (const storage of ['indexeddb', 'memory'])
      await expect(PLATFORM.openStorage({ ...PLACE, storage }, 0)).rejects.toMatchObject(LOCKED);
    await expect(PLATFORM.deleteStorage(PLACE)).rejects.toMatchObject(LOCKED);
    await first.release();
    expect(await (await hold()).durable.files.read('note')).toBe('kept');
  });

  test('does not take a timeout for another holder of its lock', async () => {
    locks.add('lock');
    const request = (name, options, grant) =>
      options.signal === undefined
        ? requestLock(name, options, grant)
        : new Promise((_, reject) => {
            locks.clear();
            vi.runAllTimers();
            reject(options.signal.reason);
          });
    vi.stubGlobal('navigator', { locks: { request } });
    await takeLock('lock');
    expect([...locks]).toEqual(['lock']);
  });

  test('opens no database without Web Locks', async () => {
    vi.stubGlobal('navigator', {});
    await expect(PLATFORM.openStorage(PLACE, 0)).rejects.toMatchObject({ code: 'ERR_CONFIG' });
  });

  test('is paused in the back/forward cache, until it has returned and has checked its database', async () => {
    const held = await hold();
    raise('pagehide', false);
    expect(held.isPaused).toBe(false);
    raise('pagehide');
    for (let turn = 0; turn < 20; turn += 1) await settle();
    raise('pageshow');
    expect(held.isPaused).toBe(true);
    await held.durable.files.write('note', 'after Back');
    expect([held.isPaused, locks.size]).toEqual([false, 1]);
  });

  test.each([
    ['has run its member meanwhile', () => Database.open('quorumcast-group/anna')],
    [
      'holds its lock',
      () => vi.stubGlobal('navigator', { locks: { request: async (_, __, grant) => grant(null) } }),
    ],
  ])('stays paused, and is told, if another page %s', async (_, interfere) => {
    const held = await hold();
    held.onLost = vi.fn();
    raise('pagehide');
    await interfere();
    raise('pageshow');
    await expect(held.durable.files.write('note', 'after Back')).rejects.toThrow();
    expect([held.isPaused, held.onLost.mock.calls[0][0]]).toEqual([true, expect.any(StaleMemberError)]);
  });

  test('keeps the key for a lobby so that scripts can use but not read it, until it is deleted', async () => {
    const stored = await makeKey('indexeddb', randomBytes);
    const [{ privateKey }] = await inStore('keys', (keys) => keys.getAll(), 'quorumcast-lobby-keys');
    expect([Object.keys(stored), privateKey.extractable]).toEqual([['publicKey'], false]);
    expect(await (await openKey(stored)).sign(Uint8Array.of(1))).toHaveLength(64);
    await deleteKey(stored);
    expect(await openKey(stored)).toBeUndefined();
  });
});
