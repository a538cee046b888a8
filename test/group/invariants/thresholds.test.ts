import { expect, test } from 'vitest';
import { thresholdsOf, UnanimousCommittee } from '../../../src/base/committee/thresholds.ts';

test.each([2, 3, 4, 7])('the liars of a unanimous group of %i reach no threshold alone', (n) => {
  const table = thresholdsOf(new UnanimousCommittee(n));
  for (const name of ['witnesses', 'dealers', 'pointsToOpen', 'votesToClose', 'keysToUnseal'])
    expect(table[name], name).toBeGreaterThan(table.liars);
});
