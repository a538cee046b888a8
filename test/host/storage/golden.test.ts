import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { crc32 } from '../../../src/host/platform/crc32.ts';
import { openStore, someHistory, temporaryDirectory, told } from '../../kit/store.ts';
import { DumbStore } from './dumb-store.ts';
import { dump, undump } from './golden/dump.ts';
import { crashImage } from './images.ts';

/** The same history in earlier versions of the format, which must always be read, and in the one that new logs have. */
const FIRST = new URL('golden/log-v1.hex', import.meta.url);
const FOURTH = new URL('golden/log-v4.hex', import.meta.url);
const FIFTH = new URL('golden/log-v5.hex', import.meta.url);
const NEWEST = new URL('golden/log-v6.hex', import.meta.url);

test('records are encoded to the recorded bytes', async () => {
  const { bytes } = await crashImage(temporaryDirectory(), someHistory(), 'closed');
  await expect(dump(bytes)).toMatchFileSnapshot(NEWEST.pathname);
});

test.each([FIRST, FOURTH, FIFTH, NEWEST])('recorded bytes are still decoded: %s', async (golden) => {
  const dir = temporaryDirectory();
  writeFileSync(join(dir, 'log-0000000000000001.qcl'), undump(readFileSync(golden, 'utf8')));
  expect(await told(await openStore(dir))).toEqual(new DumbStore(someHistory().flat()).told());
});

test('checksums equal those of zlib, short or long, wherever they begin', () => {
  const text = Buffer.from('xx123456789');
  expect(crc32(text, 2, 11)).toBe(0xcbf43926);
  expect(crc32(text, 2, 2)).toBe(0);
  const long = Buffer.from(Array.from({ length: 600 }, (_, index) => (index * 31) % 251));
  for (let length = 240; length < 280; length += 1) {
    // The table and the native code meet at 256 bytes; both must be the one function.
    const parts = [crc32(long, 3, 3 + length), bitwiseCrc32(long.subarray(3, 3 + length))];
    expect(parts[0]).toBe(parts[1]);
  }
});

function bitwiseCrc32(bytes: Uint8Array): number {
  let crc = 0xffff_ffff;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ ((crc & 1) === 1 ? 0xedb88320 : 0);
  }
  return ~crc >>> 0;
}
