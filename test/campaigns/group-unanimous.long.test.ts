// A sample of `npm run lab -- groups --only unanimous`.
import { expect, test } from 'vitest';
import { PLOTS } from '../../src/campaigns/groups/unanimous-liars.ts';
import { runUnanimous } from '../../src/campaigns/groups/unanimous-run.ts';
import { variants } from '../kit/runs.ts';

/** How many seeds may be needed to expose a bug. */
const SEEDS = 30;

test.each([
  [2, 'relay', 'the empty round'],
  [3, 'retention', 'a trimmed log'],
  [2, 'quota', 'the end of a quota'],
])('%i correct members finish a game with the hardship %s', async (n, hardship, rareCase) => {
  const { violations, reached } = await runUnanimous({ seed: 1, n, liars: 0, hardship });
  expect(violations).toEqual([]);
  expect(reached).toContain(rareCase);
});

test.each(variants([4, 7, 12], 0))('so do %i members', async (n) => {
  expect((await runUnanimous({ seed: n, n, liars: 0 })).violations).toEqual([]);
});

test.each(variants(PLOTS))('one or two of three members gain nothing by the plot %s', async (plot) => {
  for (const liars of [1, 2])
    expect((await runUnanimous({ seed: liars, n: 3, liars, plot })).violations).toEqual([]);
});

test.each(
  variants([
    [{ hasEarlyResults: true }, /^replay: a reload/, { n: 2, plot: 'steer' }],
    [{ echoesToReady: 2, echoesToDeliver: 2 }, /^agreement/, { n: 3, plot: 'split' }],
    [{ readiesToAmplify: 1, witnesses: 1 }, /^integrity/, { n: 3, plot: 'forge' }],
    [{ votesToClose: 1 }, /^time-out/, { n: 2, plot: 'steer' }],
  ]),
)('the campaign finds out that members have %j', async (thresholds, checker, scenario) => {
  let found: string | undefined;
  for (let seed = 1; seed <= SEEDS && found === undefined; seed += 1) {
    const { violations } = await runUnanimous({ seed, liars: 1, thresholds, ...scenario });
    found = violations.find((violation) => checker.test(violation));
  }
  expect(found).toMatch(checker);
});
