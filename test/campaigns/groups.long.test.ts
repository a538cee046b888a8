// A sample of `npm run lab -- groups`.
import { expect, test } from 'vitest';
import { runGroup } from '../../src/campaigns/groups/run.ts';
import { COMMON_STRATEGIES, SHARDED_STRATEGIES } from '../../src/lab/simulator/strategies/all.ts';
import { seeds, variants } from '../kit/runs.ts';

const LIARS = ['equivocate-half', 'twins', 'mixed', undefined, ...COMMON_STRATEGIES];

test('with a hostile relay, crashes and a liar, four members keep every promise', async () => {
  const reached = { restarts: 0, relinks: 0, accusations: 0 };
  for (const seed of seeds(LIARS.length)) {
    const strategy = LIARS[(seed - 1) % LIARS.length];
    const run = await runGroup({ seed, n: 4, f: 1, strategy });
    expect(run.violations, `seed ${seed}, ${strategy}`).toEqual([]);
    for (const count of Object.keys(reached)) reached[count] += run[count];
  }
  for (const count of Object.values(reached)) expect(count).toBeGreaterThan(0);
});

test.each(
  variants([
    [7, 2],
    [5, 1],
    [6, 1],
    [8, 2],
    [9, 2],
    [10, 3],
  ]),
)('so do %i members with %i liars', async (n, f) => {
  expect((await runGroup({ seed: n, n, f, strategy: 'mixed', shards: false })).violations).toEqual([]);
});

// These liars' own payloads are so short that members refuse their shards. `test/group/shards.long.test.ts` has long ones.
test.each(variants(SHARDED_STRATEGIES))(
  'so do seven members with shards on narrow lines, against %s',
  async (strategy) => {
    const run = await runGroup({ seed: 1, n: 7, f: 2, strategy, isNarrow: true });
    expect(run.violations).toEqual([]);
  },
);
