// A sample of `npm run lab -- tables`.
import { expect, onTestFinished, test } from 'vitest';
import { runEvening } from '../../../src/lab/campaigns/tables/run.ts';
import { seeds, variants } from '../../kit/runs.ts';
import { loadPatched } from './patched.ts';
import { TABLE_MUTANTS } from './table-mutants.ts';

/** How many seeds may be needed to expose a bug. */
const SEEDS = 100;

test.each(seeds(16))('the random evening %i keeps all promises', async (seed) => {
  const { violations, games, changes } = await runEvening({ seed });
  expect(violations).toEqual([]);
  expect(games + changes).toBeGreaterThan(0);
});

test.each(variants(TABLE_MUTANTS))(
  'the campaign finds out that $name',
  async ({ firstSeed, checker, ...patch }) => {
    const patched = await loadPatched('lab/campaigns/tables/run.js', [patch], onTestFinished);
    let report = await patched.runEvening({ seed: firstSeed, n: 4 });
    while (report.violations.length === 0 && report.seed < firstSeed + SEEDS)
      report = await patched.runEvening({ seed: report.seed + 1, n: 4 });
    expect(report.violations[0]).toMatch(checker);
    expect((await runEvening(report)).violations).toEqual([]);
  },
);
