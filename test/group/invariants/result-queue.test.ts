import { setImmediate as nextTask } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { ResultQueue } from '../../../src/group/ask/result-queue.ts';

test('a result waits for a round that has closed earlier and lacks its keys', async () => {
  const queue = new ResultQueue((task) => void setImmediate(task));
  const unsealedLater = nextTask().then(() => nextTask({ index: 1 }));
  const calls = [queue.inTurn(unsealedLater, () => 1), queue.inTurn(Promise.resolve({ index: 2 }), () => 2)];
  const sequence = [];
  await Promise.all(calls.map(async (call) => sequence.push((await call).index)));
  expect(sequence).toEqual([1, 2]);
});
