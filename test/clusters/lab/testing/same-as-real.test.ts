import { describe, expect, test } from 'vitest';
import { isError } from '../../../../src/base/realm.ts';
import type { QuorumcastNode } from '../../../../src/clusters/host/options/api.ts';
import { createTestCluster } from '../../../../src/testing.ts';
import { TestCluster } from '../../../kit/node.ts';
import { until } from '../../../kit/until.ts';

type Call = (node: QuorumcastNode) => unknown;

/** What a program may ask of a node, sensible or not. Later calls see what earlier ones did. */
const CALLS: Readonly<Record<string, Call>> = {
  'a message': (node) => node.broadcast('x', { idempotencyKey: 'k', waitFor: 'delivered' }),
  'its repetition': (node) => node.broadcast('x', { idempotencyKey: 'k' }),
  'another one under its key': (node) => node.broadcast('y', { idempotencyKey: 'k' }),
  'a number': (node) => node.broadcast(5 as never),
  'half a character': (node) => node.broadcast('\ud800'),
  'a buffer': (node) => node.broadcast(new ArrayBuffer(3) as never),
  'two megabytes': (node) => node.broadcast('x'.repeat(2_000_000)),
  'an unknown waitFor': (node) => node.broadcast('x', { waitFor: 'soon' as never }),
  'a long key': (node) => node.broadcast('x', { idempotencyKey: 'k'.repeat(1_000) }),
  'an aborted message': (node) => node.broadcast('x', { signal: AbortSignal.abort() }),
  'two messages': (node) => node.broadcastMany(['a', 'b'], { waitFor: 'delivered' }),
  'no messages': (node) => node.broadcastMany([]),
  'a text for a list': (node) => node.broadcastMany('abc' as never),
  'a list with a number': (node) => node.broadcastMany(['a', 5 as never]),
  'the first delivery': (node) => node.deliveries({ from: 'start' }).next(),
  'no cursor': (node) => node.deliveries({ from: 'x' }).next(),
  'a later cursor': (node) => node.deliveries({ from: 'd99' }).next(),
  'a nameless consumer': (node) => node.deliveries({ consumer: '' }).next(),
  'one order': (node) => node.ordered().next(),
  consumers: (node) => node.consumers(),
  'deleting no consumer': (node) => node.deleteConsumer('x'),
  'a used key': (node) => node.usedKey('k'),
  'an unused key': (node) => node.usedKey('none'),
  'one delivery': (node) => node.delivery({ sender: node.id, seq: 1 }),
  'a later delivery': (node) => node.delivery({ sender: node.id, seq: 1_000 }),
  'a delivery of nobody': (node) => node.delivery({ sender: 9 as never, seq: 1 }),
  'the state of a message': (node) => node.inspect({ sender: node.id, seq: 1 })?.phase,
  'the state of message 0': (node) => node.inspect({ sender: node.id, seq: 0 }),
  'no topic': (node) => node.agree('', true),
  'a value that is none': (node) => node.agree('topic', 5 as never),
  'an aborted agreement': (node) => node.agree('topic', true, { signal: AbortSignal.abort() }),
  'an unknown agreement': (node) => node.agreement('none'),
  'no agreements': (node) => node.agreements(0),
  'skipping an own message': (node) => node.skip({ sender: node.id, seq: 1 }),
  'skipping a message of nobody': (node) => node.skip({ sender: 9 as never, seq: 1 }),
  'a quorum': (node) => node.whenReady(),
  'an unknown option': (node) => node.drain({ timeoutMs: 5 } as never),
  'an aborted drain': (node) => node.drain({ signal: AbortSignal.abort() }),
  state: (node) => [node.state, ...node.status().reasons],
  peers: (node) => node.peers().map(({ name, connected, reason }) => [name, connected, reason]),
  status: (node) => {
    const { margin, stalled, pending, peers, delivered } = node.status();
    return { margin, stalled, pending, peers, delivered };
  },
};

/** Results without times, errors by what programs decide on. */
async function resultOf(call: Call, node: QuorumcastNode): Promise<unknown> {
  try {
    const text = JSON.stringify(await call(node), (key, value) => (key === 'deliveredAt' ? '' : value));
    return text === undefined ? undefined : JSON.parse(text);
  } catch (error) {
    if (!isError(error) || !('code' in error)) return String(error);
    const { code, definite, retryable } = error as unknown as Record<string, unknown>;
    return { code, definite, retryable };
  }
}

async function resultsOf(node: QuorumcastNode): Promise<Record<string, unknown>> {
  const results: Record<string, unknown> = {};
  for (const [name, call] of Object.entries(CALLS)) results[name] = await resultOf(call, node);
  return results;
}

/** A member is asked, drained, asked, closed, and asked once more; then the last member, which does not dial it. */
async function play(node: QuorumcastNode, last: QuorumcastNode, wait: typeof until) {
  const events: string[] = [];
  for (const { name } of [node, last]) {
    const one = name === node.name ? node : last;
    one.addEventListener('state', ({ detail }) => events.push(`${name} ${detail.to}: ${detail.reason}`));
    one.addEventListener('peer:disconnect', ({ detail }) =>
      events.push(`${name} lost ${detail.name}: ${detail.reason}`),
    );
  }
  const running = await resultsOf(node);
  await node.drain();
  const draining = await resultsOf(node);
  const { delivered } = node.status();
  const { clean, abandoned } = await node.close();
  const closed = await resultsOf(node);
  await wait(() => last.state === 'degraded' && last.status().delivered === delivered);
  return { running, draining, closed, left: await resultsOf(last), report: { clean, abandoned }, events };
}

describe('a node in virtual time', () => {
  test.each([false, true])(
    'answers every call as a real one, in every state, with one order: %s',
    async (ordered) => {
      const real = await new TestCluster({ ordered }).startAll();
      const cluster = await createTestCluster({ ordered });
      const expected = await play(real[0], real.at(-1) ?? real[0], until);
      const results = await play(cluster.node(0), cluster.node(3), async () => {
        await cluster.settle();
        return 0;
      });
      expect(results).toEqual(expected);
      expect(results.closed['skipping an own message']).toMatchObject({ code: 'ERR_CLOSED' });
      expect(results.left['peers']).toContainEqual(['p0', false, 'shutting-down']);
      expect(results.events).toEqual([
        'p0 draining: asked to drain',
        'p0 closed: asked to close',
        'p3 lost p0: shutting-down',
        'p3 degraded: missing p0',
      ]);
    },
  );

  test('is told apart from a killed one and from one behind a cut', async () => {
    const cluster = await createTestCluster({ n: 7 });
    const reasons = (id: number) => cluster.nodes[id]?.peers().map(({ reason }) => reason);
    await cluster.node(0).close();
    cluster.crash(1);
    cluster.disconnect(2, 6);
    expect(reasons(6)).toEqual(['shutting-down', 'crashed', 'cut off', '', '', '']);
    await cluster.close();
    expect(reasons(5)).toEqual(['shutting-down', 'crashed', ...Array(4).fill('shutting-down')]);
  });
});
