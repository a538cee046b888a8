import { expect, test } from 'vitest';
import { createTestCluster } from '../../../../src/testing.ts';

const DELIVERED = { waitFor: 'delivered' } as const;

test.each([2, 200])('%i runs of 50 ms take exactly that long, and give up no waiting call', async (runs) => {
  const cluster = await createTestCluster();
  const startMs = cluster.nowMs;
  cluster.partition([[1, 2, 3]]);
  const sent = cluster.node(0).broadcast('late', DELIVERED);
  for (let run = 0; run < runs; run += 1) await cluster.run(50);
  expect(cluster.nowMs - startMs).toBe(50 * runs);
  cluster.heal();
  expect(await sent).toMatchObject({ seq: 1 });
});

test('a program gets on during a run, and one that never rests does not stop the clock', async () => {
  const cluster = await createTestCluster();
  const startMs = cluster.nowMs;
  const times: number[] = [];
  const program = async () => {
    while (cluster.nowMs < startMs + 200) {
      await cluster.node(0).broadcast('again', DELIVERED);
      times.push(cluster.nowMs - startMs);
    }
  };
  await Promise.all([program(), cluster.run(200)]);
  expect(times.slice(0, 5)).toEqual([0, 0, 0, 0, 0]);
});

test('a call is served whenever it is made, also just as the one before it ends', async () => {
  for (let turns = 0; turns < 64; turns += 1) {
    const cluster = await createTestCluster();
    void cluster.node(0).broadcast('first');
    for (let turn = 0; turn < turns; turn += 1) await undefined;
    expect(await cluster.node(1).broadcast('second')).toMatchObject({ seq: 1 });
  }
});

test('real timers fire while the cluster is busy', async () => {
  const cluster = await createTestCluster();
  const signal = AbortSignal.timeout(1);
  for (let i = 0; i < 2_000 && !signal.aborted; i += 1) await cluster.node(0).broadcast('busy', DELIVERED);
  expect(signal.aborted).toBe(true);
});

test('real timers fire during a long run', async () => {
  const cluster = await createTestCluster();
  const endMs = cluster.nowMs + 300_000;
  const firedAtMs = new Promise<number>((resolve) => setTimeout(() => resolve(cluster.nowMs), 1));
  await cluster.run(300_000);
  expect(await firedAtMs).toBeLessThan(endMs);
});

test('uptime counts from the last start', async () => {
  const cluster = await createTestCluster();
  await cluster.run(5_000);
  cluster.crash(0);
  cluster.restart(0);
  await cluster.run(100);
  expect(cluster.node(0).status().uptimeMs).toBe(100);
});
