import { expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { describeMessage } from '../../../../src/clusters/machine/executor/describe.ts';
import { Refusal } from '../../../../src/clusters/machine/executor/model/refusal.ts';
import { ownKey } from '../../../../src/clusters/machine/executor/state/own-keys.ts';
import { encodeKey } from '../../../../src/proof/trie/key.ts';
import { alone, epochOf, ID, Member, Order, revisionVote, thrownBy } from '../../../kit/executor.ts';

const LONG = JSON.stringify('x'.repeat(65_000));

const readTimes = (tx, times) => {
  for (let i = 0; i < times; i += 1) tx.get([]);
};
const READING = { transact: readTimes };

const revisionOf = ({ machine, epoch }) => machine.revisionIn(epoch).number;

const listOf = ({ machine }, commands) =>
  machine.pack(
    commands.map((command) => machine.prepare(command, undefined)),
    ID,
    1 << 20,
  ).payload;

/** A store with 10,000 long values, which share one string. It counts the entries that it gives out. */
function largeStore(value = LONG) {
  const entries = Array.from({ length: 10_000 }, (_, i) => [encodeKey(['row', i]), value]);
  const store = {
    given: 0,
    get: (key) => entries.find(([other]) => other === key)?.[1],
    range({ prefix, after, limit }) {
      const page = entries.filter(([key]) => key.startsWith(prefix) && key > after).slice(0, limit);
      store.given += page.length;
      return page;
    },
  };
  return store;
}

test.each([1, 2, 3].flatMap((f) => [1, 2, 3].map((more) => [3 * f + more, f])))(
  'of %i members %i cannot take up a revision, and one more does',
  async (n, f) => {
    const { order, member } = alone(READING);
    order.epoch = epochOf(n, f);
    const vote = revisionVote(order.machine);
    for (const liar of order.epoch.names.slice(-f)) for (const _ of [1, 2]) order.send(liar, vote);
    await member.restart(READING);
    expect(revisionOf(order)).toBe(1);
    order.send('p0', vote);
    await member.restart(READING);
    expect([revisionOf(order), order.machine.version]).toEqual([2, 1]);
    for (const name of order.epoch.names) order.send(name, vote);
    expect([order.machine.version, order.machine.readyMessage(order.epoch)]).toEqual([1, undefined]);
  },
);

test('a new machine takes revision 3 with its first message, and keeps it', async () => {
  const { order, member } = alone(READING);
  order.send('p1', 'a message for another reader');
  await member.restart(READING);
  expect(order.revise(3).submit(200_001).accepted).toBe(false);
  await member.restart(READING);
  expect(JSON.parse(member.store.get(ownKey('head'))).format).toBe(3);
});

test.each([
  [1, 'a command', (order) => order.submit(0)],
  [1, 'a command and a seal', (order) => [order.submit(0), order.seal()][1]],
  [2, 'the votes for revision 2', (order) => order.revise()],
])('a machine of revision %i that has had %s keeps it until its next version', async (before, _, use) => {
  const { order, member } = alone(READING);
  await use(order);
  order.epoch = epochOf(4, 1, 2);
  await member.restart({ versions: { 1: READING, 2: READING } });
  expect([order.revise(3).submit(1).accepted, revisionOf(order)]).toEqual([true, before]);
  const ready = order.machine.readyMessage(order.epoch);
  for (const name of order.epoch.names) order.send(name, ready);
  expect([order.machine.version, revisionOf(order)]).toEqual([2, 3]);
});

test('a new version takes no revision while members may run an earlier release', () => {
  const { order } = alone({ versions: { 1: READING, 2: READING } });
  order.epoch = { ...order.epoch, orderVersion: 5 };
  const ready = order.machine.readyMessage(order.epoch);
  for (const name of order.epoch.names) order.send(name, ready);
  expect([order.machine.version, revisionOf(order)]).toEqual([2, 1]);
});

test('votes for a revision end with their epoch', () => {
  const { order } = alone(READING);
  const vote = revisionVote(order.machine);
  expect(describeMessage(vote)).toMatch(/revision 2/);
  order.send('p3', vote);
  order.epoch = epochOf(4, 1, 2);
  order.send('p2', vote);
  expect(revisionOf(order)).toBe(1);
});

test('a vote yields to a new version, and is not taken for different rules', () => {
  const order = new Order(new Member({ versions: { 1: READING, 2: READING } }), new Member(READING));
  const [newer, older] = [order.machine.readyMessage(order.epoch), revisionVote(order.machine)];
  expect(describeMessage(newer)).toMatch(/version 2/);
  order.send('p1', older);
  expect(order.machine.upgrade(order.epoch)).toMatchObject({ waitingFor: order.epoch.names, differing: [] });
});

test('until the votes win, the machine has the roots that the release without revisions computes', async () => {
  const { order, member } = alone({
    transact(tx, times) {
      readTimes(tx, Math.abs(times));
      tx.put(['times'], times);
      if (times < 0) Date.now();
    },
  });
  const fingerprint = '5e715105e715105e715105e715100002';
  const vote = Buffer.from(`ff71756f72756dfe0105737461746505000200${fingerprint}`, 'hex');
  order.send('p3', vote);
  order.send('p1', listOf(order, [210_000, -60_000, 1]));
  const [log] = await order.seal();
  expect([log.length, toHex(member.store.root)]).toEqual([
    3,
    '03ea554ab2d6b5fafe3eee7d83af74103488bcc9955e2c7e74780f8239351527',
  ]);
  expect(Buffer.from(revisionVote(order.machine))).toEqual(vote);
});

test('the limit begins at the vote that wins, and the state then has a format that earlier releases refuse', async () => {
  const { order, member } = alone(READING);
  expect(order.submit(200_001).accepted).toBe(true);
  await order.seal();
  order.revise();
  expect(order.submit(200_001)).toMatchObject({
    code: 'exception',
    error: { message: expect.stringMatching(/200000 times/) },
  });
  expect(order.submit(200_000).accepted).toBe(true);
  await order.seal();
  expect(JSON.parse(member.store.get(ownKey('head'))).format).toBe(2);
});

test.each([
  ['go on', (tx) => tx.put(['after'], 1)],
  ['return', () => 'fine'],
  [
    'refuse',
    () => {
      throw new Refusal('mine');
    },
  ],
])('rules that catch the limit and %s are refused all the same', (_, then) => {
  const transact = (tx) => {
    tx.put(['before'], 1);
    try {
      for (;;) tx.get(['row', 0]);
    } catch {
      return then(tx);
    }
  };
  const { order } = alone({ transact }, { store: largeStore() });
  const { code, error } = order.revise().submit(0);
  expect([code, error.message]).toEqual(['exception', expect.stringMatching(/64 MiB/)]);
  expect(order.machine.read((view) => [view.get(['before']), view.get(['after'])])).toEqual([
    undefined,
    undefined,
  ]);
});

test('a range of 600 MiB is refused before it is loaded, in every revision and in a query', () => {
  const store = largeStore();
  const count = (view) => view.range({ prefix: ['row'] }).length;
  const { order } = alone({ transact: count, queries: { count } }, { store });
  const givenFor = (call) => {
    store.given = 0;
    return [call().message.match(/\d+ MiB/)[0], store.given];
  };
  expect(givenFor(() => thrownBy(() => order.machine.query('count', [])))).toEqual(['128 MiB', 3_072]);
  expect(givenFor(() => order.submit(0).error)).toEqual(['128 MiB', 3_072]);
  order.send('p0', order.machine.resumeMessage(1 << 21));
  expect(givenFor(() => order.revise().submit(0).error)).toEqual(['64 MiB', 2_048]);
});

test('a stored command that reads in a cycle ends before any vote', () => {
  const { order } = alone(READING);
  expect(order.submit(Number.MAX_SAFE_INTEGER).error.message).toMatch(/5000000 times/);
});

test('`onTick` and `migrate` have the limit too', () => {
  const endless = (tx) => readTimes(tx, Number.POSITIVE_INFINITY);
  const first = { ...READING, onTick: endless };
  const { order, member } = alone(first);
  order.revise().tick(1_000, 'p0', 'p1');
  expect(member.warnings).toEqual([expect.stringMatching(/onTick.*200000 times/)]);
  const next = alone({ versions: { 1: first, 2: { ...READING, migrate: endless } } }).order;
  for (const { from, payload } of order.messages.slice(0, 2)) next.send(from, payload);
  const ready = next.machine.readyMessage(next.epoch);
  const change = () => next.epoch.names.map((name) => next.send(name, ready));
  expect(thrownBy(change).message).toMatch(/migration.*200000 times/);
});

test('a range whose values would take a gigabyte when parsed is refused', () => {
  const store = largeStore(JSON.stringify(Array(21_000).fill({})));
  const transact = (tx, limit) => tx.range({ prefix: ['row'], limit }).length;
  const order = alone({ transact }, { store }).order.revise();
  expect(order.submit(100).error.message).toMatch(/4000000 objects/);
  expect(order.submit(2).result).toBe(2);
});

const overflow = () => {
  throw new RangeError('Maximum call stack size exceeded');
};
const OVERFLOWING_KEY = new Proxy([], { get: overflow });

/** Runs out of stack in `tx` at this depth, as processes do at different ones. */
const overflowAt = (depth, step) => (tx) => {
  for (let level = 0; level < depth; level += 1) step(tx, level);
  tx.get(OVERFLOWING_KEY);
};

const writeTimes = (tx, times) => {
  for (let i = 0; i < times; i += 1) tx.put([], 0);
};

test.each([
  [1, 'reads', (tx) => tx.get([]), 33],
  [1, 'writes', (tx, level) => tx.put([level], 0), 33],
  [2, 'reads seldom', (tx, level) => level % 100 === 0 && tx.get([]), 5],
  [2, 'reaches the limit on a deep stack', (tx) => readTimes(tx, 70), 5],
  [2, 'reaches the limit on writes on a deep stack', (tx) => writeTimes(tx, 7), 5],
])('in revision %i a recursion that %s costs the same at any depth', async (revision, _, step, applied) => {
  const order = new Order(
    ...[1_100, 3_000].map((depth) => new Member({ transact: overflowAt(depth, step) })),
  );
  if (revision === 2) order.revise();
  order.send('p3', listOf(order, Array(40).fill(0)));
  const [log, other] = await order.seal();
  expect([log.length, other]).toEqual([applied + 1, log]);
});

test('a stack overflow that the rules catch costs the same at any depth', async () => {
  const rulesAt = (depth) => ({
    transact(tx) {
      readTimes(tx, depth);
      try {
        tx.get(OVERFLOWING_KEY);
      } catch {
        throw new Refusal('too-deep');
      }
    },
  });
  const order = new Order(new Member(rulesAt(5_000)), new Member(rulesAt(9_000))).revise();
  order.send('p3', listOf(order, Array(40).fill(0)));
  const [log, other] = await order.seal();
  expect([log.length, other]).toEqual([6, log]);
});

test('a write is rolled back wherever in it the stack runs out', () => {
  // On its way back from the end of the stack it tries a write at each depth, until a hundred have succeeded.
  const transact = (tx) => {
    let [tried, written] = [0, 0];
    const descend = () => {
      try {
        descend();
      } catch {}
      if (written === 100) return;
      tried += 1;
      tx.put([tried], 0);
      written += 1;
    };
    tx.range();
    descend();
    throw new Refusal(tried > written ? 'overflowed' : 'never');
  };
  const { order, member } = alone({ transact });
  expect([order.submit(0).code, member.entries]).toEqual(['overflowed', []]);
});

test.each([
  [1, 'a recursion in memory, as in the release without revisions', overflow],
  [2, 'a date that the guard refuses', () => Date.parse('2030-02-30')],
])('in revision %i work is paid for in full if it ends in %s', async (revision, _, end) => {
  const { order } = alone({ transact: (tx) => [readTimes(tx, 100_000), end()] });
  if (revision === 2) order.revise();
  order.send('p3', listOf(order, Array(10).fill(0)));
  const [log] = await order.seal();
  expect(log).toHaveLength(3 + 1);
});
