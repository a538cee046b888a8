import fc from 'fast-check';
import { expect, test } from 'vitest';
import { utf8Of } from '../../../src/proof/trie/byte-string.ts';
import { runs } from '../../kit/runs.ts';

test('short and long texts get the UTF-8 of Node, unless they have a lone surrogate', () => {
  const edges = ['\x7f', '\x80', '\u07ff', '\u0800', '\uffff', '\u{10000}', '😀', '\u{10ffff}'];
  const expected = (text: string): string => Buffer.from(text).toString('latin1');
  for (const text of edges) expect(utf8Of(text)).toBe(expected(text));
  fc.assert(
    fc.property(fc.array(fc.constantFrom(...edges), { maxLength: 24, size: 'max' }), (characters) => {
      const text = characters.join('');
      expect(utf8Of(text)).toBe(expected(text));
      for (const lone of ['\ud800', '\udfff']) expect(() => utf8Of(text + lone)).toThrow(RangeError);
    }),
    { numRuns: runs(1_000) },
  );
});
