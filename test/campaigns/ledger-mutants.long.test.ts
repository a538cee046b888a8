import { expect, onTestFinished, test } from 'vitest';
import { variants } from '../kit/runs.ts';
import { LEDGER_MUTANTS } from './ledger-mutants.ts';
import { loadPatched } from './patched.ts';

/** Most runs of these plans expose their bug, so one of so many seeds does. */
const SEEDS = 12;
const QUIET = {
  n: 4,
  faultsMs: 2_000,
  form: 'keys',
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
  joinDelayMs: 0,
  writesPerFault: 1_000_000,
  absence: { fromMs: 0, ms: 0 },
};

test.each(variants(LEDGER_MUTANTS))('the ledger finds out that $name', async (mutant) => {
  const { runLedger } = await loadPatched('campaigns/ledger/run.js', [mutant], onTestFinished);
  let violations = [];
  for (let seed = 1; seed <= SEEDS && violations.length === 0; seed += 1)
    ({ violations } = await runLedger({ ...QUIET, ...mutant.plan, seed }));
  expect(violations[0]).toMatch(mutant.checker);
});
