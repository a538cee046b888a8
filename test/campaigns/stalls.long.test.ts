// A sample of `npm run lab -- stalls`.
import { expect, onTestFinished, test } from 'vitest';
import { LocalScheduler } from '../../src/campaigns/stalls/local-scheduler.ts';
import { runStall, TOLD } from '../../src/campaigns/stalls/run.ts';
import { Scene } from '../../src/campaigns/stalls/scene.ts';
import { runs, variants } from '../kit/runs.ts';
import { loadPatched } from './patched.ts';
import { STALL_MUTANTS } from './stall-mutants.ts';

/** How many seeds may be needed to expose a bug. */
const SEEDS = 30;
const SCRIPTED = { seed: 1, isLucky: true, told: undefined, restarts: 'none' };

test.each([
  { kind: 'group', form: 'bit', n: 4 },
  { kind: 'group', form: 'value', n: 4 },
  { kind: 'cluster', form: 'bit', n: 5 },
  { kind: 'cluster', form: 'value', n: 4 },
  { kind: 'ordered cluster', form: 'bit', n: 6 },
  ...variants([7, 10, 13], 0).map((n) => ({ kind: 'cluster', form: 'bit', n })),
])('all decide once an attack of 32 phases ends: %j', async (scenario) => {
  const result = await runStall({ ...SCRIPTED, ...scenario, phases: 32, splits: false });
  expect(result).toMatchObject({ isWon: true, phases: 32, violations: [] });
});

test.each([
  ...TOLD.map((told) => ({ kind: 'cluster', form: 'bit', n: 7, told })),
  { kind: 'group', form: 'bit', n: 7, told: 'never calls' },
  { kind: 'group', form: 'bit', n: 7, told: 'crashes with its answer' },
  { kind: 'group', form: 'value', n: 7, told: 'calls' },
  { kind: 'cluster', form: 'value', n: 7, told: 'crashes later' },
  { kind: 'cluster', form: 'bit', n: 10, told: 'never calls' },
  { kind: 'cluster', form: 'bit', n: 7, told: 'never calls', phases: 40 },
  { kind: 'group', form: 'value', n: 4, restarts: 'the decider' },
  { kind: 'cluster', form: 'value', n: 4, restarts: 'the decider' },
])('members that decide early still help the others: %j', async (scenario) => {
  const result = await runStall({ ...SCRIPTED, phases: 1, splits: true, ...scenario });
  expect(result).toMatchObject({ isWon: true, violations: [] });
});

test('all decide in random runs, with restarts and noise around the late phases', async () => {
  for (let seed = 1; seed <= runs(40); seed += 1) {
    const { plan, violations } = await runStall({ seed });
    expect(violations, JSON.stringify(plan)).toEqual([]);
  }
});

test('with fair coins the scheduler wins each phase among four with a chance of 7 in 8', async () => {
  const count = Math.max(40, runs(400));
  let phases = 0;
  for (let seed = 1; seed <= count; seed += 1) {
    const scene = await Scene.open({ kind: 'cluster', form: 'bit', n: 4, seed });
    const scheduler = new LocalScheduler(scene);
    expect(await scheduler.stall(1_000)).toBe(false);
    scheduler.letGo();
    expect(await scene.verdict()).toEqual([]);
    phases += scheduler.phases;
  }
  // The number of phases is geometric, with a mean of 8 and a standard deviation of 7.5.
  expect(Math.abs(phases / count - 8)).toBeLessThan((3.5 * 7.5) / Math.sqrt(count));
});

test.each(STALL_MUTANTS)('the campaign finds out that $name', async ({ scenario, ...patch }) => {
  const patched = await loadPatched('campaigns/stalls/run.js', [patch], onTestFinished);
  let failed: { seed: number; violations: string[] };
  for (let seed = 1; seed <= SEEDS && failed === undefined; seed += 1) {
    const { violations } = await patched.runStall({ seed, ...scenario });
    if (violations.length > 0) failed = { seed, violations };
  }
  expect(failed?.violations[0]).toMatch(/^termination/);
  expect(await runStall({ seed: failed.seed, ...scenario })).toMatchObject({ violations: [] });
});
