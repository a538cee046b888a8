import { afterAll, beforeAll, expect, test } from 'vitest';
import { variants } from '../kit/runs.ts';
import { loadPatched } from './patched.ts';
import { ASSERTED_MUTANTS, QUORUM_MUTANTS } from './quorum-mutants.ts';

/** Most runs of these plans expose their bug, so one of so many seeds does. */
const SEEDS = 12;
const CALM = {
  kind: 'limit',
  by: 'files',
  hasRival: false,
  step: 'begun',
  absence: 'crash',
  span: 1,
  hitsMovers: false,
  restart: 'none',
  lies: [],
};

let runQuorum: (options: object) => Promise<{ violations: string[] }>;
let removeCopy = (): void => undefined;

// One copy of the code has all bugs, and a global chooses one of them, so the code is loaded and compiled only once.
beforeAll(async () => {
  const patches = [...QUORUM_MUTANTS, ...ASSERTED_MUTANTS].map(
    ({ name, file, find, after = '', replace }) => ({
      file,
      find: find + after,
      replace: `(globalThis.quorumMutant === ${JSON.stringify(name)} ? ${replace} : ${find})${after}`,
    }),
  );
  patches.push({
    file: 'base/assert.js',
    find: '!condition',
    replace: '!condition && message !== globalThis.mutedAssertion',
  });
  ({ runQuorum } = await loadPatched('campaigns/epochs/quorum/run.js', patches, (remove) => {
    removeCopy = remove;
  }));
});

afterAll(() => {
  Reflect.deleteProperty(globalThis, 'quorumMutant');
  Reflect.deleteProperty(globalThis, 'mutedAssertion');
  removeCopy();
});

/** Tries seeds with this bug until the first violation of a run matches `wanted`, and returns that violation. */
async function firstViolation({ name, n = 4, liars = 0, change, mutes }, wanted: RegExp) {
  const plan = { n, liars, hasShortLogs: false, changes: [{ ...CALM, ...change }], patienceMs: 10_000 };
  Reflect.set(globalThis, 'quorumMutant', name);
  Reflect.set(globalThis, 'mutedAssertion', mutes);
  let violations = [];
  for (let seed = 1; seed <= SEEDS && !wanted.test(violations[0] ?? ''); seed += 1)
    ({ violations } = await runQuorum({ ...plan, seed }));
  return violations[0];
}

test.each(variants(QUORUM_MUTANTS))('the campaign finds out that $name', async (mutant) => {
  expect(await firstViolation(mutant, mutant.checker)).toMatch(mutant.checker);
});

test.each(variants(ASSERTED_MUTANTS))('an assertion stops a node if $name', async (mutant) => {
  expect(await firstViolation(mutant, new RegExp(mutant.assertion))).toContain(mutant.assertion);
});
