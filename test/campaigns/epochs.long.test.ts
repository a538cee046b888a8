import { expect, test } from 'vitest';
import { runEpochs } from '../../src/campaigns/epochs/run.ts';
import { runReaching } from './reach.ts';

test('a cluster outlasts a change of each kind, with rival proposals, a liar and a fault in each', async () => {
  const paths = [
    'struck',
    'false mark',
    'proposal 3 has won',
    'returned in vain',
    'ballot: ERR_CLUSTER_MISMATCH',
    'receipts verified',
  ];
  const { costs } = await runReaching(paths, (seed) => runEpochs({ seed, changes: 8, stride: 13 }));
  expect(costs.at(-1).epoch).toBe(9);
});
