import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import type { ClusterNode } from '../../src/clusters/member/epochs/internals.ts';
import { afterwards, alone, errorOf, TestCluster, take, until } from '../kit/node.ts';

/** A node that is its own quorum and keeps ten messages. */
function forgetful(): Promise<ClusterNode> {
  return alone({ limits: { backlogMessages: 10 } });
}

/** Each as an instance of its own. */
async function deliver(node: ClusterNode, from: number, to: number): Promise<void> {
  for (let i = from; i <= to; i += 1) await node.broadcast(`${i}`, { waitFor: 'delivered' });
}

test('without a log a reader that keeps up misses nothing', async () => {
  const node = await forgetful();
  const reading = take(node.deliveries(), 50);
  await deliver(node, 1, 50);
  expect(await reading).toEqual(Array.from({ length: 50 }, (_, i) => `${i + 1}`));
});

test('without a log a slow reader causes a warning, and fails with a clear error once messages are gone', async () => {
  const node = await forgetful();
  const slow: unknown[] = [];
  node.addEventListener('consumer:slow', ({ detail }) => slow.push(detail));
  const reader = node.deliveries({ consumer: 'sleepy' });
  await deliver(node, 1, 5);
  expect((await reader.next()).value?.text()).toBe('1');
  expect(slow).toEqual([]);
  await deliver(node, 6, 8);
  expect(slow).toEqual([{ consumer: 'sleepy', lag: 6 }]);
  await deliver(node, 9, 40);
  expect(slow).toHaveLength(1);
  // What it had read ahead it still gets.
  for (let i = 2; i <= 5; i += 1) expect((await reader.next()).value?.text()).toBe(`${i}`);
  const error = await errorOf(() => reader.next());
  expect(error).toMatchObject({ code: 'ERR_RETENTION', definite: true });
  expect(error.hint).toContain('backlog');
  expect((await reader.next()).done).toBe(true);
  // The name is free again, its place is where it was: behind what is kept.
  const again = node.deliveries({ consumer: 'sleepy', from: 'start' });
  expect((await again.next()).value?.text()).toBe('31');
});

test('without a log a request for a dropped message says so, and new readers begin at the oldest one', async () => {
  const node = await forgetful();
  await deliver(node, 1, 25);
  expect(await take(node.deliveries(), 10)).toEqual(Array.from({ length: 10 }, (_, i) => `${i + 16}`));
  expect(await errorOf(() => node.delivery({ sender: node.id, seq: 3 }))).toMatchObject({
    code: 'ERR_BACKLOG_FULL',
  });
  expect((await node.delivery({ sender: node.id, seq: 20 }))?.text()).toBe('20');
  expect(await errorOf(() => node.deliveries({ from: 'd3' }).next())).toMatchObject({
    code: 'ERR_RETENTION',
  });
  expect(node.inspect({ sender: node.id, seq: 3 })?.phase).toBe('delivered');
});

test('without a log messages are also bounded in bytes', async () => {
  const node = await alone({ limits: { backlogBytes: 10_000 } });
  for (let i = 0; i < 30; i += 1) await node.broadcast(randomBytes(1_000), { waitFor: 'delivered' });
  const reader = node.deliveries();
  const first = (await reader.next()).value;
  expect(first?.seq).toBeGreaterThan(20);
  // One larger than all of that is kept while it is the newest.
  await node.broadcast(new Uint8Array(50_000), { waitFor: 'delivered' });
  expect((await node.delivery({ sender: node.id, seq: 31 }))?.payload).toHaveLength(50_000);
  expect(node.status().memoryBoundBytes).toBeLessThan(
    (await alone({ limits: { backlogBytes: 10_000_000 } })).status().memoryBoundBytes,
  );
});

test('a late member learns which members no longer have the messages', async () => {
  const stage = new TestCluster();
  const warnings: string[] = [];
  const nodes = await stage.startAll({ limits: { backlogMessages: 5 } }, [0, 1, 2]);
  nodes[0].addEventListener('warning', ({ detail }) => warnings.push(detail.code));
  await deliver(nodes[0], 1, 20);
  const late = await stage.start(3);
  afterwards(() => late.close());
  await until(() => late.inspect({ sender: nodes[0].id, seq: 1 })?.phase === 'readied');
  await until(() => warnings.includes('peer-behind-backlog'));
  await until(() => late.status().streams[0]?.behind === 20);
  expect(late.status().delivered).toBe(0);
});

test.each([10, 65, 20_000])(
  'a reader that wipes %i bytes changes them for no reader and no peer',
  async (length) => {
    const stage = new TestCluster();
    const nodes = await stage.startAll({}, [0, 1, 2]);
    const text = 'a'.repeat(length);
    await nodes[0].broadcast(text, { waitFor: 'delivered' });
    const first = async (reader) => (await reader.next()).value;
    for (const node of nodes) {
      const delivery = await first(node.deliveries());
      delivery.payload.fill(0);
      expect({ ...delivery }.payload).toBe(delivery.payload);
      (await first(node.deliveryBatches())).payloads[0].fill(0);
      expect((await first(node.deliveries())).text()).toBe(text);
    }
    const late = await stage.start(3);
    expect((await first(late.deliveries())).text()).toBe(text);
    expect(late.evidence()).toEqual([]);
  },
);
