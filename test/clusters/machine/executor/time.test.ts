import { expect, test } from 'vitest';
import { alone, epochOf, thrownBy, transacted } from '../../../kit/executor.ts';

const CLOCK = { tickMs: 1_000, transact: (_tx, _command, { now }) => now };

test.each([1, 2, 3].flatMap((f) => [1, 2, 3].map((more) => [3 * f + more, f])))(
  'of %i members %i can neither advance the time nor hold it back',
  (n, f) => {
    const { order } = alone(CLOCK);
    order.epoch = epochOf(n, f);
    const [liars, correct] = [order.epoch.names.slice(-f), order.epoch.names.slice(0, -f)];
    order.tick(8e15, ...liars);
    expect(order.submit(0, 'key').code).toBe('no-time');
    order.tick(5_000, 'p0');
    expect(order.submit(0, 'key').result).toBe(5_000);
    order.tick(0, ...liars);
    expect(order.machine.now).toBe(5_000);
    order.tick(6_000, ...correct.slice(0, f + 1));
    expect(order.submit(0).result).toBe(6_000);
  },
);

test('clocks survive a restart but not their epoch, and the time survives both', async () => {
  const { order, member } = alone(CLOCK);
  order.tick(5_000, 'p0');
  await member.restart(CLOCK);
  order.tick(8e15, 'p3');
  order.epoch = epochOf(4, 1, 2);
  order.tick(8e15, 'p2');
  expect(order.machine.now).toBe(5_000);
});

test('`onTick` serves a deadline, and runs once for an interval however finely a liar moves the time', () => {
  const calls = [];
  const { order, member } = alone({
    transact: (tx, due) => tx.put(['due', due], true),
    onTick(tx, now) {
      calls.push(now);
      for (const { key } of tx.range({ prefix: ['due'], limit: 10 })) if (key[1] <= now) tx.delete(key);
    },
  });
  order.tick(1_000, 'p0', 'p1');
  order.submit(2_500);
  order.tick(3_000, 'p0');
  for (let ms = 1_001; ms < 3_500; ms += 1) order.tick(ms, 'p3');
  expect(calls).toEqual([1_000, 2_000, 3_000]);
  expect([member.entries, member.of('leaf').length]).toEqual([[], 2]);
});

test('an exception in `onTick` leaves no trace, and is reported once', () => {
  const onTick = (tx) => [tx.put(['a'], 1), Date.now()];
  const { order, member } = alone({ ...CLOCK, onTick });
  for (const ms of [1_000, 2_000]) order.tick(ms, 'p0', 'p1');
  expect([member.entries, member.warnings]).toEqual([[], [expect.stringMatching(/onTick.*Date\.now/)]]);
});

test.each([
  [() => Date.now(), 'context.now'],
  [() => new Date(), 'context.now'],
  [() => Date(), 'context.now'],
  [() => performance.now(), 'context.now'],
  [() => process.hrtime.bigint(), 'context.now'],
  [() => new Date(2030, 1), 'UTC'],
  [() => new Date(0).getHours(), 'UTC'],
  [() => new Date('2030-01-31T12:00'), '12:00:00Z'],
  [() => Date.parse('31 Jan 2030'), '12:00:00Z'],
  [() => Math.random(), 'context.id()'],
  [() => crypto.randomUUID(), 'context.id()'],
  // biome-ignore lint/style/useExponentiationOperator: the operator cannot be guarded
  [() => Math.pow(1.05, 10), 'whole numbers'],
  [() => Math.log(3), 'whole numbers'],
  [() => new Intl.Collator(), 'compare texts'],
  [() => 'a'.localeCompare('b'), 'compare texts'],
  [() => (1).toLocaleString(), 'compare texts'],
  [() => setTimeout(() => undefined), 'wakeAt'],
])('the guard refuses %s with a hint', (transact, hint) => {
  expect(transacted(transact).error.cause.hint).toContain(hint);
});

test('the guard lets exact work pass, and the store use its clock', () => {
  const store = { range: () => [], get: () => void Date.now() };
  const transact = (tx) => [
    tx.get(['a']) ?? Math.sqrt(9),
    new Date(Date.UTC(2030, 0)).toISOString(),
    new Date('2030-01-31T12:00:00Z') instanceof Date,
  ];
  expect(alone({ transact }, { store }).order.submit(0).result).toEqual([
    3,
    '2030-01-01T00:00:00.000Z',
    true,
  ]);
});

test('the guard restores everything, also after a failure of the store, and what was kept works again', () => {
  const globals = () => [Date, Intl, Math.random, setTimeout, String.prototype.localeCompare, process.hrtime];
  const before = globals();
  let kept: () => number;
  const store = { get: () => undefined, range: ({ prefix }) => (prefix.includes('bad') ? null.x : []) };
  const transact = (tx) => {
    kept = Date.now;
    tx.range({ prefix: ['bad'] });
  };
  expect(thrownBy(() => alone({ transact }, { store }).order.submit(0))).toBeInstanceOf(TypeError);
  expect(globals().map((one, i) => one === before[i])).not.toContain(false);
  expect(kept()).toBeGreaterThan(0);
});
