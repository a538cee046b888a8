import { expect, test } from 'vitest';
import { SealPacer } from '../../src/replica/seal-pacer.ts';

test.each([
  [100, 1_000],
  [2_000_000, 3_000],
  [30_000_000, 8_000],
])('a member asks for a seal of %d bytes of work after %d ms', (workBytes, dueMs) => {
  const pacer = new SealPacer();
  const isDue = (nowMs) => pacer.isDue({ workBytes, costBytes: 0, hasAsked: false }, nowMs);
  expect([0, dueMs - 1, dueMs].map(isDue)).toEqual([false, false, true]);
});
