import { beforeEach, expect, test, vi } from 'vitest';
import { findSeed } from './search.mjs';

beforeEach(() => {
  vi.stubEnv('SEED_OFFSET', undefined);
});

test.each([
  ['a hint that still shows it is taken', [2, 7], 7, [7]],
  ['a stale hint is followed by a search', [2], 2, [7, 1, 2]],
  ['the search ends with its budget', [4], undefined, [7, 1, 2, 3]],
])('%s', async (_, showing, found, expected) => {
  const tried: number[] = [];
  const shows = (seed: number): boolean => {
    tried.push(seed);
    return showing.includes(seed);
  };
  expect(await findSeed({ hint: 7, budget: 3 }, shows)).toBe(found);
  expect(tried).toEqual(expected);
});
