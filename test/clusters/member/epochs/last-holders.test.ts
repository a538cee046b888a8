import { expect, test } from 'vitest';
import { Bank } from '../../../kit/recovery.ts';
import { counter } from '../../../kit/scene.ts';
import { elect, propose, vote } from '../../../kit/votes.ts';

const REFUSED = { code: 'ERR_CLUSTER_MISMATCH', hint: expect.stringContaining('--without-machine state') };

/** p0 has a state, and p1 has joined without running the machine. */
async function withHeir(changes) {
  const cluster = new Bank(1, { changes });
  cluster.rules = counter();
  await cluster.run();
  await cluster.running();
  await cluster.settle(cluster.machine('p0').submit(100));
  cluster.idle.add('p1');
  await elect(cluster, { cards: [cluster.card('p1')] });
  await cluster.until(() => cluster.node('p1').inventory.of('p0') !== undefined);
  return cluster;
}

test.each(['all', 'quorum'])(
  'with changes by %s, nobody proposes to remove the last holder',
  async (changes) => {
    const cluster = await withHeir(changes);
    for (const name of ['p0', 'p1'])
      await expect(propose(cluster, name, { without: ['p0'] })).rejects.toMatchObject(REFUSED);
    await propose(cluster, 'p0', { without: ['p1'] });
  },
);

test.each(['all', 'quorum'])(
  'with changes by %s, a file removes the last holder only once another member has the state',
  async (changes) => {
    const cluster = await withHeir(changes);
    const file = cluster.signed({ without: ['p0'] });
    for (const name of ['p0', 'p1'])
      await expect(cluster.settle(cluster.node(name).changeEpoch(file))).rejects.toMatchObject({
        code: 'ERR_CLUSTER_MISMATCH',
        hint: expect.stringContaining('run the machine at a member that stays'),
      });
    cluster.idle.delete('p1');
    await cluster.running();
    await cluster.settle(cluster.node('p1').changeEpoch(file));
    await cluster.until(() => cluster.node('p1').cluster.epoch === file.epoch);
  },
);

test('nobody votes for such a proposal of another member', async () => {
  const cluster = await withHeir('all');
  // p1 takes itself for a holder, and tells nobody.
  const { inventory } = cluster.node('p1');
  inventory.update = () => undefined;
  inventory.own = () => ({ running: ['state'], kept: ['state'] });
  const digest = await propose(cluster, 'p1', { without: ['p0'] });
  await expect(vote(cluster, ['p0'], digest)).rejects.toMatchObject(REFUSED);
});

test.each(['all', 'quorum'])(
  'with changes by %s, a liar that invents a state is removed all the same',
  async (changes) => {
    const cluster = new Bank(4, { changes });
    cluster.rules = counter();
    await cluster.run();
    await cluster.running();
    const { inventory } = cluster.node('p3');
    inventory.own = () => ({ running: ['ghost'], kept: ['ghost'] });
    inventory.update();
    await cluster.until(() => cluster.node('p0').inventory.of('p3')?.kept.includes('ghost'));
    await elect(cluster, { without: ['p3'] });
    expect(cluster.names).toEqual(['p0', 'p1', 'p2']);
  },
);

test('a liar whose invented state the definition names is given up', async () => {
  const cluster = new Bank(4, { changes: 'quorum' });
  cluster.rules = counter();
  await cluster.run();
  await cluster.running();
  await elect(cluster, { machines: ['ghost', 'state'] });
  const { inventory } = cluster.node('p3');
  inventory.own = () => ({ running: ['ghost'], kept: ['ghost'] });
  inventory.update();
  await cluster.until(() => cluster.node('p0').inventory.of('p3')?.kept.includes('ghost'));
  await elect(cluster, { givenUp: ['p3'] });
  expect(cluster.names).toEqual(['p0', 'p1', 'p2']);
});
