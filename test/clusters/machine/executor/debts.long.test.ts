import { describe, expect, test } from 'vitest';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { BinaryMessages } from '../../../../src/clusters/machine/executor/model/messages.ts';
import { allowReserved } from '../../../../src/node/calls/reserved.ts';
import { alone, epochOf, ID, Member, Order } from '../../../kit/executor.ts';
import { loaded } from '../../../kit/sandbox.ts';
import { Scene } from '../../../kit/scene.ts';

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
  await scene.submit(3, 0);
  await scene.certified(scene.ids);
  ran.length = 0;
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

test('a member that runs a machine alone is not paused for ever', async () => {
  const scene = await Scene.open();
  await scene.replicate([0], reading());
  const results = Array.from({ length: 20 }, () => scene.machines[0].submit(100));
  expect((await scene.settle(Promise.all(results))).at(-1)).toBe(20);
});

describe('with renewals', () => {
  const messages = new BinaryMessages('state', MACHINE_PLATFORM);
  const renew = (renewal = 0) => messages.encode({ kind: 'renew', renewal });
  const RESUME = messages.encode({ kind: 'resume', padding: 500_000 });
  const padded = (list) => allowReserved(Buffer.concat([list, Buffer.alloc(500_000, ' ')]));

  async function shared(rules, n = 4) {
    const members = [new Member(rules), new Member(rules)];
    const order = new Order(...members);
    order.epoch = epochOf(n);
    await order.revise(3).seal();
    return { order, members, entries: () => members[0].of('leaf').length };
  }

  test('padding pays for no fuel', async () => {
    // Copying takes little time for its fuel.
    const transact = '() => { const bytes = new Uint8Array(1 << 20); for (;;) bytes.copyWithin(0, 1); }';
    const { order, entries } = await shared(loaded(`{ transact: ${transact} }`));
    for (let i = 0; i < 5; i += 1)
      for (const one of [padded(listOf(order, 0, 2)), RESUME]) order.send('p3', one);
    expect(entries()).toBe(2);
  });

  test('padding pays for a limited amount of other work', async () => {
    const { order, entries } = await shared(reading());
    for (let i = 0; i < 20; i += 1)
      for (const one of [padded(listOf(order, 1_000, 1)), RESUME]) order.send('p3', one);
    expect(entries()).toBe(5);
    expect(order.submit(0).accepted).toBe(true);
  });

  test('a small command is charged for all its fuel', async () => {
    const { order } = await shared(loaded('{ transact() { for (let i = 0; i < 300; i++); } }'));
    order.send('p3', listOf(order, 0, 256));
    const { writes } = order.machine.save().batch;
    const { debts } = JSON.parse([...writes.values()].find((value) => value.includes('"debts"')));
    expect(debts[0][1]).toBeGreaterThan(256 * 100);
  });

  test.each([4, 5, 6, 7, 10])('it takes f+1 of %i members to renew, and a request counts once', async (n) => {
    const { order, members } = await shared(reading(), n);
    const { f, names } = order.epoch;
    expect(order.machine.renewMessage(order.epoch)).toBeUndefined();
    order.send('p0', listOf(order, 100, 10));
    expect(order.machine.renewMessage(order.epoch)).toEqual(renew());
    for (const name of [...names.slice(0, f), 'p0', 'former']) order.send(name, renew());
    order.send(names[f], renew(1));
    expect(order.machine.renewMessage(order.epoch)).toBeUndefined();
    expect(order.machine.resumeMessage(100)).toBeUndefined();
    await members[1].restart(reading());
    order.send(names[f], renew());
    order.send('p0', order.machine.resumeMessage(100));
    order.send('p0', listOf(order, 100, 10));
    for (const name of names) order.send(name, renew());
    expect(order.machine.renewMessage(order.epoch)).toEqual(renew(1));
    expect(order.machine.read((view) => view.get(['count', 'p0']))).toBe(12);
    const [log, other] = await order.seal();
    expect(other).toEqual(log);
  });

  test('a survivor whose request was still open renews alone in the next epoch', async () => {
    const { order } = await shared(reading());
    order.send('p0', listOf(order, 100, 10));
    order.send('p0', renew());
    order.epoch = epochOf(1, 0, 2);
    expect(order.machine.renewMessage(order.epoch)).toEqual(renew());
    order.send('p0', renew());
    expect(order.machine.renewMessage(order.epoch)).toBeUndefined();
    order.send('p0', order.machine.resumeMessage(100));
    expect(order.submit(0).accepted).toBe(true);
  });

  test('clock reports that are queued up run one allowance of deadlines, and a renewal runs the next', async () => {
    const { initial, transact } = reading();
    const { order } = await shared({
      initial,
      tickMs: 1_000,
      transact: (tx) => Array.from({ length: 100 }, (_, i) => tx.wakeAt(1, [i])).length,
      onWake: (tx) => void transact(tx, 100, { from: 'wake' }),
    });
    const woken = () => order.machine.read((view) => view.get(['count', 'wake']));
    order.tick(1_000, 'p0', 'p1', 'p2');
    order.submit(0);
    for (let i = 0; i < 20; i += 1) order.tick(1_000, 'p3');
    expect(woken()).toBe(6);
    for (const name of ['p0', 'p1']) order.send(name, renew());
    expect(woken()).toBe(12);
    expect(order.submit(0).accepted).toBe(true);
  });
});

describe('replicas with renewals', () => {
  async function sharedBy(ids: number[]) {
    const scene = await Scene.open();
    await scene.replicate(ids, reading());
    await scene.submit(0, 0);
    await scene.pass(10_000);
    const burst = () =>
      Promise.all(Array.from({ length: 20 }, () => scene.machines[0].submit(100))).then((all) => all.at(-1));
    return { scene, burst };
  }

  test('get through several allowances if only f+1 of them run, and then fall silent', async () => {
    const { scene, burst } = await sharedBy([0, 1]);
    expect(await scene.settle(burst())).toBe(21);
    await scene.pass(10_000);
    const ordered = scene.ordered();
    await scene.pass(10_000);
    expect(scene.ordered()).toBe(ordered);
  });

  test('say how many they need if too few are left, and go on when another starts late', async () => {
    const { scene, burst } = await sharedBy([0, 1]);
    await scene.settle(scene.machines[1].close());
    const last = burst();
    await scene.pass(10_000);
    expect(scene.status(0).waitsFor).toContainEqual({
      code: 'backlog',
      members: [],
      text: expect.stringContaining('until 2 members run the machine'),
    });
    await scene.replicate([2], reading());
    expect(await scene.settle(last)).toBe(21);
  });
});
