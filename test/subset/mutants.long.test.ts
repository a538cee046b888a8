import { expect, test } from 'vitest';
import { copyMutant } from '../../src/cli/sim/mutant.ts';
import * as own from '../../src/subset/index.ts';
import { findSeed } from '../kit/search.mjs';
import { CAMPAIGNS } from './campaigns.ts';
import { SUBSET_MUTANTS } from './mutants.ts';
import type { SubsetCode } from './played.ts';

const BUDGET = 1_000;

test.each(SUBSET_MUTANTS)('$name: $wrong', async (mutant) => {
  const [campaign, hint] = mutant.killedBy;
  const run = CAMPAIGNS[campaign];
  const copy = copyMutant(mutant);
  const code: SubsetCode = await import(new URL('../subset/index.js', copy.url).href).finally(copy.remove);
  const seed = await findSeed({ hint, budget: BUDGET }, (seed) => run(code, seed) !== undefined);
  expect(seed, 'a seed that shows the bug').toBeDefined();
  expect(run(own, seed ?? hint), 'the correct code').toBeUndefined();
});
