// A sample of `npm run lab -- group-limits`.
import { expect, onTestFinished, test } from 'vitest';
import { runAtLimits } from '../../src/campaigns/groups/limits-run.ts';
import { seeds, variants } from '../kit/runs.ts';
import { GROUP_MUTANTS } from './group-mutants.ts';
import { loadPatched } from './patched.ts';

/** How many seeds may be needed to expose a bug. */
const SEEDS = 12;

test.each(seeds(20))('four members keep every promise beyond their limits: seed %i', async (seed) => {
  expect((await runAtLimits({ seed, n: 4 })).violations).toEqual([]);
});

test.each(variants([6, 7, 5, 10], 0))('so do %i members', async (n) => {
  expect((await runAtLimits({ seed: n, n })).violations).toEqual([]);
});

test.each(variants(GROUP_MUTANTS))('the campaign finds out that $name', async (mutant) => {
  const patched = await loadPatched('campaigns/groups/limits-run.js', [mutant], onTestFinished);
  let violations = [];
  for (let seed = 1; seed <= SEEDS && !mutant.checker.test(violations[0] ?? ''); seed += 1)
    ({ violations } = await patched.runAtLimits({ seed, n: 4, ...mutant.scenario }));
  expect(violations[0]).toMatch(mutant.checker);
});
