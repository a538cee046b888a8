import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { DiskFolder } from '../../../src/clusters/host/storage/disk-folder.ts';
import { DISK } from '../../../src/host/storage/disk.ts';
import { CRASH_WAYS, VirtualDisk } from '../../../src/lab/virtual/disk.ts';
import { withChecksum } from '../../../src/node/record/checksum.ts';
import { MemoryFolder } from '../../../src/node/record/folder.ts';
import { leafHash, verifyConsistency, verifyInclusion } from '../../../src/proof/tree.ts';
import { temporaryFolder } from '../../kit/folder.ts';
import { entryAt, grow, hex, openLog, plainRoot, sha256 } from '../../kit/record.ts';

const entriesIn = (from: number, until: number, salt = '') =>
  Array.from({ length: until - from }, (_, i) => entryAt(from + i, salt));

async function proves(log, leaf: number, salt = ''): Promise<boolean> {
  const tree = { size: log.size, root: log.root() };
  expect(hex(await log.entry(leaf))).toBe(hex(entryAt(leaf, salt)));
  return verifyInclusion(
    sha256,
    tree,
    leaf,
    leafHash(sha256, entryAt(leaf, salt)),
    await log.inclusion(leaf, log.size),
  );
}

async function stored(size: number, folder = new MemoryFolder('test')) {
  const { log } = await openLog(folder);
  await grow(log, size).flush();
  return { log, folder };
}

const spoil = (folder, name: string, position: number, length = 1) =>
  folder.write(name, [{ position, bytes: folder.read(name, position, length).map((byte) => ~byte) }]);

test('roots and proofs are those of RFC 6962 around the ends of tiles, also from a real disk', async () => {
  const dir = temporaryFolder();
  const { log: first } = await openLog(new DiskFolder(dir, 'a/b', DISK));
  await grow(first, 1_100).flush(Uint8Array.of(7));
  grow(first, 1_200);
  const { log, damage } = await openLog(new DiskFolder(dir, 'a/b', DISK));
  expect([log.size, [...log.note]]).toEqual([1_100, [7]]);
  const tree = { size: log.size, root: log.root() };
  for (const size of [1, 2, 255, 256, 257, 512, 1_024, 1_025, 1_100]) {
    const old = { size, root: await log.rootAt(size) };
    expect(hex(old.root)).toBe(plainRoot(entriesIn(0, size)));
    expect(verifyConsistency(sha256, old, tree, await log.consistency(size, log.size))).toBe(true);
    expect(await proves(log, size - 1)).toBe(true);
  }
  expect(hex(await log.tile({ level: 1, index: 0, width: 1 }))).toBe(plainRoot(entriesIn(0, 256)));
  expect(await log.tile({ level: 1, index: 0, width: 5 })).toBeUndefined();
  await expect(log.entry(1_100)).rejects.toMatchObject({ code: 'ERR_NOT_FOUND' });
  expect(damage).toEqual([]);
});

test('a proof reads one block and one table a level, and pruning keeps later entries provable', async () => {
  const { folder } = await stored(66_000);
  const { log } = await openLog(folder);
  await log.flush();
  const read = folder.read.bind(folder);
  let bytes = 0;
  folder.read = (name, position, length) => {
    bytes += length;
    return read(name, position, length);
  };
  expect(await proves(log, 12_345)).toBe(true);
  expect(bytes).toBeLessThan(60_000);
  await log.prune(65_600);
  expect(folder.list()).not.toContain('tile-1-0.qct');
  await expect(log.entry(12_345)).rejects.toMatchObject({ code: 'ERR_RETENTION', retryable: false });
  expect(await proves((await openLog(folder)).log, 65_600)).toBe(true);
});

test.each([
  [0, 700],
  [100, 200],
  [300, 1_024],
  [512, 1_290],
])(
  'a log with a gap from %i to %i proves what follows, and all once it is filled backwards',
  async (from, until) => {
    const { log: whole } = await stored(1_300);
    const { log: first, folder } = await stored(from);
    first.beginAt(await whole.edgeAt(until));
    await grow(first, 1_300).flush();
    const { log, damage } = await openLog(folder);
    expect([hex(log.root()), log.missing]).toEqual([hex(whole.root()), [{ from, until }]]);
    expect(await proves(log, until)).toBe(true);
    await expect(log.entry(until - 1)).rejects.toMatchObject({ code: 'ERR_RETENTION', retryable: true });
    for (let end = until; end > from; end -= 170) {
      const start = Math.max(from, end - 170);
      expect(hex(await log.rootAt(end))).toBe(hex(await whole.rootAt(end)));
      await log.fill(start, entriesIn(start, end), await whole.edgeAt(start));
      expect(await proves(log, start)).toBe(true);
    }
    await log.flush();
    const { log: again } = await openLog(folder);
    for (const leaf of [0, from, until - 1, until, 1_299]) expect(await proves(again, leaf)).toBe(true);
    expect([again.missing, damage]).toEqual([[], []]);
  },
);

test('after a truncation other entries take the place of the old ones', async () => {
  const { log, folder } = await stored(1_100);
  await log.truncate(300);
  expect((await openLog(folder)).log.size).toBe(300);
  await grow(log, 1_050, 'other ').flush();
  const { log: again } = await openLog(folder);
  expect(hex(await again.rootAt(1_030))).toBe(
    plainRoot([...entriesIn(0, 300), ...entriesIn(300, 1_030, 'other ')]),
  );
  expect(await proves(again, 600, 'other ')).toBe(true);
});

test('a proof after a truncation has no hash of an earlier tree of the same size', async () => {
  const { log } = await stored(1_100);
  expect(await proves(log, 600)).toBe(true);
  await log.truncate(300);
  expect(await proves(grow(log, 1_100, 'other '), 600, 'other ')).toBe(true);
});

test('a damaged table or head is derived again', async () => {
  const { log: whole, folder } = await stored(1_100);
  spoil(folder, 'tile-1-0.qct', 0, 24_504);
  spoil(folder, 'head-a.qct', 30);
  const { log, damage } = await openLog(folder);
  for (const leaf of [0, 700, 1_099]) expect(await proves(log, leaf)).toBe(true);
  expect([damage, log.missing]).toEqual([[[]], []]);

  await log.flush();
  for (const name of ['head-a.qct', 'head-b.qct']) spoil(folder, name, 30);
  const rebuilt = await openLog(folder);
  expect([rebuilt.log.size, rebuilt.damage]).toEqual([1_024, [[]]]);
  expect(hex(grow(rebuilt.log, 1_100).root())).toBe(hex(whole.root()));
});

test('damaged entries are missing until the right ones are filled in, and other proofs go on', async () => {
  const { folder } = await stored(1_100);
  spoil(folder, 'tile-1-0.qct', 24_504 + 4_000);
  const { log, damage } = await openLog(folder);
  await expect(log.entry(300)).rejects.toMatchObject({ code: 'ERR_RETENTION' });
  expect([damage, log.missing]).toEqual([[[{ from: 256, until: 512 }]], [{ from: 256, until: 512 }]]);
  expect(await proves(log, 5)).toBe(true);
  await expect(log.fill(256, entriesIn(256, 512, 'false '))).rejects.toMatchObject({
    code: 'ERR_STORAGE_CORRUPT',
  });
  await log.fill(256, entriesIn(256, 512));
  await log.flush();
  expect(await proves((await openLog(folder)).log, 300)).toBe(true);
});

test('a head of a later version is refused', async () => {
  const { folder } = await stored(3);
  const head = folder.read('head-a.qct', 0, 65_536).slice(0, -8);
  head[7] = 2;
  folder.write('head-a.qct', [{ position: 0, bytes: withChecksum(sha256, 'head', head) }]);
  await expect(openLog(folder)).rejects.toMatchObject({ code: 'ERR_DATA_DIR' });
});

test.each([...CRASH_WAYS, 'ENOSPC'])(
  'whichever call of a flush meets "%s", nothing that was flushed is lost',
  async (way) => {
    let interrupted = 0;
    for (let isDone = false; !isDone; interrupted += 1) {
      const disk = new VirtualDisk(new Prng(interrupted));
      let calls = disk.open();
      const run = async (work, steps = Number.POSITIVE_INFINITY) => {
        let isSettled = false;
        work.finally(() => (isSettled = true)).catch(() => undefined);
        for (let left = steps; (await nextTurn(true)) && !isSettled && left > 0; left -= 1) calls.step();
        return isSettled;
      };
      const open = () => openLog(new DiskFolder('/data', 'record', calls));
      const { log } = await open();
      await run(grow(log, 300).flush());
      const flushed = grow(log, 800).flush();
      isDone = await run(flushed, interrupted);
      if (way === 'ENOSPC' && !isDone) {
        calls.fail(way);
        await expect(flushed).rejects.toMatchObject({ code: 'ERR_STORAGE_FAILED' });
        await run(log.flush());
      }
      calls.end(way);
      disk.losePower();
      calls = disk.open();
      const after = await open();
      await run(after.log.flush());
      expect(isDone || way === 'ENOSPC' ? [800] : [300, 800]).toContain(after.log.size);
      grow(after.log, 800);
      for (const leaf of [0, 299, 600]) expect(await proves(after.log, leaf)).toBe(true);
      expect(after.damage).toEqual([]);
    }
    expect(interrupted).toBeGreaterThan(8);
  },
);
