import { expect, test } from 'vitest';
import { SITUATIONS } from '../../src/campaigns/ledger/plan.ts';
import { runLedger } from '../../src/campaigns/ledger/run.ts';
import { ledgerSweep } from '../../src/campaigns/ledger/sweep.ts';
import { variants } from '../kit/runs.ts';
import { runReaching } from './reach.ts';

const USUAL = { seed: 1, faultsMs: 4_000, attacksBroadcast: false, upgrade: 'none', startsLate: false };
/** The member errs early in the run, and no crash takes that back. */
const ERRING = { changeMs: 400, writesPerFault: 1_000_000, absence: { fromMs: 0, ms: 0 } };
const BRIEF = { form: 'object', faultsMs: 2_000, isLarge: false, joinDelayMs: 0 };
const FORCED = { glitch: 'none', lyingJoiners: 1, force: true };

test.each([
  [{ n: 4, form: 'keys', recordFrom: 1, upgrade: 'long', ...FORCED }, ['migrated', 'proof verified']],
  [{ n: 4, form: 'object', recordFrom: 2, glitch: 'state', ...ERRING }, ['repaired']],
  [{ n: 4, form: 'keys', recordFrom: 'never', startsLate: true, writesPerFault: 100 }, ['begun late']],
  [
    { n: 5, form: 'object', recordFrom: 'never', upgrade: 'short', attacksBroadcast: true, ...FORCED },
    ['migrated'],
  ],
  [{ n: 6, seed: 2, form: 'keys', recordFrom: 'never', glitch: 'result', ...ERRING }, ['repaired']],
  [{ ...SITUATIONS.shrink, form: 'object', recordFrom: 1 }, ['change: shrink']],
  [{ ...SITUATIONS.half, ...BRIEF }, ['change: half', 'hidden state', 'fetched from one holder']],
  [{ ...SITUATIONS.grow, ...BRIEF }, ['change: grow', 'hidden state', 'fetched from one holder']],
  [{ ...SITUATIONS.away, ...BRIEF }, ['away in turn', 'fetched from one holder']],
])('all correct members end with one ledger, and each payment is in it once: %j', async (plan, paths) => {
  await runReaching(['epoch.begun', ...paths], (seed) => runLedger({ ...USUAL, ...plan, seed }), plan.seed);
});

test('a sweep has a run for each write of a machine, and its fault is survived', async () => {
  const runs = await ledgerSweep('repair');
  expect(runs.length).toBeGreaterThan(20);
  for (const options of variants([runs[runs.length >> 1], runs[1], runs.at(-1)])) {
    const { violations, seen } = await runLedger(options);
    expect([violations, seen[options.strike.fault]]).toEqual([[], 1]);
  }
});

test('a long migration that fails after its first seal goes on from there', async () => {
  const runs = await ledgerSweep('migration');
  // Which writes follow the first seal depends on the schedule. Late ones are likely to, so the search begins there.
  const failing = runs.filter(({ strike }) => strike.fault === 'failed');
  const late = failing.filter(({ strike }) => strike.write > 0.8 * runs.length);
  let resumed: number | undefined;
  for (const options of new Set([...late, ...failing.toReversed()])) {
    const { violations, seen } = await runLedger(options);
    expect(violations).toEqual([]);
    resumed = seen['migration resumed'];
    if (resumed) break;
  }
  expect(resumed).toBe(1);
});

test('another seed gives other bytes', async () => {
  const plan = { ...USUAL, n: 4, faultsMs: 2_000, recordFrom: 'never' };
  const [one, other] = [await runLedger(plan), await runLedger({ ...plan, seed: 2 })];
  expect(one.fingerprint).not.toBe(other.fingerprint);
});
