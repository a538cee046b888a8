// A shuffle is the heaviest ordinary play. It must buy no time for a member that pretends to lag.
import { expect, onTestFinished, test, vi } from 'vitest';
import { NarrowLine } from '../../src/group/ask/narrow-line.ts';
import { played, table } from './kit.ts';

test('four members shuffle 108 cards, and none exceeds its allowance, in whatever sequence they send', async () => {
  const add = vi.spyOn(NarrowLine.prototype, 'add');
  onTestFinished(() => add.mockRestore());
  await played((secrets) => secrets.shuffle(Array(108).keys()), table(4));
  const heaviest = Math.max(...add.mock.calls.flatMap(([{ bytes }]) => bytes));
  expect(heaviest).toBeGreaterThan(20_000);
  expect(heaviest).toBeLessThan(32_768);
});
