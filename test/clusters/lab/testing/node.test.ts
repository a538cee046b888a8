import { expect, test } from 'vitest';
import type { QuorumcastNode } from '../../../../src/clusters/host/options/api.ts';
import { createNode } from '../../../../src/clusters/member/create-node/create-node.ts';
import { createTestCluster } from '../../../../src/testing.ts';
import { TestCluster } from '../../../kit/node.ts';

/** A program of somebody who knows `QuorumcastNode` alone: it pays, and says what it saw. */
async function pay(node: QuorumcastNode): Promise<readonly string[]> {
  const seen: string[] = [];
  node.addEventListener('state', ({ detail }) => seen.push(`state ${detail.to}`));
  node.addEventListener('agreement:decided', ({ detail }) => seen.push(`${detail.topic}: ${detail.value}`));
  await node.whenReady();
  const { seq } = await node.broadcast('5', { idempotencyKey: 'rent', waitFor: 'delivered' });
  for await (const delivery of node.deliveries({ consumer: 'ledger' })) {
    await delivery.ack();
    seen.push(`${delivery.senderName}#${delivery.seq} ${delivery.text()}`);
    break;
  }
  await node.broadcastMany(['6', '7'], { waitFor: 'delivered' });
  const reader = node.deliveries();
  await reader.next();
  const { value } = await node.agree('paid', true);
  seen.push(`paid ${value}, ${node.agreement('paid')?.state === undefined ? 'unknown' : 'known'}`);
  seen.push(`key used for #${node.usedKey('rent')?.seq === seq ? seq : 'nothing'}`);
  const { cluster, delivered, margin, consumers, streams } = node.status();
  seen.push(`n=${cluster.n} delivered ${delivered} margin ${margin} lag ${consumers.lag}`);
  seen.push(`${streams.length} streams, peers ${node.peers().length}, consumers ${node.consumers().length}`);
  expect(await node.deleteConsumer('ledger')).toBe(true);
  const report = await node.close();
  for await (const delivery of reader) seen.push(`at hand: ${delivery.text()}`);
  expect(await node.closed).toEqual(report);
  seen.push(`${node.state} ${report.clean} ${report.abandoned}`);
  return seen;
}

test('a program has the same results on a real node and on one in virtual time', async () => {
  const { cluster, identities } = new TestCluster({ members: 1 });
  const [identity] = identities;
  if (identity === undefined) throw new Error('one member');
  const real = await pay(await createNode({ cluster, identity, listen: '127.0.0.1:0', dataDir: false }));
  const virtual = await pay((await createTestCluster({ n: 1 })).node(0));
  expect(virtual).toEqual(real);
  expect(virtual).toEqual([
    'p0#1 5',
    'paid: 1',
    'paid 1, known',
    'key used for #1',
    'n=1 delivered 3 margin 0 lag 2',
    '1 streams, peers 0, consumers 1',
    'state closed',
    ...['at hand: 6', 'at hand: 7'],
    'closed true 0',
  ]);
});

test('a node in virtual time sends events', async () => {
  const cluster = await createTestCluster({ seed: 7, byzantine: { 3: 'equivocate' } });
  const [node] = cluster.nodes;
  const seen: string[] = [];
  node.addEventListener('peer:disconnect', ({ detail }) => seen.push(`${detail.name} ${detail.reason}`));
  node.addEventListener('peer:connect', ({ detail }) => seen.push(`${detail.name} is back`));
  node.addEventListener('instance:stalled', ({ detail }) => seen.push(`stalled ${detail.seq}`));
  node.addEventListener('state', ({ detail }) => seen.push(detail.to), { once: true });
  node.addEventListener('warning', ({ detail }) => seen.push(detail.code));
  const accused: string[] = [];
  for (const correct of cluster.nodes.slice(0, 3))
    correct.addEventListener('evidence', ({ detail }) => {
      accused.push(detail.name);
      expect(correct.evidence()).toMatchObject([{ first: expect.stringMatching(/^1970-/), proofs: [] }]);
    });
  await cluster.node(3).broadcast('forked');
  await cluster.settle();
  expect(new Set(accused)).toEqual(new Set(['p3']));
  cluster.partition([[0, 1]]);
  await node.broadcast('x');
  await cluster.run(10_000);
  expect(node.status().reasons).toContain('too few members are connected: nothing can be delivered');
  cluster.heal();
  expect(seen).toEqual([
    ...['p2 cut off', 'degraded', 'p3 cut off', 'quorum-lost', 'stalled 1', 'p2 is back', 'p3 is back'],
  ]);
});

test('a closed node can be restarted from its durable state', async () => {
  const cluster = await createTestCluster();
  const [node] = cluster.nodes;
  await node.broadcast('before', { idempotencyKey: 'k' });
  await node.close();
  await expect(node.broadcast('x')).rejects.toMatchObject({ code: 'ERR_CLOSED' });
  expect(node.peers().map(({ connected }) => connected)).toEqual([false, false, false]);
  cluster.restart(0);
  expect(await node.broadcast('before', { idempotencyKey: 'k' })).toMatchObject({ duplicate: true });
  await node.drain();
  await expect(node.broadcast('x')).rejects.toMatchObject({ code: 'ERR_CLOSED' });
  node.resume();
  await node.broadcast('after', { waitFor: 'delivered' });
  expect(node.delivered.map((delivery) => delivery.text())).toEqual(['before', 'after']);
});
