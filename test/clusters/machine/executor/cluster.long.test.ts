import { expect, onTestFinished, test } from 'vitest';
import { Refusal, replicate } from '../../../../src/index.ts';
import { createTestCluster } from '../../../../src/testing.ts';

async function clusterOfFour() {
  const cluster = await createTestCluster({ ordered: true });
  onTestFinished(() => cluster.close());
  return cluster;
}

test('a reservation ends at its deadline, at all members alike', async () => {
  const rules = {
    transact(tx, seat, { now }) {
      if (tx.get(['seat', seat]) !== undefined) throw new Refusal('taken');
      tx.put(['seat', seat], now);
      tx.put(['due', now + 3_000, seat], true);
      return now;
    },
    onTick(tx, now) {
      for (const { key } of tx.range({ prefix: ['due'], limit: 100 })) {
        if (key[1] > now) break;
        tx.delete(['seat', key[2]]);
        tx.delete(key);
      }
    },
  };
  const cluster = await clusterOfFour();
  const seats = await Promise.all([0, 1, 2, 3].map((i) => replicate(cluster.node(i), rules)));
  const reservedAt = await seats[0].submit(7);
  await expect(seats[1].submit(7)).rejects.toMatchObject({ name: 'Refusal', code: 'taken' });
  await cluster.run(5_000);
  expect(seats.map((one) => one.list())).toEqual([[], [], [], []]);
  expect(await seats[1].submit(7)).toBeGreaterThanOrEqual(reservedAt + 3_000);
});

test('a forced change stops the member that lacks the version, until it has it', async () => {
  const adding = (by) => ({ transact: (tx) => tx.put(['n'], (tx.get(['n']) ?? 0) + by) });
  const rules = { versions: { 1: adding(1), 2: adding(100) }, force: true };
  const cluster = await clusterOfFour();
  const old = await replicate(cluster.node(3), adding(1));
  await old.submit(null);
  const [first] = await Promise.all([0, 1, 2].map((i) => replicate(cluster.node(i), rules)));
  while (first.status().version === 1) await first.sync();
  await first.submit(null);
  await expect(old.sync()).rejects.toMatchObject({ message: expect.stringContaining('needs version 2') });
  await old.close();
  const mended = await replicate(cluster.node(3), rules);
  await mended.submit(null);
  expect(mended.get(['n'])).toBe(201);
});
