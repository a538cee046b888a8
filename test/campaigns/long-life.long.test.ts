// The campaign `long-life` must find these mutants. `small-limits.long.test.ts` runs it against the true code.
import { expect, test } from 'vitest';
import { runWithSmallLimits } from '../../scripts/lab/small-limits/campaign.mjs';
import { CAMPAIGNS } from '../../scripts/lab/small-limits/table.mjs';
import { LONG_LIFE_BUGS } from './long-life-bugs.ts';

test.each(LONG_LIFE_BUGS)('the campaign finds that $name', async ({ kind = 'cluster', patches, breaks }) => {
  const isFound = (violations) => violations.some((violation) => breaks.test(violation));
  const { violations } = await runWithSmallLimits(CAMPAIGNS[`long-life-${kind}`], {
    bugs: patches,
    onRun: (_, found) => isFound(found),
  });
  expect(isFound(violations), violations.join('\n')).toBe(true);
});
