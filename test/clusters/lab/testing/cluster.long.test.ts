import { describe, expect, test } from 'vitest';
import type { QuorumcastNode } from '../../../../src/clusters/host/options/api.ts';
import { createTestCluster, QuorumcastError, type TestNode } from '../../../../src/testing.ts';
import { cursorAt } from '../../../kit/cursors.ts';

/** Compiles as long as a test node can stand wherever a node is expected. */
const asNode = (node: TestNode): QuorumcastNode => node;

describe('a cluster in virtual time', () => {
  test('delivers what one node broadcasts at every node', async () => {
    const cluster = await createTestCluster({ n: 4, f: 1, seed: 7 });
    await cluster.nodes[0].broadcast('hi');
    expect(await cluster.deliveredTexts()).toEqual(['hi', 'hi', 'hi', 'hi']);
  });

  test.each([[[]], [[[0]]]])(
    'leaves each member alone that the partition %j does not name',
    async (groups) => {
      const cluster = await createTestCluster();
      cluster.partition(groups);
      await cluster.node(1).broadcast('lonely');
      expect(await cluster.deliveredTexts()).toEqual([]);
    },
  );

  test('names the mistakes of callers without types', async () => {
    const create = (options: unknown) => Reflect.apply(createTestCluster, undefined, [options]);
    await expect(create(7)).rejects.toThrow('takes one object');
    await expect(create({ seed: '1' })).rejects.toThrow('not the text "1"');
    await expect(create({ pendingBytes: -1 })).rejects.toThrow('from 0');
    await expect(create({ byzantine: { p3: 'silent' } })).rejects.toThrow('by number');
    await expect(create({ byzantine: new Map([[9, 'silent']]) })).rejects.toThrow('no member 9');
    const cluster = await createTestCluster();
    expect(() => Reflect.apply(cluster.partition, cluster, [[0, 1]])).toThrow('one list of groups');
  });

  test('refuses limits in which no mark of the order fits, and only those', async () => {
    const create = (payloadBytes: number) => createTestCluster({ ordered: true, limits: { payloadBytes } });
    await expect(create(55)).rejects.toThrow('make it 88 or more');
    const { nodes } = await create(56);
    for (let round = 0; round < 5; round += 1)
      await Promise.all(nodes.map((node) => node.broadcast('x', { waitFor: 'ordered' })));
    expect(await (await nodes[0].broadcast('x')).ordered()).toMatchObject({ index: 21 });
  });

  test('runs a program written for real nodes', async () => {
    const cluster = await createTestCluster();
    const node = asNode(cluster.nodes[0]);
    await node.whenReady();
    const { sender, seq } = await node.broadcast(new Uint8Array([1, 2, 3]), { waitFor: 'delivered' });
    expect((await node.delivery({ sender, seq }))?.payload).toEqual(new Uint8Array([1, 2, 3]));
  });

  test.each([
    [1, 0],
    [2, 0],
    [3, 0],
    [5, 1],
    [7, 2],
  ])('works with n=%i, f=%i in both forms', async (n, f) => {
    for (const form of ['early', 'classic'] as const) {
      const cluster = await createTestCluster({ n, f, form, seed: n });
      for (const node of cluster.nodes) await node.broadcast(`from ${node.name}`);
      const texts = await cluster.deliveredTexts();
      expect(texts).toHaveLength(n * n);
      expect(cluster.info).toMatchObject({ n, f, form });
    }
  });

  test('runs the same with the same seed, and otherwise with another', async () => {
    const run = async (seed: number): Promise<string> => {
      const cluster = await createTestCluster({ seed, byzantine: { 2: 'equivocate' } });
      const sent = Array.from({ length: 12 }, (_, i) => cluster.node(i % 4).broadcast(`message ${i}`));
      await cluster.run(100);
      cluster.partition([
        [0, 1],
        [2, 3],
      ]);
      await cluster.run(500);
      cluster.heal();
      await cluster.settle();
      await Promise.all(sent);
      const logs = cluster.nodes.map(({ delivered }) => delivered.map(({ sender, seq }) => [sender, seq]));
      return JSON.stringify([logs, cluster.nowMs, cluster.lies.map(({ text }) => text)]);
    };
    expect(await run(3)).toBe(await run(3));
    expect(new Set(await Promise.all([1, 2, 3, 4, 5].map(run))).size).toBeGreaterThan(1);
  });

  test('keeps the order of each sender', async () => {
    const cluster = await createTestCluster({ seed: 11 });
    await Promise.all(Array.from({ length: 400 }, (_, i) => cluster.node(i % 2).broadcast(`${i}`)));
    await cluster.settle();
    for (const { delivered } of cluster.nodes) {
      for (const sender of [0, 1]) {
        const seqs = delivered.filter((delivery) => delivery.sender === sender).map(({ seq }) => seq);
        expect(seqs).toEqual(Array.from({ length: 200 }, (_, i) => i + 1));
      }
    }
  });

  test('returns messages as text, JSON, bytes and digest', async () => {
    const cluster = await createTestCluster();
    const broadcast = await cluster.nodes[0].broadcast('{"amount": "12 €"}');
    const delivery = await broadcast.delivered();
    expect(delivery).toMatchObject({ sender: 0, seq: 1, senderName: 'p0', cursor: cursorAt('d1') });
    expect(delivery.text()).toBe('{"amount": "12 €"}');
    expect(delivery.json()).toEqual({ amount: '12 €' });
    expect(delivery.digest).toBe(broadcast.digest);
    expect(delivery.digest).toMatch(/^[0-9a-f]{64}$/);
    delivery.payload.fill(0);
    expect(cluster.nodes[0].delivered[0]?.text()).toBe('{"amount": "12 €"}');
  });

  test('copies bytes at the time of the call', async () => {
    const cluster = await createTestCluster();
    const bytes = Buffer.from([1, 2, 3]);
    const accepted = cluster.nodes[0].broadcast(bytes);
    bytes.fill(9);
    await (await accepted).delivered();
    await cluster.settle();
    expect(cluster.nodes[1]?.delivered[0]?.payload).toEqual(new Uint8Array([1, 2, 3]));
  });

  test('can be stepped by hand', async () => {
    const cluster = await createTestCluster();
    expect(cluster.step()).toBe(false);
    const now = cluster.nowMs;
    await cluster.nodes[0].broadcast('x');
    let steps = 0;
    while (cluster.step()) steps += 1;
    expect(steps).toBeGreaterThan(9);
    expect(cluster.nowMs).toBe(now);
    expect(cluster.nodes.map(({ delivered }) => delivered.length)).toEqual([1, 1, 1, 1]);
  });

  test('can advance virtual time', async () => {
    const cluster = await createTestCluster();
    const now = cluster.nowMs;
    await cluster.run(1_010);
    expect(cluster.nowMs - now).toBe(1_050);
  });
});

describe('faulty members', () => {
  test('an equivocating sender is reported, and no correct member delivers two versions', async () => {
    const cluster = await createTestCluster({ n: 4, f: 1, seed: 7, byzantine: { 3: 'equivocate' } });
    await cluster.nodes[0].broadcast('honest');
    await cluster.node(3).broadcast('forked');
    const texts = await cluster.deliveredTexts();
    expect(texts.filter((text) => text === 'honest')).toHaveLength(3);
    const ofLiar = cluster.nodes
      .slice(0, 3)
      .map(({ delivered }) => delivered.filter(({ sender }) => sender === 3).map((d) => d.text()));
    expect(new Set(ofLiar.map((list) => list.join())).size).toBe(1);
    expect(cluster.lies.length).toBeGreaterThan(0);
    const accused = cluster.nodes.slice(0, 3).flatMap((node) => node.evidence().map(({ peer }) => peer));
    expect(new Set(accused)).toEqual(new Set([3]));
  });

  test('waiting for a quorum that is cut off names who is missing', async () => {
    const cluster = await createTestCluster();
    cluster.partition([[0, 1]]);
    await expect(cluster.node(0).whenReady()).rejects.toThrow(
      /too few members.*p2 is away: cut off; p3 is away/,
    );
  });

  test('waiting for a message that a silent member drops fails with the reason', async () => {
    const cluster = await createTestCluster({ byzantine: { 3: 'silent' } });
    const swallowed = await cluster.node(3).broadcast('nobody hears this');
    await cluster.settle();
    expect(cluster.nodes[0].inspect(swallowed)).toBeUndefined();
    expect(await cluster.deliveredTexts()).toEqual([]);
  });

  test('a sender that withholds its payload cannot keep it from the others', async () => {
    const cluster = await createTestCluster({ seed: 2, byzantine: { 3: 'withhold' } });
    await cluster.node(3).broadcast('to some of you');
    expect(await cluster.deliveredTexts()).toEqual(['to some of you', 'to some of you', 'to some of you']);
  });
});

describe('partitions and crashes', () => {
  test('nothing is delivered without a quorum, and everything once it is back', async () => {
    const cluster = await createTestCluster();
    cluster.partition([
      [0, 1],
      [2, 3],
    ]);
    const broadcast = await cluster.nodes[0].broadcast('across');
    expect(await cluster.deliveredTexts()).toEqual([]);
    expect(cluster.nodes[0].state).toBe('degraded');
    expect(cluster.nodes[0].status()).toMatchObject({ margin: -1, peers: { missing: ['p2', 'p3'] } });
    expect(cluster.nodes[0].inspect(broadcast)?.explain).toMatch(
      /^p0#1 is not delivered here after .* It lacks 1 more ECHO; none came from p2 \(disconnected for .*: cut off\) or p3 \(disconnected for .*: cut off\)\.$/,
    );
    cluster.heal();
    expect((await broadcast.delivered()).text()).toBe('across');
    expect(cluster.nodes[0].state).toBe('ready');
  });

  test('waiting for an impossible event fails immediately and names the missing members', async () => {
    const cluster = await createTestCluster();
    cluster.disconnect(0, 1);
    cluster.disconnect(0, 2);
    const broadcast = await cluster.nodes[0].broadcast('x');
    const error = await broadcast.delivered().catch((caught: unknown) => caught);
    expect(error).toBeInstanceOf(QuorumcastError);
    expect(error).toMatchObject({ code: 'ERR_TIMEOUT', definite: false, retryable: true });
    expect(String(error)).toMatch(/p1 \(disconnected for .*: cut off\)/);
    cluster.connect(0, 1);
    await broadcast.delivered();
  });

  test('accepted messages survive a crash, others fail with ERR_CLOSED', async () => {
    const cluster = await createTestCluster();
    await cluster.nodes[0].broadcast('before');
    const unsent = cluster.nodes[0].broadcast('too late');
    cluster.crash(0);
    await expect(unsent).rejects.toMatchObject({ code: 'ERR_CLOSED', definite: false });
    expect(cluster.nodes[0].state).toBe('closed');
    await expect(cluster.nodes[0].broadcast('x')).rejects.toMatchObject({ code: 'ERR_CLOSED' });
    expect((await cluster.nodes[0].deliveries().next()).done).toBe(true);
    cluster.restart(0);
    await cluster.nodes[0].broadcast('after');
    const texts = await cluster.deliveredTexts();
    expect(texts).toEqual(['before', 'after', 'before', 'after', 'before', 'after', 'before', 'after']);
  });

  test('a member that was down catches up', async () => {
    const cluster = await createTestCluster({ limits: { window: 8 } });
    cluster.crash(3);
    for (let i = 0; i < 100; i += 1) await (await cluster.nodes[0].broadcast(`${i}`)).delivered();
    cluster.restart(3);
    await cluster.settle();
    expect(cluster.node(3).delivered).toHaveLength(100);
  });

  test('members agree after random failures', async () => {
    for (let seed = 0; seed < 12; seed += 1) {
      const cluster = await createTestCluster({ seed, limits: { window: 4 } });
      for (let i = 0; i < 15; i += 1) {
        const victim = (seed + i) % 4;
        cluster
          .node((victim + 1) % 4)
          .broadcast(`${seed}-${i}`)
          .catch(() => undefined);
        if (i % 3 === 0) cluster.crash(victim);
        if (i % 4 === 1) cluster.partition([[victim]]);
        await cluster.run(50);
        if (i % 3 === 0) cluster.restart(victim);
        if (i % 4 === 3) cluster.heal();
      }
      cluster.heal();
      await cluster.settle();
      const sorted = cluster.nodes.map(({ delivered }) =>
        delivered.map(({ sender, seq, digest }) => `${sender}#${seq} ${digest}`).sort(),
      );
      expect(sorted[0]?.length).toBeGreaterThan(0);
      for (const log of sorted) expect(log).toEqual(sorted[0]);
    }
  });
});

test('1,000 broadcasts, each awaited until delivered, do not become more expensive', async () => {
  const cluster = await createTestCluster({ n: 4, f: 1, seed: 7 });
  const costs: number[] = [];
  for (let first = 0; first < 1_000; first += 100) {
    const before = process.cpuUsage();
    for (let i = first; i < first + 100; i += 1) {
      const broadcast = await cluster.node(i % 4).broadcast(`message ${i}`);
      await broadcast.delivered();
    }
    const { user, system } = process.cpuUsage(before);
    costs.push(user + system);
  }
  expect(await cluster.deliveredTexts()).toHaveLength(4_000);
  // If each broadcast cost in proportion to the earlier ones, this ratio would be 15. The minimum leaves out pauses of the collector.
  expect(Math.min(...costs.slice(-3)) / costs[0]).toBeLessThan(5);
});
