import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Disk } from '../../../src/host/storage/disk.ts';
import { DISK, LOG_DISK } from '../../../src/host/storage/disk.ts';
import type { Store, StoreRecord } from '../../../src/node/log/store.ts';
import { openStore, payloadOf, sha256, someHistory, temporaryDirectory, told } from '../../kit/store.ts';
import { DumbStore } from './dumb-store.ts';
import { RecordingDisk } from './images.ts';
import { ReadsFiles } from './reads.ts';

/** A disk whose next write or sync fails. The one after it succeeds, as kernels make it do. */
class FailingDisk extends ReadsFiles implements Disk {
  failing: 'write' | 'sync' | undefined;
  writes = 0;
  readonly open = DISK.open;
  readonly close = DISK.close;
  readonly rename = DISK.rename;
  readonly remove = DISK.remove;
  readonly syncDirectory = DISK.syncDirectory;

  async write(fd: number, parts: readonly Uint8Array[], position: number): Promise<void> {
    this.#fail('write', 'ENOSPC');
    this.writes += 1;
    await DISK.write(fd, parts, position);
  }

  async sync(fd: number): Promise<void> {
    this.#fail('sync', 'EIO');
    await DISK.sync(fd);
  }

  #fail(what: 'write' | 'sync', code: string): void {
    if (this.failing !== what) return;
    this.failing = undefined;
    throw Object.assign(new Error(`${code}: as the test wants it`), { code });
  }
}

function cursor(number: number): StoreRecord {
  return { kind: 'cursor', consumer: 'c', number };
}

test.each(['write', 'sync'] as const)(
  'after a failed %s the store neither retries nor writes',
  async (what) => {
    const dir = temporaryDirectory();
    const disk = new FailingDisk();
    const store = await openStore(dir, { disk });
    const payload = payloadOf('kept before', 1_000);
    store.append({ kind: 'keep', digest: sha256(payload), payload });
    await store.sync();
    const { position } = store;

    const later = payloadOf('never durable', 1_000);
    store.append({ kind: 'keep', digest: sha256(later), payload: later });
    disk.failing = what;
    const waiting = [store.sync(), store.sync()];
    const next = (async () => {
      await Promise.allSettled(waiting);
      await store.sync();
    })();
    for (const result of await Promise.allSettled([...waiting, next])) {
      expect(result).toMatchObject({
        status: 'rejected',
        reason: { code: 'ERR_STORAGE_FAILED', definite: false },
      });
    }
    expect(store.failed).toMatchObject({ code: 'ERR_STORAGE_FAILED', message: expect.stringContaining(dir) });

    disk.failing = undefined;
    const { writes } = disk;
    store.append(cursor(1));
    await expect(store.sync()).rejects.toBe(store.failed);
    expect(store.position).toBe(position);
    expect(await store.payload(sha256(payload))).toEqual(payload);
    expect(await store.payload(sha256(later))).toEqual(later);
    await store.close();
    expect(disk.writes).toBe(writes);

    const again = await openStore(dir);
    expect(again.position).toBeGreaterThanOrEqual(position);
    expect(await again.payload(sha256(payload))).toEqual(payload);
  },
);

test('a failure also fails callers that waited for the next commit', async () => {
  const disk = new FailingDisk();
  const store = await openStore(temporaryDirectory(), { disk });
  disk.failing = 'sync';
  store.append(cursor(1));
  const first = store.sync();
  await Promise.resolve();
  await Promise.resolve();
  store.append(cursor(2));
  const second = store.sync();
  await expect(first).rejects.toMatchObject({ code: 'ERR_STORAGE_FAILED' });
  await expect(second).rejects.toBe(store.failed);
});

test('a start on a disk that cannot sync is refused', async () => {
  const disk = new FailingDisk();
  disk.failing = 'sync';
  await expect(openStore(temporaryDirectory(), { disk })).rejects.toMatchObject({ code: 'ERR_DATA_DIR' });
});

test('many callers share one write and one sync, while the next commit collects records', async () => {
  const disk = new RecordingDisk();
  const store = await openStore(temporaryDirectory(), { disk });
  const before = disk.events.length;
  const waiting: Promise<void>[] = [];
  for (let number = 1; number <= 50; number += 1) {
    store.append(cursor(number));
    waiting.push(store.sync());
  }
  const first = Promise.all(waiting);
  await Promise.resolve();
  await Promise.resolve();
  for (let number = 51; number <= 100; number += 1) {
    store.append(cursor(number));
    waiting.push(store.sync());
  }
  await first;
  expect(store.position).toBeGreaterThanOrEqual(50);
  await Promise.all(waiting);
  expect(store.position).toBe(100);
  expect(disk.events.slice(before).map((event) => event.do)).toEqual(['write', 'sync', 'write', 'sync']);
});

test('a sync without new records writes nothing, but waits for a running one', async () => {
  const disk = new RecordingDisk();
  const store = await openStore(temporaryDirectory(), { disk });
  const before = disk.events.length;
  await store.sync();
  expect(disk.events.length).toBe(before);
  store.append(cursor(1));
  void store.sync();
  await store.sync();
  expect(store.position).toBe(1);
});

test('payloads can be read before, while and after they are written', async () => {
  const store = await openStore(temporaryDirectory());
  const payloads = Array.from({ length: 40 }, (_, index) => payloadOf(`payload ${index}`, index * 9_000));
  const reads: Promise<boolean>[] = [];
  const holds = async (from: Store, payload: Uint8Array) =>
    Buffer.from((await from.payload(sha256(payload))) ?? []).equals(payload);
  for (const [index, payload] of payloads.entries()) {
    store.append({ kind: 'keep', digest: sha256(payload), payload });
    const synced = store.sync();
    for (const earlier of payloads.slice(0, index + 1)) reads.push(holds(store, earlier));
    if (index % 3 === 0) await synced;
  }
  expect((await Promise.all(reads)).every(Boolean)).toBe(true);
});

test('a start on a full disk reports it, and leaves everything unchanged', async () => {
  const dir = temporaryDirectory();
  const disk = new FailingDisk();
  const store = await openStore(dir, { disk });
  const records = someHistory().flat();
  for (const record of records) store.append(record);
  await store.close();
  const logFiles = () => readdirSync(dir).filter((name) => name.startsWith('log-'));
  const path = join(dir, logFiles()[0] ?? '');
  const before = readFileSync(path);
  for (const failing of ['write', 'sync'] as const) {
    disk.failing = failing;
    await expect(openStore(dir, { disk })).rejects.toMatchObject({
      code: 'ERR_DATA_DIR',
      message: expect.stringMatching(failing === 'write' ? /ENOSPC/ : /EIO/),
      hint: expect.stringContaining('room for one more file'),
    });
    expect(logFiles()).toHaveLength(1);
    expect(readFileSync(path).equals(before)).toBe(true);
  }
  expect(await told(await openStore(dir, { disk }))).toEqual(new DumbStore(records).told());
});

test('closing makes durable what was appended', async () => {
  const dir = temporaryDirectory();
  const store = await openStore(dir);
  const records = someHistory().flat();
  for (const record of records) store.append(record);
  await store.close();
  expect(await told(await openStore(dir))).toEqual(new DumbStore(records).told());
});

test('what is written and synced in one call or in two goes to the same file', async () => {
  const disk = LOG_DISK;
  const path = join(temporaryDirectory(), 'file');
  const parts = [100, 700_000, 7, 600_000].map((bytes, index) => Buffer.alloc(bytes, index + 1));
  const write = disk.writeDurably ?? disk.write;
  for (const how of ['new', 'existing'] as const) {
    const fd = await disk.open(path, how);
    let at = 0;
    for (const part of parts) {
      await write(fd, [part.subarray(0, 5), part.subarray(5)], at);
      at += part.length;
    }
    await disk.close(fd);
    expect(readFileSync(path).equals(Buffer.concat(parts))).toBe(true);
    parts.reverse();
  }
});

test.skipIf(process.platform !== 'linux').each([100, 700_000])(
  'writing and syncing %i bytes to a full disk fails',
  async (bytes) => {
    const fd = await LOG_DISK.open('/dev/full', 'existing');
    await expect(LOG_DISK.writeDurably?.(fd, [Buffer.alloc(bytes)], 0)).rejects.toThrow(/ENOSPC/);
    await LOG_DISK.close(fd);
  },
);

test('zeros are written ahead in short pieces, which keeps later syncs cheap', async () => {
  const dir = temporaryDirectory();
  const lengths: number[] = [];
  const write: Disk['write'] = (fd, parts, position) => {
    lengths.push(Buffer.concat(parts).length);
    return DISK.write(fd, parts, position);
  };
  const store = await openStore(dir, { disk: { ...DISK, write }, segmentBytes: 2 ** 22 });
  const before = store.bytesOnDisk;
  lengths.length = 0;
  for (let count = 0; count < 20; count += 1) {
    const payload = payloadOf(`payload ${count}`, 20_000);
    store.append({ kind: 'keep', digest: sha256(payload), payload });
    await store.sync();
  }
  const name = readdirSync(dir).find((one) => one.endsWith('.qcl')) ?? '';
  expect(readFileSync(join(dir, name)).length).toBe(store.bytesOnDisk);
  expect(store.bytesOnDisk).toBeGreaterThan(2 * before);
  expect(Math.max(...lengths)).toBe(65_536);
  await store.close();
});

test('a partial write is completed', async () => {
  const path = join(temporaryDirectory(), 'file');
  // More buffers than one call takes; some of them empty.
  const parts = Array.from({ length: 3_000 }, (_, index) => Buffer.from(index % 5 === 0 ? '' : `${index},`));
  const fd = await DISK.open(path, 'new');
  await DISK.write(fd, parts, 7);
  await DISK.close(fd);
  expect(readFileSync(path).equals(Buffer.concat([Buffer.alloc(7), ...parts]))).toBe(true);
});
