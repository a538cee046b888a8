import { expect, test } from 'vitest';
import { alone, epochOf } from '../../../kit/executor.ts';

const clock = (tickMs) => ({ tickMs, transact: (_tx, _command, { now }) => now });
const SIZES = [1, 2, 3].flatMap((f) => [1, 2, 3].map((more) => [3 * f + more, f]));

function start(rules, n = 4, f = 1, revision = 3) {
  const { order, member } = alone(rules);
  order.epoch = epochOf(n, f);
  order.revise(revision);
  const rest = (ms, ...names) => {
    for (const name of names) order.send(name, order.machine.tickMessage(ms, 'rest'));
  };
  /** The time at which a command runs; undefined if it is put off. */
  const timeOfCommand = () => {
    order.send('p0', order.machine.resumeMessage(1_000));
    return order.submit(0)?.result;
  };
  return { order, member, rest, timeOfCommand, names: order.epoch.names };
}

test.each(SIZES)('of %i members, %i liars cannot use the tick of a member that went away', async (n, f) => {
  const { order, member, rest, timeOfCommand, names } = start(clock(0), n, f);
  const [away, liars, asked, others] = [
    names.slice(0, 1),
    names.slice(-f),
    names.slice(1, f + 1),
    names.slice(f + 1, -f),
  ];
  for (let second = 1; second < 9; second += 1) order.tick(1_000 * second, ...names);
  expect(timeOfCommand()).toBe(8_000);
  rest(9_000, ...asked, ...others);
  await member.restart(clock(0));
  for (let second = 120; second < 130; second += 1) {
    order.tick(9_000, ...liars);
    order.tick(1_000 * second, ...asked);
    expect(timeOfCommand()).toBeUndefined();
  }
  // One tick of the absent member that was under way all the time does not help either.
  order.tick(9_000, ...away);
  expect(timeOfCommand()).toBeUndefined();
  order.tick(130_000, ...asked, ...others, ...away);
  expect(timeOfCommand()).toBe(130_000);
});

test('a liar that keeps the machine from resting gains nothing', () => {
  const { order, rest, timeOfCommand, names } = start(clock(0));
  order.tick(1_000, ...names);
  rest(1_000, 'p1');
  for (let second = 2; second < 60; second += 1) {
    order.tick(1_000, 'p3');
    order.tick(1_000 * second, 'p0');
  }
  expect(timeOfCommand()).toBeUndefined();
});

test('a stored order of revision 2 still runs the command at the old time', () => {
  const { order, rest, timeOfCommand } = start(clock(0), 4, 1, 2);
  order.tick(1_000, 'p1', 'p2', 'p3');
  rest(1_000, 'p1');
  order.tick(120_000, 'p0');
  expect(timeOfCommand()).toBe(1_000);
});

test.each(SIZES)(
  'of %i members, %i liars cannot keep the machine from waking, nor can wrong clocks',
  (n, f) => {
    const { order, rest, timeOfCommand, names } = start(clock(0), n, f);
    for (let second = 1; second <= 20; second += 1) {
      for (const [i, name] of names.slice(0, -f).entries()) {
        order.tick(1_000 * second + 60_000 * i, name);
        rest(0, ...names.slice(-f));
        order.tick(8e15, ...names.slice(-f));
      }
      if (second >= 3) expect(timeOfCommand()).toBeGreaterThan(0);
    }
  },
);

test.each(SIZES)('of %i members, %i liars cannot run a command at a first time of their choice', (n, f) => {
  const { order, timeOfCommand, names } = start(clock(1_000), n, f);
  order.tick(1, ...names.slice(-f));
  order.tick(120_000, ...names.slice(0, f));
  expect([order.machine.now, timeOfCommand()]).toEqual([1, undefined]);
  order.tick(120_000, `p${f}`);
  expect(timeOfCommand()).toBe(120_000);
});

const changeEpoch = (order) => {
  order.epoch = { ...order.epoch, number: 2 };
};
const changeVersion = (order) => {
  const ready = order.machine.readyMessage(order.epoch);
  for (const name of order.epoch.names) order.send(name, ready);
};

test.each(
  [0, 1_000].flatMap((tickMs) => [
    [tickMs, 'epoch', changeEpoch],
    [tickMs, 'version', changeVersion],
  ]),
)(
  'with tickMs %i, commands after a change of %s wait for ticks that were sent after it',
  async (tickMs, _, change) => {
    const rules = { versions: { 1: clock(tickMs), 2: clock(tickMs) } };
    const { order, member, timeOfCommand, names } = start(rules);
    order.tick(1_000, ...names);
    change(order);
    expect(timeOfCommand()).toBeUndefined();
    await member.restart(rules);
    order.tick(2_000, ...names);
    expect(timeOfCommand()).toBeUndefined();
    await member.restart(rules);
    order.tick(120_000, 'p0', 'p1', 'p2');
    expect(timeOfCommand()).toBe(120_000);
  },
);
