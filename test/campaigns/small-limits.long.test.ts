// A sample of `npm run lab -- small-limits`. Like a mutant, each campaign loads a copy of the program.
import { expect, test } from 'vitest';
import { runWithSmallLimits } from '../../scripts/lab/small-limits/campaign.mjs';
import { CAMPAIGNS } from '../../scripts/lab/small-limits/table.mjs';
import { runs, variants } from '../kit/runs.ts';
import { LIMIT_MUTANTS } from './limit-mutants.ts';

test.each(Object.entries(CAMPAIGNS))(
  '"%s" crosses its limits, and keeps every promise',
  async (_, campaign) => {
    expect((await runWithSmallLimits(campaign, { runs: runs(campaign.runs) })).violations).toEqual([]);
  },
);

test.each(variants(LIMIT_MUTANTS))(
  '$campaign finds out that $name',
  async ({ campaign, checker, ...bug }) => {
    const onRun = (_, found) => found.length > 0;
    const { violations } = await runWithSmallLimits(CAMPAIGNS[campaign], { bugs: [bug], onRun });
    expect(violations[0]).toMatch(checker);
  },
);

test('a campaign fails if it does not cross a limit that it names', async () => {
  const idle = { crosses: ['waiting instances'], runs: 1, run: async () => ({ violations: [] }) };
  expect((await runWithSmallLimits(idle)).violations).toEqual([
    expect.stringMatching(/^crossing: .*"waiting instances"/),
  ]);
});
