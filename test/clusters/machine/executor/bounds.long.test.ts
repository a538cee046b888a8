import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { alone, ID, Member, Order } from '../../../kit/executor.ts';

const MIB = 1_048_576;
const COUNTER = { initial: () => ({ n: 0 }), apply: (state) => ({ z: ++state.n, a: 'é' }) };

test('a large state is warned of, and is saved only after as much work as that costs', async () => {
  let saves = 0;
  const save = (state) => ++saves && state;
  const { order, member } = alone(
    { ...COUNTER, initial: () => ({ text: 'x'.repeat(9 * MIB), n: 0 }), save },
    { sealWork: 4 * MIB },
  );
  await order.seal();
  expect(member.of('warning')[0].warning).toMatchObject({ hint: expect.stringContaining('transact') });
  for (let i = 0; i < 8; i += 1) order.submit('y'.repeat(MIB));
  expect(saves).toBe(1);
  order.submit('y'.repeat(MIB));
  expect([saves, member.of('seal').at(-1).seal.batch.writes.size]).toEqual([2, 3]);
});

test('long keys and results of one member are forgotten where released versions forget them', async () => {
  const rules = { initial: () => ({ n: 0 }), apply: (state) => void ++state.n };
  const { order, member } = alone(rules);
  // With "{}" for its outcome each counts 4 MiB, of 16.
  const submit = (i, more = 0) => order.submit(0, `${i}`.padEnd(4 * MIB - 2 + more));
  for (const i of [1, 2, 3, 4, 1]) submit(i);
  await member.restart(rules);
  expect(order.machine.state.n).toBe(4);
  submit(5, 1);
  submit(3);
  expect(order.machine.state.n).toBe(5);
  submit(2);
  expect(order.machine.state.n).toBe(6);
});

test('a result that is longer than that limit is remembered until the next key', () => {
  const { order } = alone({ initial: () => 0, apply: (_, length) => 'x'.repeat(length) });
  order.submit(17 * MIB, 'key');
  expect(order.submit(1, 'key').error.code).toBe('ERR_IDEMPOTENCY_CONFLICT');
  order.submit(1, 'another');
  expect(order.submit(1, 'key').result).toBe('x');
});

test('a member that imports a released state has, after a new beginning, the root of one that replayed', async () => {
  const replayed = new Member(COUNTER);
  const order = new Order(replayed);
  order.submit(0, 'forgotten'.padEnd(16 * MIB), 'p0');
  order.submit({ b: 1, 10: 1, 9: 1 }, 'k');
  order.send('p1', order.machine.askMessage());
  const command = createHash('sha256').update('{"9":1,"10":1,"b":1}').digest('hex');
  const keys = [['p0', [['k', { command, outcome: { result: { z: 2, a: 'é' } } }]]]];
  const imported = new Member(COUNTER, { imported: { state: { n: 2 }, keys } });
  order.members.unshift(imported);
  for (const member of order.members) member.note(member.machine.rebase(3));
  expect(order.submit({ b: 1, 10: 1, 9: 1 }, 'k').result).toEqual({ z: 2, a: 'é' });
  const [log, other] = await order.seal();
  expect(other.slice(-3)).toEqual(log);
});

test('the keys of a member are bounded in number and bytes, in memory and in the store', async () => {
  const rules = { transact: (_, length, { index }) => (length === 0 ? index : `${index}`.padEnd(length)) };
  const { order, member } = alone(rules);
  const isKnown = (length, key) => Number(order.submit(length, key).result) < order.messages.length;
  for (let from = 0; from < 10_250; from += 250) {
    const list = Array.from({ length: 250 }, (_, i) => order.machine.prepare(0, `k${from + i}`));
    order.send('p0', order.machine.pack(list, ID, 1 << 20).payload);
  }
  await member.restart(rules);
  expect([isKnown(0, 'k250'), isKnown(0, 'k249')]).toEqual([true, false]);
  for (let i = 0; i < 100; i += 1) order.submit(60_000, `long${i}`);
  await member.restart(rules);
  expect([isKnown(60_000, 'long31'), isKnown(60_000, 'long30')]).toEqual([true, false]);
  expect(member.store.size).toBeLessThan(4_194_304 / 16_384 + 8);
});

test('a flood of the shortest commands pays more than a mebibyte for each seal', () => {
  const { order, member } = alone({ transact() {} });
  const commands = new Array(256).fill(order.machine.prepare(0, undefined));
  const { payload } = order.machine.pack(commands, ID, 1 << 20);
  for (let bytes = 0; bytes < 1 << 20; bytes += payload.length) order.send('p3', payload);
  expect([member.of('leaf').length, member.of('seal').length]).toEqual([32_768, 0]);
});

test('the depth of a command does not multiply the cost of its length', () => {
  const { order } = alone({ initial: () => 0, apply: (_, command) => command });
  const processorMs = (levels) => {
    const command = `${'[{"1":'.repeat(levels)}"€${'x'.repeat(MIB)}"${'}]'.repeat(levels)}`;
    const before = process.cpuUsage();
    const steps = order.send('p3', `{"machine":"state","key":"${levels}","command":${command}}`);
    expect(steps[0].kind).toBe('leaf');
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1_000;
  };
  const shallowMs = processorMs(1);
  expect(processorMs(500)).toBeLessThan(10 * shallowMs);
});
