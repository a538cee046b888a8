import { expect, test } from 'vitest';
import { visible } from '../../src/base/index.ts';

const HOSTILE = [
  ['a\nb\tc\rd', 'a\\nb\\tc\\u000dd'],
  ['\u001b]0;title\u0007', '\\u001b]0;title\\u0007'],
  ['\u009b2J\u007f', '\\u009b2J\\u007f'],
  ['pay \u202e0001\u202c EUR', 'pay \\u202e0001\\u202c EUR'],
  ['\u2066\u200f\u061c\u200b\ufeff\u2028', '\\u2066\\u200f\\u061c\\u200b\\ufeff\\u2028'],
  ['a\u{e0041}', 'a\\udb40\\udc41'],
  ['half \ud83d', 'half \\ud83d'],
  [`e${'\u0301'.repeat(10)}`, `e${'\u0301'.repeat(8)}\\u0301\\u0301`],
  [`e${'\u0301\u200d'.repeat(5)}`, `e${'\u0301\u200d'.repeat(4)}\\u0301\\u200d`],
];

test.each(HOSTILE)('what a terminal would obey or hide becomes an escape: %#', (text, shown) => {
  expect(visible(text)).toBe(shown);
  expect(visible(shown)).toBe(shown);
});

test.each(HOSTILE)('a line of JSON keeps its value: %#', (text) => {
  const value = { [text]: `\\${text}` };
  expect(JSON.parse(visible(JSON.stringify(value)))).toEqual(value);
});

test.each([
  'C:\\new "x"',
  'Grüße, Vie\u0323\u0302t, 你好, שלום',
  'می\u200cخواهم',
  'क्\u200dष',
  '👨\u200d👩\u200d👧 ❤\ufe0f',
  '🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}',
])('what people write stays as it is: %s', (text) => {
  expect(visible(text)).toBe(text);
});
