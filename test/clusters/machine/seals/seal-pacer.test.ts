import { expect, test } from 'vitest';
import { SealPacer } from '../../../../src/clusters/machine/seals/seal-pacer.ts';

/** Returns when a member first asks for a seal, if it has `workAt(nowMs)` bytes of work. */
function firstAskMs(workAt, more = {}) {
  const pacer = new SealPacer();
  let nowMs = 0;
  while (!pacer.isDue({ workBytes: workAt(nowMs), costBytes: 0, hasAsked: false, ...more }, nowMs))
    nowMs += 100;
  return nowMs;
}

test.each([
  [1, 5_000],
  [90, 10_000],
  [1_000, 20_000],
])('while %d bytes of work come each millisecond, a member asks after %d ms', (bytes, dueMs) => {
  expect(firstAskMs((nowMs) => 1 + bytes * nowMs)).toBe(dueMs);
});

test.each([{ isPlain: true }, { hasFeed: true }])(
  'with %o a trickle of work is sealed every second',
  (more) => {
    expect(firstAskMs((nowMs) => 1 + nowMs, more)).toBe(1_100);
  },
);

test('a plain object waits at most eight seconds', () => {
  expect(firstAskMs((nowMs) => 1 + 1_000 * nowMs, { isPlain: true })).toBe(8_000);
});

test('a member asks a second after the last command, however much work there is', () => {
  expect(firstAskMs((nowMs) => 1 + 1_000 * Math.min(nowMs, 5_000))).toBe(6_000);
});
