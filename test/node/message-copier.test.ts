import { expect, test } from 'vitest';
import { MessageCopier } from '../../src/node/calls/message-copier.ts';

test('copies of any length stay as they are when the caller reuses its buffer and more are made', () => {
  const copier = new MessageCopier();
  const buffer = Buffer.alloc(20_000);
  const lengths = Array.from({ length: 12 }, () => [0, 64, 65, 1_000, 2_048, 2_049, 20_000]).flat();
  const copies = lengths.map((length, i) => copier.copy(buffer.fill(i).subarray(0, length)));
  buffer.fill(255);
  expect(copies.map(({ length }) => length)).toEqual(lengths);
  expect(copies.findIndex((copy, i) => copy.some((byte) => byte !== i))).toBe(-1);
});

test('sixteen messages of 1 KiB share a buffer', () => {
  const copier = new MessageCopier();
  const buffers = Array.from({ length: 160 }, () => copier.copy(new Uint8Array(1_024)).buffer);
  expect(new Set(buffers).size).toBe(10);
});
