// Members with different amounts of free stack apply the same commands. The overflows here are real.
import { describe, expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { Refusal } from '../../../../src/clusters/machine/executor/model/refusal.ts';
import { Member, Order } from '../../../kit/executor.ts';

/** A member of whose stack the arguments of an outer call take this many words. */
class CrampedMember extends Member {
  readonly #filler: number[];

  constructor(rules, words: number) {
    super(rules);
    this.#filler = Array(words).fill(0);
  }

  override take(message) {
    return Reflect.apply(() => super.take(message), undefined, this.#filler);
  }
}

/** From the whole stack to half of it, and with different positions of its end within a frame. */
const TAKEN_WORDS = [0, 3, 10_006, 30_009, 60_013];

/** The limit of 1,000 includes five frames of the machine. They are part of revision 3, so their number must not change. */
const DEEPEST = 994;

/** Lets a faulty member send a command, and checks that all members have the same outcome, state and debts. */
async function agreeOn(revision: number, transact, command: unknown): Promise<Order> {
  const order = new Order(...TAKEN_WORDS.map((words) => new CrampedMember({ transact }, words)));
  if (revision > 1) order.revise(revision);
  order.submit(command, undefined, 'p3');
  for (const member of order.members) await member.save();
  const results = order.members.map(({ log, store }) => [...log, toHex(store.root)].join());
  expect(new Set(results).size).toBe(1);
  return order;
}

const through = (frames: number, call) => (frames === 0 ? call() : [through(frames - 1, call)][0]);
const endless = (step) =>
  function descend(tx, level = 0) {
    step(tx, level);
    return [descend(tx, level + 1)];
  };
const read = (tx) => tx.get(['parent']);
const write = (tx, level) => tx.put(['visited', level], 0);
const catching = (rules, then) => (tx) => {
  try {
    return rules(tx);
  } catch {
    return then(tx);
  }
};
const refuse = () => {
  throw new Refusal('cycle');
};
/** Needs more stack between its reads than for them, so that it overflows outside of `tx` unless a reserve is kept. */
const withHelper = endless((tx) => [read(tx), through(100, () => 0)]);
const withLargeLevels = (step) =>
  function descend(tx, level = 0) {
    step(tx, level);
    return Reflect.apply(() => descend(tx, level + 1), undefined, Array(140).fill(0));
  };

describe.each([1, 2, 3])('in revision %i all members agree on an endless recursion that', (revision) => {
  test.each([
    ['reads', endless(read)],
    ['writes', endless(write)],
    ['overflows between its reads', withHelper],
    [
      'overflows in JSON.stringify',
      endless((tx) => JSON.stringify([[[[[[[[[[[[[[[[read(tx)]]]]]]]]]]]]]]]])),
    ],
    ['has few and large levels', withLargeLevels(read)],
    ['follows a write', (tx) => [write(tx, 0), withHelper(tx)]],
    ['is caught and refused', catching(withHelper, refuse)],
    ['is caught, with a result', catching(withHelper, () => 'cycle')],
    ['is caught, and keeps its writes', catching(endless(write), () => 'cycle')],
    ['is caught, and followed by another error in `tx`', catching(withHelper, (tx) => tx.get('no key'))],
    ['does not use the state', (tx) => [read(tx), endless(() => 0)(tx)]],
  ])('%s', async (_, rules) => {
    const order = await agreeOn(revision, (tx) => rules(tx), 0);
    expect(order.members[0].log).toHaveLength(1);
  });
});

describe('in revision 3', () => {
  const chain = (tx, length) => {
    read(tx);
    return length === 0 ? 0 : chain(tx, length - 1) + 1;
  };

  test.each([900, 1_023, 2_000, 5_000, 7_000, 9_000, 12_000])(
    'all members agree on a chain of %i links, which some of their stacks may hold',
    async (length) => {
      const order = await agreeOn(3, chain, length);
      expect(order.submit(length)).toMatchObject(
        length < 1_000
          ? { result: length }
          : { error: { message: expect.stringContaining('1000 nested calls') } },
      );
    },
  );

  test('the limit is exact, whatever the stack below the rules and the settings for stack traces', async () => {
    const readAt = (tx, frames) => {
      if (frames > 0) return [readAt(tx, frames - 1)][0];
      for (let i = 0; i < 32; i += 1) tx.get([]);
    };
    const order = await agreeOn(3, readAt, 0);
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    const accepted = [0, 500].flatMap((below) =>
      through(below, () => [DEEPEST, DEEPEST + 1].map((frames) => order.submit(frames).accepted)),
    );
    Error.stackTraceLimit = stackTraceLimit;
    expect(accepted).toEqual([true, false, true, false]);
  });

  test('built-in functions do not count, since optimised code can omit their frames', async () => {
    const readAt = (tx, frames) => {
      if (frames > 0) return Reflect.apply(Array.prototype.map, [frames - 1], [readAt.bind(null, tx)])[0];
      for (let i = 0; i < 32; i += 1) tx.get([]);
    };
    const order = await agreeOn(3, readAt, 0);
    expect([DEEPEST, DEEPEST + 1].map((frames) => order.submit(frames).accepted)).toEqual([true, false]);
  });

  test('rules cannot catch the limit', async () => {
    const order = await agreeOn(
      3,
      catching((tx) => chain(tx, 2_000), refuse),
      0,
    );
    expect(order.submit(0).code).toBe('exception');
  });
});

test.each([1, 2])('revision %i has no limit on nested calls', async (revision) => {
  const descend = (tx, length) => (length === 0 ? 0 : [read(tx), descend(tx, length - 1) + 1][1]);
  const order = await agreeOn(revision, descend, 2_000);
  expect(order.submit(2_000).result).toBe(2_000);
});
