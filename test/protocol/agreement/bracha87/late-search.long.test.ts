import { expect, onTestFinished, test } from 'vitest';
import { loadPatched } from '../../../campaigns/patched.ts';
import { runs, variants } from '../../../kit/runs.ts';
import { CHAINED, searchLatePhases } from './late-search.ts';

const CONSENSUS = 'protocol/agreement/bracha87/consensus.js';
const LATE = 'protocol/agreement/bracha87/late-phases.js';
const EXPORTS = `export * from './codec.js'; export * from '../../../node/log/agreement-index.js';`;
const PATCHES = [
  { file: LATE, find: 'CHAINED_PHASES = 32', replace: `CHAINED_PHASES = ${CHAINED}` },
  { file: CONSENSUS, find: 'export class Bracha87', replace: `${EXPORTS} export class Bracha87` },
];
const MUTANTS = [
  ['skips with its own bit', CONSENSUS, 'phase, 1, afterStep1(counts)', 'phase, 1, bitOf(this.#value)'],
  ['never skips', CONSENSUS, '!this.#skip(effects)', 'true'],
  ['never moves its window to the others', CONSENSUS, 'this.#moveFront(begun - 1, effects)', ''],
  ['lets liars move its window', CONSENSUS, 'quorums.support - 1]', 'quorums.support - 2]'],
  [
    'restarts without a front',
    CONSENSUS,
    'this.#moveFront(frontOf(highest, this.#phasesAhead), effects)',
    '',
  ],
  ['keeps no phase behind its front', LATE, 'PHASES_BEHIND = 2', 'PHASES_BEHIND = 0'],
];
const counters = () => ({
  skips: 0,
  'skips after deciding': 0,
  restarts: 0,
  'restarts with dropped votes': 0,
  'runs that forget': 0,
});

test('members that skip, forget and restart never contradict themselves, and all decide alike', async () => {
  const code = await loadPatched(CONSENSUS, PATCHES, onTestFinished);
  const seen = counters();
  for (let seed = 1; seed <= Math.max(27, runs(270)); seed += 1) searchLatePhases(code, seed, seen);
  expect(Math.min(seen.skips, seen['restarts with dropped votes'], seen['runs that forget'])).toBeGreaterThan(
    0,
  );
});

test.each(variants(MUTANTS))('the search finds a member that %s', async (_, file, find, replace) => {
  const code = await loadPatched(CONSENSUS, [...PATCHES, { file, find, replace }], onTestFinished);
  expect(() => {
    for (let seed = 1; seed <= 900; seed += 1) searchLatePhases(code, seed, counters());
  }).toThrow(/^a (member|deadlock|wrong decision|correct member)/);
});
