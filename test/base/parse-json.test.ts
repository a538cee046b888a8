import { expect, test } from 'vitest';
import { parseJson } from '../../src/base/parse-json.ts';

test.each([
  String.raw`{"\n":1}`,
  String.raw` { "a\"" : [ -0, 1e999, -1.5E-3, true, false, null, "", [], {} ] ,"\\":{"\/":"\\"} } `,
  String.raw`{"\t":1,"b":"[{,: }]\"","\t":2,"10":3,"9":4,"__proto__":{"a":1}}`,
  String.raw`[{"\ud800":"\u0000"},"${'\u2028\u00a0'}é😀"]`,
])('%s is read as the standard says', (text) => {
  expect(parseJson(text)).toStrictEqual(JSON.parse(text));
  expect(JSON.stringify(parseJson(text))).toBe(JSON.stringify(JSON.parse(text)));
});

test('a name does not depend on what was parsed before', () => {
  parseJson(String.raw`{"h":[],"\\":0}`);
  expect(Object.keys(parseJson(String.raw`{"h":1,"\"":2}`))).toEqual(['h', '"']);
});

test('deep nesting needs no stack, and invalid JSON is refused', () => {
  expect(parseJson(`${'['.repeat(30_000)}{"\\n":1}${']'.repeat(30_000)}`)).toHaveLength(1);
  expect(() => parseJson(String.raw`{"\n":1,}`)).toThrow(SyntaxError);
});

test('millions of escapes in one string need no stack', () => {
  const value = { '\n': '\n'.repeat(4_000_000) };
  expect(parseJson(JSON.stringify(value))).toEqual(value);
});
