import { describe, expect, test } from 'vitest';
import { isHousekeeping } from '../../../../src/clusters/machine/executor/describe.ts';
import { alone, epochOf, Member, Order } from '../../../kit/executor.ts';
import { OFFERS, OFFERS_SOURCE } from '../../../kit/offers.ts';
import { loaded } from '../../../kit/sandbox.ts';

const CLOCK = { tickMs: 0, transact: (_tx, _command, { now }) => now };
const QUORUM = ['p0', 'p1', 'p2'];

function rest(order, ms, ...names) {
  for (const name of names) order.send(name, order.machine.tickMessage(ms, 'rest'));
}

/** The time that a command of p0 sees; undefined if it is put off. */
function seen(order) {
  order.send('p0', order.machine.resumeMessage(1_000));
  return order.submit(0)?.result;
}

test.each([1, 2, 3].flatMap((f) => [1, 2, 3].map((more) => [3 * f + more, f])))(
  'n=%i, f=%i: liars can neither use an old time, nor hold it, nor move it',
  (n, f) => {
    const { order } = alone(CLOCK);
    order.epoch = epochOf(n, f);
    const [liars, correct] = [order.epoch.names.slice(0, f), order.epoch.names.slice(f)];
    rest(order, 100, ...correct);
    order.tick(100, ...liars);
    order.tick(9_000, ...correct.slice(0, f));
    expect(seen(order)).toBeUndefined();
    order.tick(9_000, correct[f]);
    expect(seen(order)).toBe(9_000);
    order.tick(9_500, ...correct);
    rest(order, 1e12, ...liars);
    expect(seen(order)).toBe(9_500);
    order.epoch = epochOf(n, f, 2);
    expect(seen(order)).toBeUndefined();
  },
);

test('under regular ticks a rest leaves no trace, as in earlier releases', async () => {
  const logs = [(machine) => machine.tickMessage(7_000, 'rest'), () => 'other'].map((message) => {
    const { order } = alone({ ...CLOCK, tickMs: 1_000 });
    order.tick(100, ...QUORUM);
    for (const name of QUORUM) order.send(name, message(order.machine));
    return order.seal();
  });
  expect(await logs[0]).toEqual(await logs[1]);
});

test('deadlines run once and in order, alike as functions, in the engine and over restarts', async () => {
  const restarted = new Member(OFFERS);
  const order = new Order(new Member(OFFERS), new Member(loaded(OFFERS_SOURCE)), restarted);
  order.tick(100, ...QUORUM);
  await restarted.restart(OFFERS);
  for (const [id, forMs] of [
    ['later', 900],
    ['b', 20],
    ['b', 20],
    ['a', 20],
    ['bad', 15],
    ['z', 10],
  ])
    order.submit({ id, forMs });
  order.submit({ id: 'refused', forMs: 5, refuses: true });
  expect(order.machine.nextDeadline).toBe(110);
  await restarted.restart(OFFERS);
  rest(order, 120, ...QUORUM);
  expect(order.members[0].entries).toEqual([
    [['lapsed'], ['z', 'a', 'b'].map((id) => [id, 120])],
    [['offer', 'bad'], 'p0'],
    [['offer', 'later'], 'p0'],
  ]);
  expect(order.members[0].warnings).toEqual([expect.stringMatching(/`onWake` .* bad offer/)]);
  expect(order.machine.nextDeadline).toBe(1_000);
  const [first, ...others] = await order.seal();
  expect(others).toEqual([first, first]);
});

test('a report runs a bounded number of deadlines, can pause between them, and leaves out those that they name', () => {
  let calls = 0;
  const { order } = alone({
    initial(tx) {
      for (let i = 0; i <= 10_000; i += 1) tx.wakeAt(1, [i]);
    },
    transact() {},
    onWake(tx, [i]) {
      calls += 1;
      if (i === 10_000) tx.wakeAt(0, [i]);
    },
  });
  rest(order, 5, 'p0');
  const message = { ...order.messages[0], from: 'p1', index: 2 };
  order.machine.apply(message, () => calls === 3);
  expect([calls, order.machine.next.kind]).toEqual([3, 'resume']);
  order.machine.resume();
  expect(calls).toBe(10_000);
  rest(order, 5, 'p2');
  expect(calls).toBe(10_001);
});

describe.each([
  ['functions', (source) => new Function(`return ${source}`)()],
  ['agreed rules', loaded],
])('%s', (_, rulesOf) => {
  const errorsOf = (more, commands) => {
    const { order } = alone(rulesOf(`{ transact: (tx, args) => tx.wakeAt(...args), ${more} }`));
    order.tick(100, ...QUORUM);
    return commands.map((args) => order.submit(args).error?.message).join('\n');
  };

  test('a deadline needs a time, a short key and a handler', () => {
    const commands = [[1.5, []], ['5', []], [-1, []], [5], [5, ['x'.repeat(490)]], [5, ['x'.repeat(489)]]];
    expect(errorsOf('onWake() {}', commands)).toMatch(
      /^(.*whole number.*\n){3}.*an array.*\n.*492 bytes.*\n$/,
    );
    expect(errorsOf('tickMs: 0', [[5, []]])).toMatch(/cannot name a deadline/);
  });

  test('onWake can go on with its work by naming its own deadline again', () => {
    const { order } = alone(
      rulesOf(`{
        initial: (tx) => tx.wakeAt(100, ['\\ufeffpages']),
        transact() {},
        onWake(tx, key, { now }) {
          tx.put(['done'], (tx.get(['done']) ?? 0) + 1);
          if (tx.get(['done']) < 3) tx.wakeAt(now, key);
        },
      }`),
    );
    rest(order, 100, ...QUORUM, ...QUORUM);
    expect(order.members[0].entries).toEqual([[['done'], 3]]);
  });
});

test('no command passes for housekeeping', () => {
  const { order } = alone(CLOCK);
  const own = [
    order.machine.tickMessage(1, 'rest'),
    order.machine.askMessage(),
    '{"machine":"a","sync":"1"}',
  ];
  const others = [order.packed(1), '{"machine":"a","sync":"1","command":1}', 'text', '', [0xff]];
  expect([...own, ...others].filter((payload) => isHousekeeping(Buffer.from(payload)))).toEqual(own);
});
