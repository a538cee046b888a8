import { expect, test } from 'vitest';
import { runServices, SERVICE_LIARS } from '../../src/campaigns/groups/services-run.ts';
import { variants } from '../kit/runs.ts';

test.each(variants(Object.keys(SERVICE_LIARS).sort()))(
  'services process each report once beside a liar: %s',
  async (liar) => {
    const { violations, reports } = await runServices({ seed: 1, n: 4, liar, ordered: true });
    expect(violations).toEqual([]);
    expect(reports).toBeGreaterThan(400);
  },
);

const UNORDERED = { seed: 2, n: 4, liar: 'flooding', ordered: false };

test('so do services without an order', async () => {
  expect((await runServices(UNORDERED)).violations).toEqual([]);
});

test('the run notices a log that keeps too much', async () => {
  const spoil = (plan) => ({ ...plan, retentionBytes: 2 ** 23 });
  expect((await runServices({ ...UNORDERED, spoil })).violations).toContainEqual(
    expect.stringMatching(/grow/),
  );
});
