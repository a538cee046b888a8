// A sample of the campaigns for groups, with the correct members on the bundle that browsers get.
import { expect, test } from 'vitest';
import { loadBrowserCode, runOnBrowserCode } from '../../scripts/lab/browser-code.mjs';
import { runAtLimits } from '../../src/campaigns/groups/limits-run.ts';
import { runGroup } from '../../src/campaigns/groups/run.ts';
import { mutate } from '../../src/cli/sim/mutant.ts';
import { FULL_SIZE, variants } from '../kit/runs.ts';
import { BROWSER_MUTANTS } from './group-mutants.ts';

const SCENARIO = { seed: 3, n: 4, f: 1, strategy: 'equivocate-half' };

test('with a hostile relay, crashes and a liar, the bundle keeps every promise, and sends and stores what Node does', async () => {
  const run = await runOnBrowserCode(runGroup, SCENARIO, loadBrowserCode());
  expect(run.violations).toEqual([]);
  expect(run.restarts).toBeGreaterThan(0);
});

test.each(variants(BROWSER_MUTANTS))('the campaign finds out that $name', async (mutant) => {
  const code = loadBrowserCode((text, name) => (mutant.file.endsWith(name) ? mutate(text, mutant) : text));
  expect((await runOnBrowserCode(runGroup, SCENARIO, code)).violations[0]).toMatch(mutant.checker);
});

// CI runs the first test in the place of these two.
test('the bundle does the same with shards', { skip: !FULL_SIZE }, async () => {
  const scenario = { seed: 1, n: 7, f: 2, strategy: 'mixed', shards: true };
  expect((await runOnBrowserCode(runGroup, scenario, loadBrowserCode())).violations).toEqual([]);
});

test('the bundle does the same beyond the limits of a group', { skip: !FULL_SIZE }, async () => {
  const scenario = { seed: 1, n: 4, liar: 'long-messages', storage: 'disk', hasQuota: false };
  const run = await runOnBrowserCode(runAtLimits, scenario, loadBrowserCode());
  expect(run.violations).toEqual([]);
  expect(run.reached).toContain('drop');
});
