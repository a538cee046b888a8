import { expect, test } from 'vitest';
import { FRAME_HEADER_BYTES } from '../../../../src/base/codec/frame.ts';
import { FramePacker } from '../../../../src/base/codec/message-codec.ts';
import { EPOCH, planOf } from '../../../../src/clusters/lab/testing/options.ts';
import { VirtualWorld } from '../../../../src/clusters/lab/testing/world.ts';
import { createTestCluster } from '../../../../src/testing.ts';

/** Members 0 and 1 of a cluster whose links are up. */
function pair() {
  const plan = planOf({ limits: { window: 4 } });
  const world = new VirtualWorld(plan);
  while (world.advance());
  return { world, zero: plan.committee.member(0), one: plan.committee.member(1) };
}

test('a link that a member ends, because its peer says nonsense, is back after a tick', () => {
  const { world, zero, one } = pair();
  world.node(one).driver.frame(zero, Uint8Array.of(1, 0xff, 0xff));
  expect(world.step()).toBe(false);
  expect(world.isLinked(zero, one)).toBe(false);
  while (world.advance());
  expect(world.isLinked(zero, one)).toBe(true);
});

test('a peer that asks too much is throttled as by a real node, until time has passed', async () => {
  const { world, zero, one } = pair();
  const packer = new FramePacker(EPOCH);
  for (let i = 0; i < 1_000; i += 1) packer.add({ kind: 'status', bases: [1, 1, 1, 1], resync: false });
  const frame = packer.take().slice(FRAME_HEADER_BYTES);
  const { driver } = world.node(one);
  driver.frame(zero, frame);
  world.step();
  expect(world.node(one).peers()[0]).toMatchObject({ name: 'p0', limited: 1, exceeded: ['questions'] });
  const before = driver.counters.messagesIn;
  driver.frame(zero, frame);
  world.step();
  expect(driver.counters.messagesIn).toBe(before);
  await world.pass(200);
  expect(driver.counters.messagesIn).toBeGreaterThanOrEqual(before + 1_000);
});

test('every later call fails with what ended an engine', async () => {
  const { world, zero } = pair();
  world.node(zero).driver.call(() => {
    throw new Error('broken');
  });
  await expect(world.settle()).rejects.toThrow('broken');
  await expect(world.settle()).rejects.toThrow('broken');
});

test('busy members with a small window do not seem to flood each other', async () => {
  const cluster = await createTestCluster({ n: 2, limits: { window: 4 } });
  for (let i = 0; i < 2_500; i += 1) await cluster.node(0).broadcast('x', { waitFor: 'delivered' });
  expect(cluster.nodes.flatMap((node) => node.evidence())).toEqual([]);
});
