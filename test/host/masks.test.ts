import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { mask, unmask } from '../../src/host/transport/masks.ts';

const KEY = Uint8Array.of(0x37, 0xfa, 0x21, 0x3d);
const patterned = (length) => Uint8Array.from({ length }, (_, at) => 7 * at + 1);

test('the masked "Hello" of RFC 6455, section 5.7', () => {
  const bytes = Uint8Array.of(0x7f, 0x9f, 0x4d, 0x51, 0x58);
  unmask(bytes, KEY);
  expect(Buffer.from(bytes).toString()).toBe('Hello');
});

test.each([0, 1, 2, 3, 4, 5])(
  'from the offset %i on, each length is masked as byte by byte, and nothing beside it',
  (offset) => {
    for (const length of [...Array(70).keys(), 16_384, 16_399]) {
      const source = patterned(length + 3).subarray(1);
      const output = new Uint8Array(offset + length + 20);
      const expected = output.slice();
      for (let at = 0; at < length; at += 1) expected[offset + at] = source[at] ^ KEY[at % 4];
      mask(source, KEY, output, offset, length);
      expect(Buffer.compare(output, expected), `${length} bytes`).toBe(0);
      expect(Buffer.compare(source, patterned(length + 3).subarray(1))).toBe(0);
    }
  },
);

test('ws may pass the source as the output', () => {
  const bytes = patterned(100);
  mask(bytes, KEY, bytes, 0, 100);
  expect(bytes).toEqual(patterned(100).map((byte, at) => byte ^ KEY[at % 4]));
});

test('the built ws has these masks', () => {
  expect(readFileSync(new URL('../../dist/bundled/ws.mjs', import.meta.url), 'utf8')).toMatch(
    /bufferUtil = .*masks/,
  );
});
