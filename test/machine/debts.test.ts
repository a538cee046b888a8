import { expect, test } from 'vitest';
import { alone, ID, Member, Order } from './executor/kit.ts';
import { Scene } from './scene.ts';

/** A command reads a long value so many times: 100 times cost a fifth of what a member may owe. */
const reading = (onRun = (_: string): unknown => undefined) => ({
  initial: (tx) => tx.put(['long'], 'x'.repeat(65_000)),
  transact(tx, times, { from }) {
    onRun(from);
    for (let i = 0; i < times; i += 1) tx.get(['long']);
    tx.put(['count', from], (tx.get(['count', from]) ?? 0) + 1);
    return tx.get(['count', from]);
  },
});

const listOf = ({ machine }, command, count) =>
  machine.pack(new Array(count).fill(machine.prepare(command, undefined)), ID, 1 << 20).payload;

test.each([
  ['reads', (tx) => Array.from({ length: 100 }, () => tx.get(['long']).length).length],
  ['ranges', (tx) => Array.from({ length: 50 }, () => tx.range({ prefix: ['many'] }).length).length],
  ['writes', (tx) => Array.from({ length: 5_000 }, (_, i) => tx.put(['w', i], 1)).length],
])('a mebibyte of commands with many %s runs only as far as its bytes pay', (_, transact) => {
  const initial = (tx) => {
    tx.put(['long'], 'x'.repeat(65_000));
    for (let i = 0; i < 1_000; i += 1) tx.put(['many', i], i);
  };
  const { order, member } = alone({ initial, transact });
  const list = listOf(order, 0, 256);
  const resume = order.machine.resumeMessage(1 << 20);
  for (let bytes = 0; bytes < 1 << 20; bytes += list.length)
    for (const one of [list, resume]) order.send('p3', one);
  expect(member.of('leaf').length).toBeLessThan(10);
  expect(order.submit(0).accepted).toBe(true);
});

test('a pause outlasts a restart, and ends only when its member has paid or is forgiven, and says so', async () => {
  const members = [new Member(reading()), new Member(reading())];
  const order = new Order(...members);
  expect(order.send('p0', listOf(order, 100, 10)).at(-1)).toEqual({ kind: 'put-off', id: ID, position: 6 });
  await members[1].restart(reading());
  order.send('p0', order.machine.resumeMessage(100));
  expect(order.submit(0)).toBeUndefined();
  order.send('p0', order.machine.resumeMessage(1 << 20));
  expect(order.submit(0).result).toBe(7);
  order.send('p0', listOf(order, 100, 10));
  await order.seal();
  expect(order.submit(0)).toBeUndefined();
  order.send('p0', order.machine.resumeMessage(100));
  expect(order.submit(0).result).toBe(14);
  const [log, other] = await order.seal();
  expect(other).toEqual(log);
});

test('commands within the allowance leave no trace of it under the root', async () => {
  const { order, member } = alone(reading(), { sealWork: 4_194_304 });
  order.send('p1', listOf(order, 100, 4));
  await order.seal();
  const values = member.of('seal').flatMap(({ seal }) => [...seal.batch.writes.values()]);
  expect(values.join()).toMatch(/"asked"/);
  expect(values.join()).not.toMatch(/debts|paused/);
});

test('a list of expensive commands is applied whole, once and in its order, and the others get their turn meanwhile', async () => {
  const scene = await Scene.open();
  const ran = [];
  await scene.replicate(scene.ids, (id) => reading((from) => id === 2 && ran.push(from)));
  const commands = Array.from({ length: 600 }, (_, i) => (i < 20 ? 100 : 0));
  const results = commands.map((times) => scene.machines[0].submit(times));
  const synced = scene.machines[0].sync().then(() => scene.machines[0].get(['count', 'p0']));
  await scene.until(() => ran.length > 0);
  await scene.submit(1, 0);
  expect(await scene.settle(Promise.all(results))).toEqual(commands.map((_, i) => i + 1));
  expect(await scene.settle(synced)).toBe(600);
  expect(ran.indexOf('p1')).toBeLessThan(20);
  await scene.certified(scene.ids);
});
