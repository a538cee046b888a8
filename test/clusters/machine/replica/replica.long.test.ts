import { expect, test } from 'vitest';
import { QuorumcastError } from '../../../../src/base/quorumcast-error.ts';
import { machinesOf, replicate } from '../../../../src/clusters/member/replicate.ts';
import { createTestCluster } from '../../../../src/testing.ts';
import { verifyOutcome, verifyValue } from '../../../../src/verify.ts';
import { turns, watchProcess } from '../../../kit/node.ts';
import { bank, counter, Scene } from '../../../kit/scene.ts';

test('outcomes, values and absence are proven offline, and an idle cluster falls silent', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, bank());
  const [first, second] = scene.machines;
  const commands = [
    { to: 'ann', amount: 5 },
    { to: 'ann', amount: -1 },
  ];
  const [paid, refused] = await scene.settle(
    Promise.all(commands.map((one) => first.submitWithReceipt(one))),
  );
  expect([paid.result, refused.refused, refused.index]).toEqual([5, 'negative', paid.index]);
  for (const { receipt, index, ...claim } of [paid, refused])
    expect(verifyOutcome(receipt, { ...scene.trust, ...claim })).toMatchObject({ index, from: 'p0' });
  const later = await scene.settle(second.receipt(paid.index, { position: 1 }));
  expect(() =>
    verifyOutcome(later, { ...scene.trust, command: commands[1], refused: 'negative' }),
  ).not.toThrow();
  await expect(scene.settle(second.receipt(paid.index, { position: 2 }))).rejects.toMatchObject({
    code: 'ERR_NOT_FOUND',
  });

  const [ann, bob] = await scene.settle(
    Promise.all(['ann', 'bob'].map((name) => second.prove(['balance', name]))),
  );
  expect([ann.value, bob.value]).toEqual([5, undefined]);
  for (const proven of [ann, bob]) expect(verifyValue(proven, scene.trust).index).toBeGreaterThan(paid.index);
  expect(second.list({ prefix: ['balance'] })).toEqual([{ key: ['balance', 'ann'], value: 5 }]);
  expect(await scene.settle(first.diff('p1'))).toMatchObject({ keys: [], complete: true });

  await scene.pass(3_000);
  let frames = 0;
  const { channels } = scene.node(0);
  const take = channels.receive.bind(channels);
  channels.receive = (...frame) => {
    frames += 1;
    return take(...frame);
  };
  const ordered = scene.ordered();
  await scene.pass(12_000);
  expect([scene.ordered(), frames]).toEqual([ordered, 0]);
  expect(scene.status(0)).toMatchObject({
    state: 'running',
    ready: true,
    reasons: [],
    saved: ordered,
    lag: 0,
  });
  expect(scene.status(0).members.map(({ runtime }) => runtime)).toEqual(
    scene.ids.map(() => process.versions.node),
  );
});

test('after a loss of power `replicate` resolves with all that the member has confirmed', async () => {
  const scene = await Scene.open({ n: 1 });
  for (let total = 0; total < 6; total += 2) {
    await scene.replicate([0], counter());
    expect(scene.machines[0].state.total).toBe(total);
    await scene.submit(0, 1);
    await scene.until(() => scene.status(0).saved === scene.ordered());
    await scene.submit(0, 1);
    expect(scene.status(0).saved).toBeLessThan(scene.ordered());
    scene.servers[0].kill('before', true);
    await scene.start([0]);
  }
});

test('closing a node saves its machines, and says which calls had no effect', async () => {
  const scene = await Scene.open();
  await scene.replicate([0], counter());
  const [machine] = scene.machines;
  await scene.submit(0, 1);
  scene.stop([1, 2]);
  const sent = machine.submit(1).catch((error) => error);
  await scene.pass(100);
  await scene.settle(scene.node(0).close());
  expect(await sent).toMatchObject({ code: 'ERR_CLOSED', definite: false });
  await expect(machine.submit(1)).rejects.toMatchObject({ code: 'ERR_CLOSED', definite: true });
  expect(scene.states[0]).toEqual(['running', 'closed']);
  scene.stop([0]);
  await scene.start([0]);
  // A command that was saved is not applied again under other rules.
  await scene.replicate([0], { ...counter(), apply: () => expect.unreachable() });
  expect(scene.machines[0].state).toEqual({ total: 1 });
});

test('a machine waits while its disk is full, says so, and goes on', async () => {
  const scene = await Scene.open({ n: 1 });
  const { storage } = scene.node(0).ports;
  const open = storage.openState;
  let isFull = true;
  storage.openState = async (...what) => {
    const store = await open(...what);
    const commit = store.commit.bind(store);
    store.commit = (...writes) =>
      isFull ? Promise.reject(new QuorumcastError('ERR_STORAGE_FAILED', 'no space left')) : commit(...writes);
    return store;
  };
  await scene.replicate([0], bank());
  await scene.submit(0, { to: 'ann', amount: 1 });
  await scene.until(() => scene.status(0).state === 'waiting');
  expect(scene.status(0)).toMatchObject({ ready: false, saved: 0, waitsFor: [{ code: 'disk' }] });
  expect(scene.node(0).status().reasons.join()).toContain('no space left');
  expect(scene.node(0).consumers()).toEqual([]);
  isFull = false;
  await scene.until(() => scene.status(0).saved === scene.ordered());
  expect(scene.states[0]).toEqual(['running', 'waiting', 'running']);
  expect(await scene.submit(0, { to: 'ann', amount: 2 })).toBe(2);
});

test('a state of another order is refused, in the new form and as the file of an earlier release', async () => {
  const [scene, other] = [await Scene.open({ n: 1 }), await Scene.open({ n: 1, seed: 2 })];
  const file = { quorumcast: 'state', version: 1, index: 20, commands: 20, state: { total: 20 }, keys: [] };
  await other.settle(other.node(0).ports.storage.files.write('state.state.json', JSON.stringify(file)));
  const refusal = { code: 'ERR_DATA_DIR', message: expect.stringContaining('another cluster') };
  await expect(other.replicate([0], counter())).rejects.toMatchObject(refusal);
  await scene.replicate([0], counter());
  await scene.submit(0, 1);
  await scene.settle(scene.machines[0].close());
  for (const [path, copy] of scene.servers[0].disk.names)
    if (path.includes('state.state')) other.servers[0].disk.point(path, copy);
  await expect(other.replicate([0], counter())).rejects.toMatchObject(refusal);
});

test("a wrapper around the node is refused, and the node's machines are found by name", async () => {
  await using cluster = await createTestCluster({ ordered: true });
  const node = cluster.node(0);
  await expect(replicate(Object.create(node), counter())).rejects.toMatchObject({
    code: 'ERR_USAGE',
    hint: 'pass the node itself to `replicate`',
  });
  const machine = await replicate(node, counter());
  expect(await machine.submit(3)).toBe(3);
  expect([...machinesOf(node)]).toEqual([['state', machine]]);
  await machine.close();
  expect([machinesOf(node).size, node.status().machines]).toEqual([0, undefined]);
});

test('a test cluster moves its time for ticks and proofs, and one refused message takes no other with it', async () => {
  await using cluster = await createTestCluster({ ordered: true });
  const rules = { tickMs: 1_000, transact: (tx, key, { now }) => void tx.put([key], now) };
  const machines = await Promise.all([0, 1, 2].map((id) => replicate(cluster.node(id), rules)));
  await machines[0].submit('at');
  expect((await machines[0].prove(['at'])).value).toBeGreaterThan(0);

  const scene = await Scene.open({ n: 1 });
  await scene.replicate([0], { initial: () => ({}), apply: (_, text) => text.length });
  const calls = ['a', 'b'.repeat(9_000), 'cc'].map((text) =>
    scene.machines[0].submit(text).catch(({ code }) => code),
  );
  expect(await scene.settle(Promise.all(calls))).toEqual([1, 'ERR_PAYLOAD_TOO_LARGE', 2]);
});

test('the warning about a command comes before a program can exit on its outcome', async () => {
  const { warnings } = watchProcess();
  await using cluster = await createTestCluster({ ordered: true });
  const machine = await replicate(cluster.node(0), {
    initial: () => ({}),
    apply: () => new Map(),
  });
  await machine.submit(null);
  expect(warnings).toMatchObject([{ code: 'QUORUMCAST_JSON' }]);
});

test('a program that reads an outdated state is warned once, without a further command', async () => {
  const { warnings } = watchProcess();
  const scene = await Scene.open();
  await scene.replicate(scene.ids, {
    initial: () => ({ count: 0 }),
    apply: (state) => (state.count += 1),
    save: ({ count }) => count,
    load: (count) => ({ count }),
  });
  const [machine] = scene.machines;
  const held = machine.state;
  for (const _ of [1, 2]) {
    await scene.settle(machine.submit(null));
    await scene.pass(3_000);
  }
  expect([machine.state.count, warnings]).toEqual([2, []]);
  expect([held.count, held.count]).not.toContain(2);
  await turns();
  expect(warnings).toMatchObject([{ code: 'QUORUMCAST_RULES' }]);
});

test("a member whose throws have cost too much work is paused, and its plain object's calls all settle", async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, {
    initial: () => ({ text: 'x'.repeat(1_000_000), count: 0 }),
    apply(state, throws) {
      state.count += 1;
      if (throws) throw new Error('no');
      return state.count;
    },
  });
  const calls = Array.from({ length: 24 }, (_, at) => scene.machines[0].submit(at % 2 === 0).catch(() => 0));
  expect(await scene.settle(Promise.all(calls))).toEqual(calls.map((_, at) => (at % 2) * ((at + 1) / 2)));
});

test('the first status of a machine can be read after its node has closed', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, bank());
  await scene.settle(scene.machines[0].submit({ to: 'ann', amount: 5 }));
  await scene.settle(scene.node(0).close());
  expect(scene.machines[0].status()).toMatchObject({ state: 'closed', revision: 3 });
});
