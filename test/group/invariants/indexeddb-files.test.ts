// What replacing a file and reloading a page write to IndexedDB, on fake-indexeddb.
import { randomBytes } from 'node:crypto';
import { IDBDatabase, IDBFactory, IDBKeyRange, IDBObjectStore } from 'fake-indexeddb';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { PLATFORM } from '../../../src/group/platforms/browser.ts';
import { Database } from '../../../src/group/platforms/indexeddb.ts';
import { diskOf } from '../../../src/group/platforms/indexeddb-disk.ts';
import { startGroup } from '../../../src/group/start.ts';
import { createMemoryRelay, generateKey } from '../../../src/group.ts';
import { DroppedKeys } from '../../../src/host/storage/dropped-keys.ts';
import { FileStore } from '../../../src/host/storage/file-store.ts';
import { filesIn } from '../../../src/host/storage/files.ts';
import { openOrderLog } from '../../../src/host/storage/order-file.ts';
import { decodeOrder, OrderEncoder } from '../../../src/host/storage/order-format.ts';
import { PAGE, settle } from '../../host/storage/decisions.ts';
import { CLUSTER, COMMITTEE, SELF } from '../../kit/store.ts';

let writtenBytes: number;

beforeEach(() => {
  vi.stubGlobal('indexedDB', new IDBFactory());
  vi.stubGlobal('IDBKeyRange', IDBKeyRange);
  vi.stubGlobal('navigator', { locks: { request: async (name, _, hold) => hold({ name }) } });
  const { put } = IDBObjectStore.prototype;
  writtenBytes = 0;
  vi.spyOn(IDBObjectStore.prototype, 'put').mockImplementation(function (value, key) {
    writtenBytes += value.bytes?.length ?? 0;
    return put.call(this, value, key);
  });
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
});

async function reload() {
  writtenBytes = 0;
  return diskOf(await Database.open('member'));
}

async function countRows() {
  let rows: IDBRequest;
  await (await Database.open('member')).read((extents) => {
    rows = extents.getAll();
  });
  return rows.result.length;
}

/** Fails the next deletion of extents, which follows the change of names in its transaction. */
function failOnce() {
  const remove = IDBObjectStore.prototype.delete;
  const spy = vi.spyOn(IDBObjectStore.prototype, 'delete').mockImplementation(function (keys) {
    if (this.name === 'files') return remove.call(this, keys);
    spy.mockRestore();
    throw new DOMException('', 'QuotaExceededError');
  });
}

describe('a file', () => {
  test('is replaced in one transaction', async () => {
    const files = filesIn('dir', await reload());
    await files.write('note', 'old');
    const transaction = vi.spyOn(IDBDatabase.prototype, 'transaction');
    await files.write('note', 'new');
    expect(transaction).toHaveBeenCalledOnce();
    expect([await filesIn('dir', await reload()).read('note'), await countRows()]).toEqual(['new', 1]);
  });

  test('leaves no rows of concurrent replacements, nor the draft of an earlier release', async () => {
    const files = filesIn('dir', await reload());
    await files.write('note.new', 'draft');
    await Promise.all(['one', 'two'].map((text) => files.write('note', text)));
    expect([await files.read('note'), await countRows()]).toEqual(['two', 1]);
  });

  test.each([
    ['replacement', (disk) => filesIn('dir', disk).write('note', 'new'), 2],
    ['renaming', (disk) => disk.rename('dir/other', 'dir/note'), 1],
    ['removal', (disk) => disk.remove('dir/note'), 1],
  ])('keeps its name and bytes after a failed %s, which can be repeated', async (_, change, rows) => {
    const database = await Database.open('member');
    const disk = diskOf(database);
    const files = filesIn('dir', disk);
    for (const name of ['note', 'other']) await files.write(name, name);
    const names = database.files;
    failOnce();
    await expect(change(disk)).rejects.toThrow('is full');
    expect([await files.read('note'), await files.read('other')]).toEqual(['note', 'other']);
    expect(database.files).toEqual(names);
    await change(disk);
    expect(await countRows()).toBe(rows);
  });

  test('of many short writes has few rows, and no byte is written more than twice', async () => {
    const [disk, bytes] = [await reload(), randomBytes(70_000)];
    const id = await disk.replace('log', [], 0);
    for (let at = 0; at < bytes.length; at += 500) {
      await disk.write(id, [bytes.subarray(at, at + 500)], at);
      await disk.sync(id);
    }
    expect(writtenBytes).toBeLessThan(2 * bytes.length);
    expect(await countRows()).toBeLessThan(15);
    expect((await (await reload()).read('log')).equals(bytes)).toBe(true);
  });

  test.each([100, 65_536, 70_000, 200_000])('that is cut at byte %i continues there', async (end) => {
    const bytes = randomBytes(200_000);
    await (await reload()).replace('log', [bytes], 0);
    const disk = await reload();
    const [reader, next] = [await disk.openToRead('log'), Buffer.alloc(4)];
    await reader.read(next, end);
    const id = await disk.replace('log', [bytes.subarray(0, end), Buffer.alloc(300_000)], end);
    expect(writtenBytes).toBe(end === bytes.length ? 0 : end % 65_536);
    await disk.write(id, [Buffer.from('next')], end);
    await disk.sync(id);
    await (await disk.openToRead('log')).read(next, end);
    expect(String(next)).toBe('next');
    const expected = Buffer.concat([bytes.subarray(0, end), next], end + 300_000);
    expect((await (await reload()).read('log')).equals(expected)).toBe(true);
  });

  test('of version 0.6.0, whose pages notice no other writer, moves out of their reach', async () => {
    const [old, bytes] = [await Database.open('member'), Buffer.from('votes')];
    const id = await diskOf(old).replace('log', [bytes], 0);
    await old.write({ remove: ['writer'] });
    expect(await (await reload()).replace('log', [bytes], bytes.length)).not.toBe(id);
  });
});

describe('after a reload, the order', () => {
  const OWNER = { cluster: { epoch: 1, digest: randomBytes(32) }, member: 'anna', logId: randomBytes(16) };
  const openOrder = async () => openOrderLog('dir', OWNER, { disk: await reload() });
  const save = (log) => log.save({ epoch: 1, over: false, ordered: log.length, checkpoint: {} });
  const place = (log, number) => log.place([{ number, count: 1 }], number + 1);

  test('drops the indexes after its state and keeps its consumers, without writing the rest again', async () => {
    const first = await openOrder();
    for (let number = 1; number <= 1_000; number += 1) place(first, number);
    await first.acknowledge('gone', 1);
    await save(first);
    place(first, 2_000);
    for (let index = 1; index <= 10; index += 1) await first.acknowledge('reader', index);
    await first.acknowledge('gone', 0);

    const second = await openOrder();
    expect(writtenBytes).toBeLessThan(100);
    place(second, 3_000);
    await save(second);
    const third = await openOrder();
    expect([third.at(1_001).number, [...third.consumers]]).toEqual([3_000, [['reader', 10]]]);
  });

  test('also drops those that a compaction has put before its state', async () => {
    const first = await openOrder();
    place(first, 1);
    await save(first);
    place(first, 2_000);
    const [disk, encoder] = [await reload(), new OrderEncoder()];
    const { writer } = decodeOrder(await disk.read('dir/order.qco'));
    await disk.replace('dir/order.qco', [encoder.begin(writer), encoder.next(first.records())], 0);

    const second = await openOrder();
    place(second, 3_000);
    await save(second);
    expect((await openOrder()).at(2).number).toBe(3_000);
  });
});

test('a member that reloads reads its history and goes on, and writes neither its log nor its books again', async () => {
  const keys = [generateKey(), generateKey()];
  const members = { anna: keys[0].publicKey, ben: keys[1].publicKey };
  const options = { name: 'duel', members, unanimous: true, storage: 'indexeddb', retentionBytes: 2 ** 23 };
  const history = [];
  /** Joins, makes these moves, and returns the names of the files that have changed. */
  async function play(...moves) {
    const put = vi.mocked(IDBObjectStore.prototype.put).mockClear();
    const transport = createMemoryRelay();
    const groups = await Promise.all(keys.map((key) => startGroup({ ...options, key, transport }, PLATFORM)));
    const readers = groups.map((group) => group.ordered());
    async function read(move) {
      for (const reader of readers) expect((await reader.next()).value.text()).toBe(move);
    }
    try {
      for (const move of history) await read(move);
      for (const move of moves) await Promise.all([groups[0].broadcast(move), read(move)]);
      history.push(...moves);
    } finally {
      await Promise.all(groups.map((group) => group.close()));
    }
    return put.mock.calls.map(([{ path }]) => path?.split('/').at(-1));
  }

  expect(await play('a'.repeat(600_000), 'b'.repeat(600_000), 'c', 'd'.repeat(40_000))).toContain('rounds');
  for (const move of ['e', 'f']) {
    writtenBytes = 0;
    expect(await play(move)).not.toContain('rounds');
    expect(writtenBytes).toBeLessThan(30_000);
  }
});

test('a reload finds the files of decisions that the log counts', async () => {
  const log = { dir: '/member', cluster: CLUSTER, committee: COMMITTEE, self: SELF, segmentBytes: 65_536 };
  const open = async () =>
    FileStore.open({ ...log, disk: await reload(), isLocked: true, keepsDecisions: false });
  const first = await open();
  settle(first, 0, PAGE + 1);
  await first.sync();
  await first.close();
  const second = await open();
  expect([second.archive.pageCount, second.archive.formsOf('topic 0')]).toEqual([1, ['bit']]);
  await second.close();
  await (await reload()).remove('/member/decisions-00000000.qcd');
  await expect(open()).rejects.toMatchObject({ code: 'ERR_STORAGE_CORRUPT' });
});

test('a reload finds the keys of dropped messages, also after a merge, and notices a lost file', async () => {
  const options = { dir: '/member', digest: CLUSTER, onError: expect.unreachable };
  const open = async () => DroppedKeys.open({ ...options, disk: await reload() });
  const used = Array.from({ length: 300 }, (_, at) => [
    `key ${at}`,
    { seq: at + 1, digest: randomBytes(32) },
  ]);
  for (const from of [0, 100, 200]) {
    const keys = await open();
    await keys.add(used.slice(from, from + 100));
    await keys.idle();
    await keys.close();
  }
  const keys = await open();
  expect(used.map(([key]) => keys.find(key)?.seq)).toEqual(used.map(([, { seq }]) => seq));
  expect(keys.find('key 300')).toBeUndefined();
  await keys.close();
  const disk = await reload();
  expect((await disk.list('/member')).sort()).toEqual(['keys', 'keys-5.qck']);
  await disk.remove('/member/keys-5.qck');
  await expect(open()).rejects.toMatchObject({ code: 'ERR_STORAGE_CORRUPT' });
});
