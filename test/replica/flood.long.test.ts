import { join } from 'node:path';
import { expect, test } from 'vitest';
import { replicate } from '../../src/node/index.ts';
import { TestCluster } from '../node/kit.ts';
import { counter, Scene } from './scene.ts';

/** Records the states that the machines of these nodes go to. */
function statesAt(nodes) {
  const states = new Set();
  for (const node of nodes) node.addEventListener('machine:state', ({ detail }) => states.add(detail.to));
  return states;
}

test('without data directories a burst far beyond the backlog takes no replica its place', async () => {
  const [flooder, ...nodes] = await new TestCluster({ ordered: true }).startAll(() => ({
    dataDir: false,
    limits: { backlogMessages: 1_024 },
  }));
  const states = statesAt(nodes);
  const machines = await Promise.all(nodes.map((node) => replicate(node, counter())));
  await machines[0].submit(1);
  const empty = Array.from({ length: 4_096 }, () => new Uint8Array(0));
  await Promise.all(Array.from({ length: 8 }, () => flooder.broadcastMany(empty)));
  await flooder.broadcast('{"machine":"state","command":1}', { waitFor: 'ordered' });
  await Promise.all(machines.map((machine) => machine.sync()));
  expect([machines.map(({ state }) => state.total), [...states]]).toEqual([[2, 2, 2], ['running']]);
}, 60_000);

test('a slow replica holds back its member, and leaves the event loop free', async () => {
  const stage = new TestCluster({ members: 1, ordered: true });
  const node = await stage.start(0, { dataDir: join(stage.folder, 'p0') });
  let [inThisTurn, mostInOneTurn, applied] = [0, 0, 0];
  const machine = await replicate(node, {
    initial: () => ({}),
    apply() {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
      applied += 1;
      if (inThisTurn++ === 0) setImmediate(() => (inThisTurn = 0));
      mostInOneTurn = Math.max(mostInOneTurn, inThisTurn);
    },
  });
  const commands = Array.from({ length: 50 }, () => '{"machine":"state","command":1}');
  let lagWhenBehind: number | undefined;
  // A list for each turn of the event loop is ten times what the replica can apply.
  while (applied < 1_500) {
    await node.broadcastMany(commands, { waitFor: 'ordered' });
    if (applied >= 700) lagWhenBehind ??= machine.status().lag;
  }
  expect(machine.status().lag).toBeLessThanOrEqual(lagWhenBehind + 2 * commands.length);
  expect(mostInOneTurn).toBeLessThanOrEqual(6);
}, 60_000);

test('a log on disk keeps what a running replica has not saved, whatever its retention', async () => {
  const scene = await Scene.open({ n: 1 });
  const { storage } = scene.node(0).ports;
  const open = storage.openState;
  let release: () => void;
  const isFast = new Promise((resolve) => (release = resolve));
  storage.openState = async (...what) => {
    const store = await open(...what);
    const commit = store.commit.bind(store);
    store.commit = (...writes) => isFast.then(() => commit(...writes));
    return store;
  };
  await scene.replicate([0], counter());
  await scene.submit(0, 1);
  const filler = Array.from({ length: 100 }, () => new Uint8Array(8_000));
  await scene.done(scene.node(0).broadcastMany(filler, { waitFor: 'ordered' }));
  await scene.run(25_000);
  expect(scene.node(0).status().order.first).toBe(1);
  release();
  await scene.until(() => scene.node(0).status().order.first > 1);
});
