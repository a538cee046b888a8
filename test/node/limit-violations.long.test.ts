import { expect, test } from 'vitest';
import { FRAME_KIND } from '../../src/base/codec/frame.ts';
import { beginFrame, encodeFrame } from '../../src/base/codec/message-codec.ts';
import { createMetrics } from '../../src/clusters/server/metrics/metrics.ts';
import { stranger, TestCluster, until } from '../kit/node.ts';

test('a member that floods others with short messages is reported by all of them, and only that one', async () => {
  const stage = new TestCluster({ members: 4, limits: { window: 4 } });
  const [node] = await stage.startAll({}, [1, 2, 3]);
  const warnings: string[] = [];
  node.addEventListener('warning', ({ detail }) => warnings.push(`${detail.code}: ${detail.message}`));
  const say = await stranger(stage, 0, node);
  const one = encodeFrame(stage.cluster.epoch, {
    kind: 'history',
    sender: node.id,
    instance: 1,
    body: { kind: 'horizon' },
  });
  const many = new Uint8Array(Buffer.alloc(2_000 * one.length, one));
  const viewOf = (name: string) => node.peers().find((peer) => peer.name === name);
  for (let i = 0; i < 20; i += 1) say(many);
  await until(() => (viewOf('p0')?.limited ?? 0) > 0);
  expect(viewOf('p0')?.exceeded).toEqual(['messages']);
  expect(node.evidence()).toMatchObject([{ name: 'p0', code: 'flood' }]);
  expect(node.status().reasons).toContain(
    'p0 sends more messages than a correct member needs to: its messages are throttled',
  );
  expect(warnings).toEqual([
    'peer-floods: p0 sends more messages than a correct member needs to: its messages are throttled',
  ]);
  const metrics = await createMetrics(node).text();
  expect(metrics).toMatch(/quorumcast_peer_limited_total\{peer="p0"\} [1-9]/);
  expect(metrics).toMatch(/quorumcast_evidence_total\{peer="p0",kind="flood"\} [1-9]/);
  // The others are served meanwhile, and not blamed.
  await node.broadcast('still here', { waitFor: 'delivered' });
  for (const name of ['p2', 'p3']) expect(viewOf(name)).toMatchObject({ limited: 0, exceeded: [] });
});

test.each(['epoch', 'order', 'pastEpoch'] as const)(
  'a member that floods others with long frames of the kind "%s" is reported',
  async (kind) => {
    const limits = { window: 4, payloadBytes: 500_000, bytesPerSender: 500_000 };
    const stage = new TestCluster({ members: 4, limits });
    const [node] = await stage.startAll({}, [1, 2, 3]);
    const say = await stranger(stage, 0, node);
    const frame = beginFrame(FRAME_KIND[kind], limits.payloadBytes).raw(new Uint8Array(limits.payloadBytes));
    const bytes = frame.take();
    // The allowance renews, so a flood of a fixed size may arrive too slowly to exceed it.
    await until(() => {
      const { exceeded = [] } = node.peers().find(({ name }) => name === 'p0') ?? {};
      if (exceeded.includes('messages')) return true;
      for (let i = 0; i < 10; i += 1) say(bytes);
      return false;
    });
  },
);
