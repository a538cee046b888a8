// A sample of `npm run lab -- groups --only dice`.
import { expect, onTestFinished, test } from 'vitest';
import { DRAW_LIES } from '../../src/campaigns/groups/dice-liar.ts';
import { ENDINGS, runDice } from '../../src/campaigns/groups/dice-run.ts';
import { variants } from '../kit/runs.ts';
import { DICE_MUTANTS } from './dice-mutants.ts';
import { loadPatched } from './patched.ts';

/** How many seeds may be needed to expose a bug. */
const SEEDS = 30;

test.each([
  ...ENDINGS.map((ending, at) => ({ n: 2 + (at % 2), ending })),
  ...Object.keys(DRAW_LIES).map((lie, at) => ({ n: 4, lie, ending: ENDINGS[at % ENDINGS.length] })),
  ...variants([5, 6, 7, 10], 0).map((n) => ({ n, ending: 'chat' })),
])('dice stay secret and final in the game %j', async (scenario) => {
  const { violations, reached, dice } = await runDice({ seed: 1, ...scenario });
  expect(violations).toEqual([]);
  expect(reached).toContain(scenario.ending === 'trimming' ? 'trimmed log' : 'the end of the quota');
  expect(dice).toBeGreaterThanOrEqual(2);
});

test.each(variants(DICE_MUTANTS))(
  'the campaign finds out that $name',
  async ({ scenario, checker, ...patch }) => {
    const patched = await loadPatched('campaigns/groups/dice-run.js', [patch], onTestFinished);
    const found = [];
    for (let seed = 1; seed <= SEEDS && found.length === 0; seed += 1)
      found.push(...(await patched.runDice({ seed, ...scenario })).violations);
    expect(found[0]).toMatch(checker);
  },
);
