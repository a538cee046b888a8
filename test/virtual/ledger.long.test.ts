import { expect, test } from 'vitest';
import { runLedger } from '../../src/virtual/index.ts';

test.each([
  [4, 12],
  [5, 2],
  [6, 2],
  [7, 2],
  [10, 1],
])('n = %i: all correct members end with one ledger, and each payment is in it once', async (n, runs) => {
  const seen = new Set();
  for (let seed = 1; seed <= runs; seed += 1) {
    const result = await runLedger({ seed, n });
    expect(result.violations, `seed ${seed}`).toEqual([]);
    for (const event of Object.keys(result.seen)) seen.add(event);
  }
  expect([...seen]).toEqual(expect.arrayContaining(['epoch.begun', 'state fetched']));
  if (runs > 10)
    expect([...seen]).toEqual(expect.arrayContaining(['lie', 'torn', 'node.failed', 'storage.dropped']));
});

test('another seed gives other bytes', async () => {
  const [one, other] = [await runLedger({ seed: 1 }), await runLedger({ seed: 2 })];
  expect(one.fingerprint).not.toBe(other.fingerprint);
});
