import { describe, expect, test } from 'vitest';
import { ORDER_VERSION } from '../../src/protocol/order/versions.ts';
import { type Recording, rejected } from './checker.ts';
import { loadCode, recordUnanimousThresholds, unanimousMembers } from './code.ts';
import { recordBroadcast } from './record-broadcast.ts';
import { recordGroup } from './record-group.ts';
import { recordOrder } from './record-order.ts';

// Runs of a unanimous group are runs of `proofs/Spec/Unanimous.lean`, and runs with a weaker threshold are not.

const code = await loadCode();
const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1);

/** Each of these sizes, with each number of liars from 0 to n−1. */
const withLiars = (sizes: number[]) => sizes.flatMap((n) => upTo(n).map((correct) => [n, n - correct]));

const broadcast = (seed: number, members) => recordBroadcast(code, seed, members);
const order = (seed: number, members) => recordOrder(code, seed, ORDER_VERSION, members);

/** Leaves out a run that an assertion of the code ends, since that says nothing about the checker. */
function unlessAsserted(record: () => Recording): Recording[] {
  try {
    return [record()];
  } catch (error) {
    if (error.name !== 'AssertionError') throw error;
    return [];
  }
}

/** Liars can stop any run, so this also expects that some run gets as far as `step`. */
function expectAccepted(recordings: readonly Recording[], step: string): void {
  expect(rejected(recordings)).toEqual([]);
  expect(JSON.stringify(recordings).includes(`{"${step}":`), `some run has a step "${step}"`).toBe(true);
}

function expectForbiddenStep(recordings: readonly Recording[]): void {
  expect(rejected(recordings)).toContainEqual(expect.stringContaining('is not allowed'));
}

describe('the checker accepts', () => {
  test('the thresholds of every size up to 100', () => {
    expect(rejected(upTo(100).map((n) => recordUnanimousThresholds(code, unanimousMembers(n, 0))))).toEqual(
      [],
    );
  });

  test.each(withLiars([2, 3, 4, 7]))(
    'the broadcast and the order of %i members with %i liars',
    (n, liars) => {
      const members = unanimousMembers(n, liars);
      expectAccepted(
        upTo(100).map((seed) => broadcast(seed, members)),
        'deliver',
      );
      expectAccepted(
        upTo(20).map((seed) => order(seed, members)),
        'decide',
      );
    },
  );

  test.each(withLiars([2, 3, 4]))(
    '%i whole members with %i liars, lost packets and crashes',
    async (n, liars) => {
      const strategies =
        liars === 0 ? [] : ['equivocate-half', 'false-done', 'premature-ready', 'heard-by-some', 'twins'];
      const runs = [];
      for (const [seed, strategy] of [undefined, undefined, ...strategies].entries())
        runs.push(await recordGroup(code, seed + 1, unanimousMembers(n, liars), strategy));
      expectAccepted(
        runs.flatMap((run) => run.broadcasts),
        'deliver',
      );
      expectAccepted(
        runs.map((run) => run.order),
        'decide',
      );
    },
  );
});

describe('the checker rejects', () => {
  test.each([
    [{ echoesToReady: 2 }, broadcast, 200],
    // Lowering only the first would fail the code's assertion that READY precedes a delivery.
    [{ echoesToDeliver: 2, echoesToReady: 2 }, broadcast, 200],
    [{ readiesToAmplify: 2 }, broadcast, 200],
    [{ readiesToDeliver: 2 }, broadcast, 200],
    [{ witnesses: 2 }, broadcast, 200],
    [{ marksToEndRound: 2 }, order, 20],
    [{ marksToDecide: 0 }, order, 20],
    [{ hasEarlyResults: true, heardMarksToDecide: 2, awaitsProposals: true }, order, 20],
  ])('three members with %o', (weakened, record, runs) => {
    const all = [0, 1, 2].map((liars) => unanimousMembers(3, liars, weakened));
    expect(rejected([recordUnanimousThresholds(code, all[0])])).toHaveLength(1);
    expectForbiddenStep(
      all.flatMap((members) => upTo(runs).flatMap((seed) => unlessAsserted(() => record(seed, members)))),
    );
  });

  test.each([
    [{ echoesToReady: 2, echoesToDeliver: 2 }, 'equivocate-half'],
    [{ readiesToAmplify: 1, witnesses: 1 }, 'false-done'],
    [{ marksToEndRound: 2 }, undefined],
  ])('three whole members with %o', async (weakened, strategy) => {
    const run = await recordGroup(code, 1, unanimousMembers(3, 1, weakened), strategy);
    expectForbiddenStep([...run.broadcasts, run.order]);
  });
});
