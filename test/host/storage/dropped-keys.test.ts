import { createHash, hash } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { DISK } from '../../../src/host/storage/disk.ts';
import { DroppedKeys } from '../../../src/host/storage/dropped-keys.ts';
import { temporaryFolder } from '../../kit/folder.ts';

const CORRUPT = expect.objectContaining({ code: 'ERR_STORAGE_CORRUPT' });
const DISKS = { 'read on demand': DISK, loaded: { ...DISK, openNow: undefined } };

async function open(dir, disk = DISK, digest = new Uint8Array(32).fill(7), onError = expect.unreachable) {
  const keys = await DroppedKeys.open({ dir, disk, digest, onError });
  onTestFinished(() => keys.close());
  return keys;
}

const entry = (seq, key = `key ${seq}`) => [key, { seq, digest: hash('sha256', `${seq}`, 'buffer') }];
const range = (from, count) => Array.from({ length: count }, (_, at) => entry(from + at));
const wrongOnes = (keys, entries) =>
  entries.filter(([key, { seq, digest }]) => {
    const found = keys.find(key);
    return found?.seq !== seq || found.digestPrefix !== digest.toString('hex', 0, 16);
  });

test('version 1 writes these files', async () => {
  const dir = temporaryFolder();
  await (await open(dir)).add([entry(258, 'greeting')]);
  const page = Buffer.alloc(1_024);
  const key = createHash('sha256').update(Buffer.alloc(32, 7)).update('greeting').digest('hex');
  expect(key.slice(0, 12)).toBe('17bb4717f425');
  page.write(`${key.slice(0, 32)}000000000102${hash('sha256', '258').slice(0, 32)}`, 'hex');
  page.set([1, 1], 1_018);
  page.writeUInt32BE(crc32(page.subarray(0, 1_020), 2 ** 24), 1_020);
  expect(readFileSync(join(dir, 'keys-1.qck'))).toEqual(page);
  const list = 'quorumcast keys 1\n{"lastSeq":258,"runs":[[1,1,1]]}\n';
  expect(readFileSync(join(dir, 'keys'), 'utf8')).toBe(
    `${list}${crc32(list).toString(16).padStart(8, '0')}\n`,
  );
});

test.each(Object.keys(DISKS))(
  'runs that are %s keep every key, in few files of 49 bytes a key',
  async (name) => {
    const dir = temporaryFolder();
    const keys = await open(dir, DISKS[name]);
    const all = range(1, 6_000);
    // After a restart the log offers some keys again.
    for (let at = 0; at < all.length; at += 500) await keys.add(all.slice(Math.max(0, at - 100), at + 500));
    expect(wrongOnes(keys, all)).toEqual([]);
    await keys.idle();
    await keys.close();
    const again = await open(dir, DISKS[name]);
    expect(wrongOnes(again, all)).toEqual([]);
    expect(range(6_001, 1_000).filter(([key]) => again.find(key))).toEqual([]);
    const sizes = readdirSync(dir).map((file) => statSync(join(dir, file)).size);
    expect(sizes.length).toBeLessThanOrEqual(5);
    expect(sizes.reduce((sum, size) => sum + size) / all.length).toBeLessThan(50);
  },
);

test('two keys whose hashes begin with the same 48 bits are told apart', async () => {
  const keys = await open(
    temporaryFolder(),
    DISK,
    Buffer.from('9e32dc09cc35edd367a7ba5b77c6afb6b1a926fc1ce43ac3f7ef6fe6aec75d4d', 'hex'),
  );
  await keys.add([entry(1, 'report 20886041')]);
  expect([keys.find('report 20886041')?.seq, keys.find('report 39072346')]).toEqual([1, undefined]);
});

test('no key is lost, whichever call of the disk is the last', async () => {
  for (let [last, isCut] = [0, true]; isCut; last += 1) {
    const dir = temporaryFolder();
    let calls = 0;
    const disk = { ...DISK };
    for (const name of ['open', 'write', 'sync', 'rename', 'syncDirectory', 'remove'])
      disk[name] = async (...given) => {
        if (calls++ >= last) throw new Error('the process has ended');
        return name.startsWith('sync') ? undefined : DISK[name](...given);
      };
    const keys = await open(dir, disk, undefined, () => undefined);
    const durable = [];
    for (const part of [range(1, 30), range(31, 30)])
      await keys.add(part).then(
        () => durable.push(...part),
        () => undefined,
      );
    await keys.idle();
    await keys.close();
    isCut = calls > last;
    const again = await open(dir, { ...DISK, sync: async () => {}, syncDirectory: async () => {} });
    expect(wrongOnes(again, durable)).toEqual([]);
    await again.add(range(1, 70));
    expect(wrongOnes(again, range(1, 70))).toEqual([]);
    await again.close();
  }
});

test('damage never makes a key look new', async () => {
  const dir = temporaryFolder();
  const keys = await open(dir);
  await keys.add(range(1, 10));
  const run = join(dir, 'keys-1.qck');
  for (const damaged of [readFileSync(run).fill(0, 0, 16), Buffer.alloc(0)]) {
    writeFileSync(run, damaged);
    expect(() => keys.find('key 1')).toThrow(CORRUPT);
  }
  const list = readFileSync(join(dir, 'keys'));
  rmSync(join(dir, 'keys'));
  await expect(open(dir)).rejects.toEqual(CORRUPT);
  writeFileSync(join(dir, 'keys'), list);
  rmSync(run);
  await expect(open(dir)).rejects.toEqual(CORRUPT);
});
