import { expect, test } from 'vitest';
import { RULES_LIES } from '../../src/campaigns/ledger/agreed/plan.ts';
import { runLedger } from '../../src/campaigns/ledger/run.ts';
import { ledgerSweep } from '../../src/campaigns/ledger/sweep.ts';
import { runReaching } from './reach.ts';

const BRIEF = { n: 4, faultsMs: 3_000, lies: [], isLarge: false, joinDelayMs: 0, lyingJoiners: 1 };
const ONCE = { lastVersion: 2, flaw: 'none', isLong: true, changeVersion: 2, changes: 'all' };

test.each([
  [
    {
      beginning: 'functions',
      flaw: 'throws',
      change: 'during',
      lies: RULES_LIES.filter((lie) => lie !== 'rival rules'),
    },
    ['flaw: throws', 'moved over', 'change during a deployment', 'false parts', 'burnt fuel'],
  ],
  [
    { beginning: 'vote', change: 'with', changeVersion: 1, lies: ['rival rules', 'false file'] },
    ['change with rules', 'rival rules'],
  ],
  [
    { beginning: 'founding', change: 'recovery', lies: ['broken rules'] },
    ['change: recovery', 'bad rules refused: ERR_USAGE'],
  ],
  [
    { changes: 'quorum', beginning: 'founding', change: 'during', lies: ['false parts'] },
    ['epoch.carried', 'change during a deployment'],
  ],
])('all correct members end with the agreed rules and one ledger: %j', async (plan, paths) => {
  await runReaching(paths, (seed) => runLedger({ ...BRIEF, seed, agreed: { ...ONCE, ...plan } }));
});

test('a sweep has a run for each write of a deployment, and its fault is survived', async () => {
  const runs = await ledgerSweep('deployment');
  expect(runs.length).toBeGreaterThan(100);
  const options = runs[Math.floor(runs.length * 0.7)];
  const { violations, seen } = await runLedger(options);
  expect([violations, seen[options.strike.fault]]).toEqual([[], 1]);
});
