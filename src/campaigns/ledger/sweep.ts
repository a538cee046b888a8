import { FAULTS } from '../server.ts';
import type { GivenPlan, Strike } from './plan.ts';
import { type LedgerOptions, runLedger } from './run.ts';

const CALM = {
  n: 4,
  faultsMs: 2_000,
  recordFrom: 'never',
  glitch: 'none',
  lyingJoiners: 0,
  joiners: 1,
  lies: [],
  attacksBroadcast: false,
  upgrade: 'none',
  force: false,
  startsLate: false,
  isLarge: false,
  changeMs: 1_000,
  joinDelayMs: 0,
  writesPerFault: 2 ** 30,
  absence: { fromMs: 0, ms: 0 },
} as const satisfies GivenPlan;

const { recordFrom: _, ...CALM_WITH_RECORD } = CALM;
const DEPLOYMENT = {
  lastVersion: 2,
  flaw: 'none',
  isLong: true,
  lies: [],
  change: 'after',
  changeVersion: 2,
  changes: 'all',
} as const;

/**
 * Short runs without random faults, each with the member whose writes are made to fail. Together they cover every kind
 * of write.
 */
export const SWEEPS = {
  migration: { member: 'p0', plan: { ...CALM, form: 'object', upgrade: 'long' } },
  fetch: { member: 'p4', plan: { ...CALM, form: 'keys', recordFrom: 1, isLarge: true } },
  beginning: { member: 'p0', plan: { ...CALM, form: 'keys', startsLate: true } },
  repair: { member: 'p2', plan: { ...CALM, form: 'keys', glitch: 'state', changeMs: 200 } },
  deployment: { member: 'p0', plan: { ...CALM_WITH_RECORD, agreed: { ...DEPLOYMENT, beginning: 'vote' } } },
  cut: {
    member: 'p0',
    plan: { ...CALM_WITH_RECORD, agreed: { ...DEPLOYMENT, beginning: 'vote', changes: 'quorum' } },
  },
  undoing: {
    member: 'p1',
    plan: { ...CALM_WITH_RECORD, agreed: { ...DEPLOYMENT, beginning: 'functions', flaw: 'throws' } },
  },
} as const satisfies Record<string, { readonly member: string; readonly plan: GivenPlan }>;

/**
 * Lists one run for each write that one member makes to its machine's files (or to any file while rules are deployed).
 * Up to that write, the run equals the fault-free one. The writes rotate through the kinds of fault, and `turn` shifts
 * the rotation, so `FAULTS.length` turns cover every combination.
 */
export async function ledgerSweep(name: keyof typeof SWEEPS, turn = 0): Promise<LedgerOptions[]> {
  const { member, plan } = SWEEPS[name];
  const at = (write: number): LedgerOptions => {
    const strike: Strike = { member, write, fault: FAULTS[(write + turn) % FAULTS.length] ?? 'before' };
    return { ...plan, seed: 1, strike };
  };
  const { seen } = await runLedger(at(0));
  return Array.from({ length: seen['write of the struck machine'] ?? 0 }, (_, write) => at(write + 1));
}
