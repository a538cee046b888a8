// A sample of `npm run lab -- groups --only asks`.
import { expect, onTestFinished, test } from 'vitest';
import { runAsks } from '../../src/campaigns/groups/ask-run.ts';
import { variants } from '../kit/runs.ts';
import { findSeed } from '../kit/search.mjs';
import { ASK_MUTANTS } from './group-mutants.ts';
import { loadPatched } from './patched.ts';

/** How many seeds may be needed to expose a bug. */
const SEEDS = 30;

test.each([
  ['relay', 'lies', []],
  ['retention', 'leaves', ['trimmed log', 'a member leaves']],
  ['quota', 'spends', ['a member spends']],
])('four members finish a game with the hardship %s, while one %s', async (hardship, fault, cases) => {
  const found = await findSeed({ hint: 2, budget: SEEDS }, async (seed) => {
    const { violations, reached } = await runAsks({ seed, n: 4, hardship, fault });
    expect(violations).toEqual([]);
    return cases.every((one) => reached.includes(one));
  });
  expect(found, `a seed that reaches ${cases}`).toBeDefined();
});

test.each(variants([5, 6, 7, 10], 0))('so do %i members', async (n) => {
  expect((await runAsks({ seed: n, n })).violations).toEqual([]);
});

test.each(variants(ASK_MUTANTS))('the campaign finds out that $name', async (mutant) => {
  const patched = await loadPatched('campaigns/groups/ask-run.js', [mutant], onTestFinished);
  let violations = [];
  for (let seed = 1; seed <= SEEDS && violations.length === 0; seed += 1)
    ({ violations } = await patched.runAsks({ seed, n: 4, ...mutant.scenario }));
  expect(violations[0]).toMatch(mutant.checker);
});
