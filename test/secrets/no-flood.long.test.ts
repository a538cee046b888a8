// A shuffle is the heaviest ordinary play. It must buy no time for a member that pretends to lag.
import { expect, onTestFinished, test, vi } from 'vitest';
import { HeavyPlay } from '../../src/group/ask/heavy-play.ts';
import { NarrowLine } from '../../src/group/ask/narrow-line.ts';
import { ask } from '../../src/group.ts';
import { played, table } from './kit.ts';

test('four members shuffle 108 cards, and no line is ever flooded', async () => {
  const { add } = NarrowLine.prototype;
  let [heaviest, wasFlooded] = [0, false];
  const spy = vi.spyOn(NarrowLine.prototype, 'add').mockImplementation(function (period, passedMs) {
    add.call(this, period, passedMs);
    heaviest = Math.max(heaviest, ...period.loads.map(({ bytes }) => bytes));
    wasFlooded ||= this.isFlooded;
  });
  onTestFinished(() => spy.mockRestore());
  await played((secrets) => secrets.shuffle(Array(108).keys()), table(4));
  expect(heaviest).toBeGreaterThan(20_000);
  expect(wasFlooded).toBe(false);
});

test('nor does play stay heavy after a shuffle', async () => {
  const { add } = HeavyPlay.prototype;
  let [isShuffled, updates, heavyUpdates] = [false, 0, 0];
  const spy = vi.spyOn(HeavyPlay.prototype, 'add').mockImplementation(function (added, passedMs) {
    add.call(this, added, passedMs);
    updates += Number(isShuffled);
    heavyUpdates += Number(isShuffled && this.isHeavy);
  });
  onTestFinished(() => spy.mockRestore());
  await played(async (secrets, _game, group) => {
    await secrets.shuffle(Array(108).keys());
    isShuffled = true;
    await ask(group, 'silence', { timeoutMs: 2_000 });
  }, table(4));
  expect([updates > 0, heavyUpdates]).toEqual([true, 0]);
});
