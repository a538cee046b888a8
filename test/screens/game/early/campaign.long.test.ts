import { expect, onTestFinished, test } from 'vitest';
import { patchedCopy } from '../../../../scripts/lab/patched-copy.mjs';
import { FULL_SIZE, runs, variants } from '../../../kit/runs.ts';
import { MOVE_LIES, runMoves } from './campaign.ts';
import { MOVE_MUTANTS } from './mutants.ts';
import { buildFrom } from './page.ts';

/** How many seeds may be needed to expose a bug, or to reach a rare path. */
const SEEDS = 60;

/** Returns all that the runs have reached. Takes further seeds while one of `wanted` is missing. */
async function play(scenario, seeds, wanted = []) {
  const reached = [];
  const isLacking = () => wanted.some((what) => !reached.includes(what));
  for (let seed = 1; seed <= runs(seeds) || (seed <= SEEDS && isLacking()); seed += 1) {
    const run = await runMoves({ seed, ...scenario });
    expect(run.violations, `seed ${seed}`).toEqual([]);
    reached.push(...run.reached);
  }
  return reached;
}

test.each(MOVE_LIES)('early results are final among four if a liar %s', async (lie) => {
  const wanted = FULL_SIZE ? ['an early move', 'an early die', 'a power loss'] : [];
  expect(await play({ n: 4, lie }, 12, wanted)).toEqual(expect.arrayContaining(wanted));
});

test.each(variants([5, 6, 7, 10]))('early results are final among %i', async (n) => {
  const reached = await play({ n }, n < 10 ? 12 : 4);
  if (FULL_SIZE) expect(reached.some((what) => what.startsWith('an early'))).toBe(true);
});

test.each(variants(MOVE_MUTANTS, 2))(
  'the campaign finds out that $name',
  async ({ scenario, checker, beside = [], ...patch }) => {
    const { load, remove } = patchedCopy([patch, ...beside]);
    onTestFinished(remove);
    const build = await buildFrom(load);
    const found = [];
    for (let seed = 1; seed <= SEEDS && found.length === 0; seed += 1)
      found.push(...(await runMoves({ seed, ...scenario, buildOf: () => build })).violations);
    expect(found[0]).toMatch(checker);
  },
);
