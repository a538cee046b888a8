import { expect, test } from 'vitest';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { allowReserved } from '../../../../src/node/calls/reserved.ts';
import { TestCluster } from '../../../kit/node.ts';
import { counter, Scene } from '../../../kit/scene.ts';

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
  await flooder.broadcast(allowReserved(Buffer.from('{"machine":"state","command":1}')), {
    waitFor: 'ordered',
  });
  await Promise.all(machines.map((machine) => machine.sync()));
  expect([machines.map(({ state }) => state.total), [...states]]).toEqual([[2, 2, 2], ['running']]);
});

test('slow rules leave the event loop free', async () => {
  const node = await new TestCluster({ members: 1, ordered: true }).start(0);
  let [inThisTurn, mostInOneTurn] = [0, 0];
  const machine = await replicate(node, {
    initial: () => ({}),
    apply() {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
      if (inThisTurn++ === 0) setImmediate(() => (inThisTurn = 0));
      mostInOneTurn = Math.max(mostInOneTurn, inThisTurn);
    },
  });
  await Promise.all(Array.from({ length: 100 }, () => machine.submit(1)));
  expect(mostInOneTurn).toBeLessThanOrEqual(10);
});

test('one message of slow commands leaves it free too, and a replica that closes meanwhile applies it once', async () => {
  const cluster = new TestCluster({ members: 1, ordered: true });
  const node = await cluster.start(0, { dataDir: `${cluster.folder}/p0` });
  let [inThisTurn, mostInOneTurn] = [0, 0];
  const rules = {
    transact(tx) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
      if (inThisTurn++ === 0) setImmediate(() => (inThisTurn = 0));
      mostInOneTurn = Math.max(mostInOneTurn, inThisTurn);
      tx.put(['count'], (tx.get(['count']) ?? 0) + 1);
      return tx.get(['count']);
    },
  };
  const machine = await replicate(node, rules);
  const submit = () => Array.from({ length: 100 }, () => machine.submit(null));
  expect(await Promise.all(submit())).toEqual(Array.from({ length: 100 }, (_, i) => i + 1));
  expect(mostInOneTurn).toBeLessThanOrEqual(10);
  const second = Promise.allSettled(submit());
  while (machine.get(['count']) === 100) await new Promise(setImmediate);
  expect(machine.get(['count'])).toBeLessThan(200);
  await Promise.all([machine.close(), second]);
  expect((await replicate(node, rules)).get(['count'])).toBe(200);
});

test('the entries that have waited for a commit enter the outcome log over many turns', async () => {
  const node = await new TestCluster({ members: 1, ordered: true }).start(0);
  const { storage } = node.ports;
  const open = storage.openState.bind(storage);
  let release: () => void;
  const released = new Promise((resolve) => (release = resolve));
  let begin: () => void;
  const begun = new Promise((resolve) => (begin = resolve));
  storage.openState = async (...what) => {
    const store = await open(...what);
    const commit = store.commit.bind(store);
    store.commit = async (writes, ...rest) => {
      if ([...writes.values()].includes('"held"')) await Promise.all([begin(), released]);
      return commit(writes, ...rest);
    };
    return store;
  };
  const machine = await replicate(node, { transact: (tx, value) => tx.put(['last'], value) });
  await Promise.all([machine.submit('held'), begun]);
  await Promise.all(Array.from({ length: 10_000 }, (_, i) => machine.submit(i)));
  const size = () => node.status().machines[0].outcomes.size;
  expect(size()).toBeLessThan(10);
  release();
  const steps = [];
  for (let before = size(); before < 10_000; before = size()) {
    await new Promise(setImmediate);
    steps.push(size() - before);
  }
  expect(Math.max(...steps)).toBeLessThanOrEqual(2_048);
});

test('a replica whose commits hang keeps its log whatever the retention, holds back its member, and says so', async () => {
  const scene = await Scene.open({ n: 1 });
  const node = scene.node(0);
  const { storage } = node.ports;
  const open = storage.openState;
  let release: () => void;
  const released = new Promise((resolve) => (release = resolve));
  storage.openState = async (...what) => {
    const store = await open(...what);
    const commit = store.commit.bind(store);
    store.commit = (...writes) => released.then(() => commit(...writes));
    return store;
  };
  await scene.replicate([0], counter());
  const filler = Array.from({ length: 100 }, () => new Uint8Array(8_000));
  await scene.settle(node.broadcastMany(filler, { waitFor: 'ordered' }));
  const calls = [];
  scene.onStep = () => {
    if (scene.nowMs % 100 === 0) calls.push(scene.machines[0].submit(1));
  };
  await scene.until(() => scene.status(0).state === 'lagging');
  const ordered = scene.ordered();
  await scene.pass(15_000);
  expect(node.status().order).toMatchObject({ first: 1, ordered });
  expect(scene.status(0)).toMatchObject({ ready: false, waitsFor: [{ code: 'backlog' }] });
  scene.onStep = () => undefined;
  release();
  expect((await scene.settle(Promise.all(calls))).at(-1)).toBe(calls.length);
  await scene.until(() => node.status().order.first > 1);
  expect(scene.states[0]).toEqual(['running', 'lagging', 'running']);
});
