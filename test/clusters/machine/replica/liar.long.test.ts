import { expect, test } from 'vitest';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { BinaryMessages } from '../../../../src/clusters/machine/executor/model/messages.ts';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { counter, Scene } from '../../../kit/scene.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';

/** The notes in the order after this index, with their senders and indexes. */
async function notesAfter(scene, after: number) {
  const read = scene.node(0).ordered({ from: `o${after}` });
  const notes = [];
  for (let index = after + 1; index <= scene.ordered(); index += 1) {
    const { value } = await scene.settle(read.next());
    const text = value.json().control?.text;
    if (text !== undefined) notes.push({ index, from: value.senderName, ...JSON.parse(text) });
  }
  return notes;
}

test('a liar cannot complete an old vote once its voters have fetched the state', async () => {
  const scene = await Scene.open();
  await scene.replicate([0, 3], counter());
  await scene.submit(0, 5);
  await scene.trim(scene.ids);
  const before = scene.ordered();
  const hidden = [1, 2].map((id) => scene.node(id).channels);
  for (const own of hidden) own.receive = () => true;
  const begun = [1, 2].map((id) => scene.begin(id, counter()));
  await scene.pass(5_000);
  const votes = (await notesAfter(scene, before)).filter(({ vote }) => vote !== undefined).slice(-2);
  expect([votes.map(({ from }) => from).sort(), votes[0].vote]).toEqual([['p1', 'p2'], votes[1].vote]);
  for (const own of hidden) delete own.receive;
  await scene.settle(Promise.all(begun));
  await scene.pass(1_000);
  await scene.note(3, { vote: votes[0].vote });
  await scene.pass(2_000);
  expect(scene.correct.map((id) => scene.status(id).state)).toEqual(['running', 'running', 'running']);
  expect(await scene.submit(0, 1)).toBe(6);
  const ordered = scene.ordered();
  await scene.pass(15_000);
  expect(scene.ordered() - ordered).toBeLessThanOrEqual(4);
});

test('a member that is upgraded late proposes no new outcome log, whatever a liar says', async () => {
  const scene = await Scene.open();
  const upgrade = async (id) => {
    const index = await scene.say(0, { command: 0 });
    const file = { quorumcast: 'state', version: 1, index, commands: 0, state: { total: 0 }, keys: [] };
    await scene.settle(scene.node(id).ports.storage.files.write('state.state.json', JSON.stringify(file)));
    await scene.replicate([id], counter());
    await scene.pass(3_000);
  };
  for (const id of [0, 1, 3]) await upgrade(id);
  const { index } = await scene.settle(scene.machines[0].submitWithReceipt(0));
  await scene.settle(scene.machines[3].close());
  const hello = { kind: 'hello', runtime: '0.0.0', isImported: true };
  scene.impersonate(3, ({ kind }) => (kind === 'hello' ? hello : undefined));
  const before = scene.ordered();
  await upgrade(2);
  await scene.certified(scene.correct);
  expect((await notesAfter(scene, before)).filter(({ propose }) => propose !== undefined)).toEqual([]);
  await scene.settle(scene.machines[0].receipt(index));
});

test('a member without a data directory gets the state while a flood turns its log over', async () => {
  const world = new VirtualEpochs(4);
  await world.run(world.names, { dataDir: false, limits: { backlogMessages: 64 } });
  const [machine] = await world.settle(
    Promise.all(['p0', 'p1'].map((name) => replicate(world.node(name), counter()))),
  );
  await world.settle(machine.submit(5));
  const empty = Array.from({ length: 100 }, () => new Uint8Array(0));
  world.onStep = () => {
    if (world.nowMs % 50 === 0) void world.node('p3').broadcastMany(empty);
  };
  await world.until(() => world.node('p2').status().order.first > 1);
  const late = await world.settle(replicate(world.node('p2'), counter()), 8_000);
  expect(late.state).toEqual({ total: 5 });
});

const GIB = 2 ** 30;

test('a flood during a migration holds the member back before it fills the disk', async () => {
  const scene = await Scene.open({ n: 1 });
  const node = scene.node(0);
  let isOver = false;
  const transact = () => 0;
  // Each step fills a seal, whose commit takes virtual time.
  const migrate = (tx, step = 0) => {
    for (let i = 0; i < 70; i += 1) tx.put(['same'], 'x'.repeat(60_000));
    return isOver ? undefined : step + 1;
  };
  const { storage, clock } = node.ports;
  const open = storage.openState;
  storage.openState = async (...what) => {
    const store = await open(...what);
    const commit = store.commit.bind(store);
    store.commit = (...writes) =>
      new Promise((resolve) => clock.after(1_000, resolve)).then(() => commit(...writes));
    return store;
  };
  await scene.replicate([0], { versions: { 1: { transact }, 2: { transact, migrate } } });
  await scene.until(() => scene.status(0).state === 'waiting');
  await scene.settle(node.broadcast('other traffic', { waitFor: 'ordered' }));
  const ordered = scene.ordered();
  expect(node.machines.deliveredBytes).toBeGreaterThan('other traffic'.length);
  node.machines.delivered(GIB, 1);
  const held = node.broadcast('more', { waitFor: 'ordered' });
  await scene.pass(2_000);
  expect(scene.ordered()).toBe(ordered);
  isOver = true;
  await scene.settle(held);
});

test('a fetch that a flood outruns lets go of the log, and ends all the same', async () => {
  const scene = await Scene.open();
  await scene.replicate([0, 1], counter());
  await scene.submit(0, 5);
  await scene.trim(scene.ids);
  const { channels, machines } = scene.node(2);
  const take = channels.receive.bind(channels);
  channels.receive = (from, frame) => Buffer.from(frame).includes('pieces/state') || take(from, frame);
  const begun = scene.begin(2, counter());
  await scene.until(() => scene.status(2)?.waitsFor[0]?.code === 'pieces');
  await scene.settle(scene.node(3).broadcast('flood', { waitFor: 'ordered' }));
  await scene.pass(7_000);
  expect(machines.pinned).toBe(scene.status(0).seal.index);
  machines.delivered(GIB, 1);
  expect(machines.pinned).toBe(scene.ordered());
  await scene.trim([2]);
  delete channels.receive;
  await scene.settle(begun);
  expect(scene.machines[2].state).toEqual({ total: 5 });
});

test('the clocks of one liar in each of two epochs do not add up, also at a member that applies them late', async () => {
  const world = new VirtualEpochs(4);
  await world.run();
  const rules = { tickMs: 500, transact: (tx, _, { now }) => tx.put(['now'], now) };
  const start = (names) => world.settle(Promise.all(names.map((name) => replicate(world.node(name), rules))));
  const [first, second, away] = await start(['p0', 'p1', 'p2']);
  const lie = new BinaryMessages('state', MACHINE_PLATFORM).encode({ kind: 'tick', ms: 8e15 });
  await world.settle(first.submit(null));
  await world.settle(away.close());
  await world.order('p3', [lie]);
  await world.replace('p3', 'p4');
  await world.order('p4', [lie]);
  // The command waits until 2f+1 members report the time again.
  const submitted = first.submit(null);
  await world.pass(1_000);
  world.kill('p2');
  await world.run(['p2']);
  const machines = [first, second, ...(await start(['p2', 'p4']))];
  await world.settle(submitted);
  await world.settle(Promise.all(machines.map((machine) => machine.sync())));
  await world.pass(3_000);
  const now = first.get(['now']);
  expect(now).toBeLessThan(8e15);
  expect(machines.map((machine) => [machine.get(['now']), machine.status()])).toMatchObject(
    machines.map(() => [now, { state: 'running', repairs: 0, waitsFor: [] }]),
  );
});

test('a liar that says that a carried state began anew cannot stop a member that is upgraded late', async () => {
  const scene = await Scene.open();
  const upgrade = async (id) => {
    const index = await scene.say(0, { command: 0 });
    const file = { quorumcast: 'state', version: 1, index, commands: 0, state: { total: 0 }, keys: [] };
    await scene.settle(scene.node(id).ports.storage.files.write('state.state.json', JSON.stringify(file)));
    await scene.replicate([id], counter());
    await scene.pass(3_000);
  };
  await scene.trim([2]);
  for (const id of [0, 3]) await upgrade(id);
  await scene.settle(scene.machines[3].close());
  const hello = { kind: 'hello', runtime: '0.0.0', base: scene.status(0).outcomes.base, began: 'anew' };
  scene.impersonate(3, ({ asks }) => (asks ? hello : undefined));
  // Only p0 tells p2 that the state was carried over.
  await scene.replicate([2], counter());
  await upgrade(1);
  expect(await scene.submit(1, 1)).toBe(1);
});
