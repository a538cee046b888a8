import { expect, test } from 'vitest';
import { exceededBounds } from '../../src/campaigns/groups/timed-run.ts';

const AT_BOUNDS = {
  drawn: { longBytes: 2 ** 19 },
  move: { usualMs: 100, medianMs: 300, slowestMs: 2_000 },
  draw: { usualMs: 200, medianMs: 600, slowestMs: 900 },
  afterLongMs: 12_500,
};
const { move, draw } = AT_BOUNDS;

test('times at their bounds pass', () => {
  expect(exceededBounds(AT_BOUNDS)).toEqual([]);
});

test.each([
  ['the median move takes 301 ms, more than 300', { move: { ...move, medianMs: 301 } }],
  ['the slowest move takes 2001 ms, more than 2000', { move: { ...move, slowestMs: 2_001 } }],
  ['the median draw takes 601 ms, more than 600', { draw: { ...draw, medianMs: 601 } }],
  ['a move after 524288 bytes takes 12501 ms, more than 12500', { afterLongMs: 12_501 }],
  ['a move after 524288 bytes takes 12500 ms, more than 10900', { move: { ...move, slowestMs: 400 } }],
])('a run fails if %s', (violation, times) => {
  expect(exceededBounds({ ...AT_BOUNDS, ...times })).toEqual([violation]);
});
