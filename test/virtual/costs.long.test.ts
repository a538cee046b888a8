import { expect, test } from 'vitest';
import { commandCosts, commandDelays } from '../../bench/costs.mjs';

/** What `npm run bench:costs` prints, and a tenth more: another moment of a seal shifts the means a little. */
const CEILINGS = [
  {
    n: 4,
    one: { instances: 8.8, syncs: 34, signatures: 18.2, bytes: 23_300, medianDelays: 4.3 },
    thousand: { instances: 14.1, syncs: 42, signatures: 22, bytes: 137_000 },
    inARow: { instances: 7, syncs: 20.8, signatures: 7.3, bytes: 11_300, medianDelays: 4.3 },
  },
  {
    n: 7,
    one: { instances: 15.4, syncs: 66, signatures: 35.2, bytes: 117_000 },
    thousand: { instances: 23.1, syncs: 69, signatures: 38.5, bytes: 359_000 },
    inARow: { instances: 10, syncs: 42.2, signatures: 10.5, bytes: 51_000 },
  },
];

test.each(CEILINGS)(
  'one command and a thousand cost no more than they did (n=$n)',
  async ({ n, ...loads }) => {
    const costs = await commandCosts(n);
    for (const [load, ceilings] of Object.entries(loads))
      for (const [name, ceiling] of Object.entries(ceilings)) {
        expect(costs[load][name], `${name} of ${load}`).toBeLessThanOrEqual(ceiling);
        expect(costs[load][name], `${name} of ${load}: lower its ceiling`).toBeGreaterThan(ceiling / 2);
      }
  },
);

test('with seals in between, a command takes four message delays on average, and its receipt one more', async () => {
  const { inARow, afterAPause, withAReceipt, twoInARow } = await commandDelays(4);
  expect(inARow).toBeLessThanOrEqual(4);
  expect(afterAPause).toBeLessThanOrEqual(4.15);
  expect(withAReceipt).toBeLessThanOrEqual(5);
  expect(twoInARow).toBeLessThanOrEqual(4.3);
});
