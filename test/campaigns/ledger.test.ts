import { expect, test } from 'vitest';
import { ledgerPlan, SITUATIONS } from '../../src/campaigns/ledger/plan.ts';
import { runLedger } from '../../src/campaigns/ledger/run.ts';

test('a ledger with a liar, failing disks, a change of epoch and a joiner repeats byte for byte', async () => {
  const options = { seed: 1, n: 4, faultsMs: 2_000, glitch: 'none', lyingJoiners: 0, joiners: 1 };
  const small = { ...options, upgrade: 'none', startsLate: false, isLarge: false, recordFrom: 'never' };
  const first = await runLedger(small);
  expect(first.violations).toEqual([]);
  expect(Object.keys(first.seen)).toEqual(expect.arrayContaining(['epoch.begun', 'joiner fetched']));
  expect(await runLedger(small)).toEqual(first);
});

test('seeds choose among all sizes and both forms, and never among more than f faulty members', () => {
  const plans = Array.from({ length: 500 }, (_, seed) => ledgerPlan(seed));
  expect(new Set(plans.map(({ n, form }) => `${n} ${form}`)).size).toBe(12);
  const situations = plans.map(({ change, hides, awayInTurn }) => `${change} ${hides} ${awayInTurn}`);
  expect(new Set(situations).size).toBe(Object.keys(SITUATIONS).length);
  for (const { n, glitch, joiners, lyingJoiners } of plans.filter(({ change }) => change === 'liars')) {
    const f = Math.floor((n - 1) / 3);
    const faulty = lyingJoiners + (glitch === 'none' ? 0 : 1);
    expect(n - f + joiners + lyingJoiners).toBeGreaterThan(3 * faulty);
  }
});

test('seeds choose among all beginnings, flaws and changes of agreed rules, and only if they are asked to', () => {
  const seeds = Array.from({ length: 500 }, (_, seed) => seed);
  const plans = seeds.map((seed) => ledgerPlan(seed, { agreed: {} }).agreed);
  expect(new Set(plans.map(({ beginning, change }) => `${beginning} ${change}`)).size).toBe(12);
  expect(new Set(plans.map(({ flaw }) => flaw)).size).toBe(5);
  expect(plans.filter(({ flaw, change }) => flaw === 'load' && change !== 'with')).toEqual([]);
  expect(seeds.filter((seed) => 'agreed' in ledgerPlan(seed))).toEqual([]);
});
