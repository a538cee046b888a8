import { describe, expect, test } from 'vitest';
import type { StateMachine } from '../../../../src/clusters/machine/executor/rules/rules.ts';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../../../src/testing.ts';

/** The order as this node has it so far. */
async function orderAt(node: TestNode): Promise<readonly string[]> {
  const texts: string[] = [];
  const length = node.status().order?.ordered ?? 0;
  if (length === 0) return texts;
  for await (const delivery of node.ordered()) {
    expect(delivery.index).toBe(texts.length + 1);
    texts.push(delivery.text());
    if (texts.length === length) break;
  }
  return texts;
}

/** Breaks the cluster in many ways while its members broadcast, and mends it. */
async function shake(cluster: TestCluster, seed: number): Promise<void> {
  for (let i = 0; i < 12; i += 1) {
    const victim = (seed + i) % 3;
    cluster
      .node((victim + 1) % 4)
      .broadcast(`${seed}-${i}`)
      .catch(() => undefined);
    if (i % 3 === 0) cluster.crash(victim);
    if (i % 4 === 1) cluster.partition([[victim]]);
    for (let left = (seed + i) % 7; left > 0; left -= 1) cluster.step();
    await cluster.run(50 * (i % 3));
    if (i % 3 === 0) cluster.restart(victim);
    if (i % 4 === 3) cluster.heal();
  }
  cluster.heal();
  await cluster.settle();
}

describe('one order in virtual time', () => {
  test('all correct members read the same sequence, whatever fails and whoever lies', async () => {
    for (const liar of [undefined, 'equivocate', 'silent', 'withhold'] as const)
      for (let seed = 1; seed <= 4; seed += 1) {
        const byzantine = liar === undefined ? {} : { 3: liar };
        const cluster = await createTestCluster({ seed, ordered: true, limits: { window: 4 }, byzantine });
        await shake(cluster, seed);
        const correct = cluster.nodes.slice(0, liar === undefined ? 4 : 3);
        const [first = [], ...others] = await Promise.all(correct.map(orderAt));
        expect(first).toHaveLength(cluster.node(0).delivered.length);
        expect(first.length).toBeGreaterThan(0);
        for (const other of others) expect(other).toEqual(first);
      }
  });

  test('the same seed gives the same order', async () => {
    const run = async (seed: number): Promise<readonly string[]> => {
      const cluster = await createTestCluster({ seed, ordered: true });
      await shake(cluster, 2);
      return orderAt(cluster.node(0));
    };
    expect(await run(5)).toEqual(await run(5));
    expect(new Set((await Promise.all([1, 2, 3, 4, 5].map(run))).map(String)).size).toBeGreaterThan(1);
  });

  test('a message can be awaited until it has a place; if it cannot get one, the error says why', async () => {
    const cluster = await createTestCluster({ ordered: true });
    const [node] = cluster.nodes;
    const first = await node.broadcast('a', { waitFor: 'ordered' });
    expect(node.inspect(first)?.explain).toContain('Its index in the order is 1.');
    cluster.partition([[0, 1]]);
    const second = await node.broadcast('b');
    await expect(second.ordered()).rejects.toMatchObject({
      code: 'ERR_TIMEOUT',
      message: expect.stringMatching(/none came from p2 \(disconnected .*\) or p3/),
    });
    cluster.heal();
    await second.ordered();
    await cluster.settle();
    expect(await orderAt(cluster.node(3))).toEqual(['a', 'b']);
  });

  test('a named reader of the order continues after a crash', async () => {
    const cluster = await createTestCluster({ ordered: true });
    const [node] = cluster.nodes;
    await node.broadcastMany(['a', 'b', 'c'], { waitFor: 'ordered' });
    const next = async (): Promise<string | undefined> => {
      for await (const delivery of node.ordered({ consumer: 'ledger' })) {
        await delivery.ack();
        return delivery.text();
      }
      return undefined;
    };
    expect(await next()).toBe('a');
    cluster.crash(0);
    cluster.restart(0);
    expect(await next()).toBe('b');
    expect(node.consumers()).toMatchObject([{ name: 'ledger', lag: 1 }]);
    expect(await node.deleteConsumer('ledger')).toBe(true);
    expect(await next()).toBe('a');
    for await (const batch of node.orderedBatches({ from: 'o1' })) {
      expect(batch.payloads.map((payload) => new TextDecoder().decode(payload))).toEqual(['b', 'c']);
      break;
    }
  });

  test('is there only if the cluster has it', async () => {
    const cluster = await createTestCluster();
    expect(() => cluster.node(0).ordered()).toThrow(expect.objectContaining({ code: 'ERR_USAGE' }));
    expect(cluster.node(0).status().order).toBeUndefined();
    const sameAsNodes = await createTestCluster({ limits: { ordered: true } });
    expect(sameAsNodes.node(0).cluster.ordered).toBe(true);
  });
});

test('replicate gives all members of a test cluster one state, also after a crash', async () => {
  const account: StateMachine<{ left: number }, { pay: number }, number> = {
    initial: () => ({ left: 10 }),
    apply(state, { pay }) {
      if (pay > state.left) throw new Error(`only ${state.left} left`);
      state.left -= pay;
      return state.left;
    },
  };
  const cluster = await createTestCluster({ ordered: true, seed: 7 });
  const accounts = await Promise.all(cluster.nodes.map((node) => replicate(node, account)));
  const [first] = accounts;
  const paid = await Promise.allSettled(accounts.map((one) => one.submit({ pay: 4 })));
  expect(paid.map(({ status }) => status).sort()).toEqual([
    ...['fulfilled', 'fulfilled', 'rejected', 'rejected'],
  ]);
  cluster.crash(3);
  expect(await first?.submit({ pay: 1 })).toBe(1);
  cluster.restart(3);
  const again = await replicate(cluster.node(3), account);
  await again.sync();
  expect(again.state).toEqual({ left: 1 });
  expect(await again.submit({ pay: 1 })).toBe(0);
  await cluster.settle();
  expect(accounts.slice(0, 3).map(({ state }) => state.left)).toEqual([0, 0, 0]);
});
