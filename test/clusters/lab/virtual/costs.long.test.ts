import { expect, test } from 'vitest';
import { commandCosts, commandDelays } from '../../../../bench/counts/costs.mjs';

/** What `npm run bench -- costs` prints, and a tenth more: another moment of a seal shifts the means a little. */
const CEILINGS = [
  {
    n: 4,
    one: { instances: 6.2, syncs: 25.2, signatures: 15.4, bytes: 18_700, medianDelays: 4.3 },
    thousand: { instances: 13.6, syncs: 39, signatures: 32, bytes: 140_000 },
    inARow: { instances: 5.5, syncs: 15.8, signatures: 5.7, bytes: 8_800, medianDelays: 4.3 },
  },
  {
    n: 7,
    one: { instances: 9.9, syncs: 41, signatures: 26.4, bytes: 82_400 },
    thousand: { instances: 23.1, syncs: 69, signatures: 54, bytes: 371_000 },
    inARow: { instances: 8.7, syncs: 37.3, signatures: 9.1, bytes: 44_500 },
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
