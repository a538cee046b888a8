// A member that is away during the last move gets its result, or `leftBehind` names it.
import { expect, onTestFinished, test } from 'vitest';
import { patchedCopy } from '../../../../scripts/lab/patched-copy.mjs';
import { FULL_SIZE, runs, variants } from '../../../kit/runs.ts';
import { LAST_STEPS, runEnding } from './last-move.ts';
import { buildFrom } from './page.ts';

/** How many seeds may be needed to expose a bug. */
const SEEDS = 60;
const ENDINGS = ['runGame', 'ask'].flatMap((caller) =>
  Object.keys(LAST_STEPS).map((step) => ({ caller, step })),
);

const MUTANTS = [
  {
    name: 'a sealed move counts as ordered before its keys are',
    patch: {
      file: 'protocol/ask/ask-book.js',
      find: '(round.outcome() ?? round.fixedTexts()) !== undefined',
      replace: '!round.isClosed && round.fixedTexts() !== undefined',
    },
    scenario: { caller: 'runGame', step: 'sealed move', isPatient: false },
    checker: /^silence: /,
  },
  {
    name: '`leftBehind` overlooks a result that the order lacks',
    patch: {
      file: 'group/policy/serve-peers.js',
      find: 'hasUnorderedResult ? node.peers() : behind',
      replace: 'behind',
    },
    scenario: { caller: 'ask', step: 'sealed move', isPatient: false },
    checker: /^silence: /,
  },
  {
    name: '`close` does not wait for the absent to order a result',
    patch: { file: 'group/books/order-follower.js', find: '!waitForAbsent ||', replace: 'true ||' },
    scenario: { caller: 'ask', step: 'sealed move', isPatient: true },
    checker: /^patience: /,
  },
  {
    name: 'a game ends before its last die is ordered',
    patch: { file: 'group/rounds/rounds.js', find: 'while (this.isAhead)', replace: 'while (false)' },
    scenario: { caller: 'runGame', step: 'die' },
    checker: /^ending: /,
  },
];

async function play(scenario, seeds) {
  const reached = [];
  for (let seed = 1; seed <= runs(seeds); seed += 1) {
    const run = await runEnding({ seed, ...scenario });
    expect(run.violations, `seed ${seed}`).toEqual([]);
    reached.push(...run.reached);
  }
  return reached;
}

test.each(ENDINGS)('among four, nobody misses a last $step of $caller in silence', async (ending) => {
  const reached = await play({ n: 4, ...ending }, 24);
  if (FULL_SIZE) expect(reached).toContain('a return in time');
});

test.each(variants(ENDINGS.filter(({ step }) => step === 'sealed move' || step === 'die')))(
  'among seven, nobody misses a last $step of $caller in silence',
  async (ending) => {
    const reached = await play({ n: 7, ...ending }, 8);
    if (FULL_SIZE) expect(reached).toContain('a return in time');
  },
);

test.each(variants(MUTANTS, 2))('the campaign finds out that $name', async ({ patch, scenario, checker }) => {
  const { load, remove } = patchedCopy([patch]);
  onTestFinished(remove);
  const build = await buildFrom(load);
  const found = [];
  for (let seed = 1; seed <= SEEDS && !found.some((one) => checker.test(one)); seed += 1)
    found.push(...(await runEnding({ seed, n: 4, ...scenario, build })).violations);
  expect(found).toContainEqual(expect.stringMatching(checker));
});
