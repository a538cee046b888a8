// A sample of `npm run lab -- periods`.
import { expect, onTestFinished, test } from 'vitest';
import { runPeriods } from '../../src/campaigns/periods/run.ts';
import { seeds } from '../kit/runs.ts';
import { loadPatched } from './patched.ts';
import { PERIOD_MUTANTS } from './period-mutants.ts';

/** How many seeds may be needed to expose a bug. */
const SEEDS = 10;

test.each(seeds(8))('the order recovers from hostile periods of up to ten seconds: seed %i', async (seed) => {
  const { plan, recoveries, violations } = await runPeriods({ seed, lengthMsMax: 10_000 });
  expect(violations, JSON.stringify(plan)).toEqual([]);
  expect(recoveries).toHaveLength(3);
});

test.each(PERIOD_MUTANTS)(
  'the campaign finds out that $name',
  async ({ checker, period, firstSeed = 1, ...patch }) => {
    const patched = await loadPatched('campaigns/periods/run.js', [patch], onTestFinished);
    for (let seed = firstSeed; seed < firstSeed + SEEDS; seed += 1) {
      const plan = { seed, kind: 'cluster', n: 4, periods: [period] };
      const { violations } = await patched.runPeriods(plan);
      if (violations.length === 0) continue;
      expect(violations[0].split(':')[0]).toBe(checker);
      expect((await runPeriods(plan)).violations).toEqual([]);
      return;
    }
    expect.fail(`all ${SEEDS} runs recover in time`);
  },
);
