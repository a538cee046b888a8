import fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeUtf8, encodeUtf8, loneSurrogateIn, utf8Bytes } from '../../src/base/utf8.ts';
import { runs } from '../kit/runs.ts';

test.each([
  ['nothing', ''],
  ['one, two, three and four bytes a character', 'aé€😀'],
  ['the edges of each length', '\u007f\u0080\u07ff\u0800\uffff\u{10000}\u{10ffff}'],
  ['a byte order mark', '\ufefftext'],
])('%s is encoded and decoded unchanged', (_, text) => {
  expect(loneSurrogateIn(text)).toBe(-1);
  expect(decodeUtf8(encodeUtf8(text))).toBe(text);
});

test.each([
  ['a high surrogate at the end', 'a\ud83d', 1],
  ['a high surrogate before another character', '\ud83dx', 0],
  ['a low surrogate after a pair', '😀\ude00x', 2],
  ['a pair the wrong way round', '\ude00\ud83d', 0],
])('%s is found, and replaced', (_, text, index) => {
  expect(loneSurrogateIn(text)).toBe(index);
  expect(decodeUtf8(encodeUtf8(text))[index]).toBe('\ufffd');
});

test('the length of any code units is that of their encoding', () => {
  const units = fc.array(fc.constantFrom(0x61, 0x7f, 0x80, 0x800, 0xd800, 0xdc00, 0xffff), { maxLength: 12 });
  fc.assert(
    fc.property(units, (codes) => {
      const text = String.fromCharCode(...codes);
      expect(utf8Bytes(text)).toBe(Buffer.byteLength(text));
    }),
    { numRuns: runs(2_000) },
  );
});
