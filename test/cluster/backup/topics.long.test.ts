// What a recovery keeps of `agree`, and how it frees a cluster in which too few members stayed.
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openStoppedMember } from '../../../src/cluster/backup/stopped-member.ts';
import { EpochDirectory } from '../../../src/cluster/epochs/epoch-directory.ts';
import { HOST } from '../../../src/cluster/epochs/internals.ts';
import { makeBackup } from '../../../src/cluster/export/make-backup.ts';
import { generateIdentity, makeCard, recoverCluster, replicate, signCluster } from '../../../src/index.ts';
import { EpochCluster, freePorts } from '../../kit/epochs.ts';
import { until } from '../../kit/until.ts';
import { accounts, Office } from './kit.ts';

/** Recovers with four new members, of which only the first has the backup. */
async function recovered(lost, backup: string) {
  const stage = await EpochCluster.make(['unused']);
  const keys = [0, 1, 2, 3].map((at) => generateIdentity(`r${at}`));
  const ports = await freePorts(4);
  const cards = keys.map((key, at) => makeCard(key, [`127.0.0.1:${ports[at]}`]));
  const cluster = keys.reduce(
    signCluster,
    (await recoverCluster(lost, { backups: [backup], cards })).definition,
  );
  return Promise.all(
    keys.map((identity, at) =>
      stage.start(identity.name, { cluster, identity, ...(at === 0 && { fromBackup: backup }) }),
    ),
  );
}

const outcomes = (nodes, topic: string) =>
  Promise.all(
    nodes.map((node) =>
      node.agree(topic, false).then(
        ({ value }) => value,
        ({ code }) => code,
      ),
    ),
  );

test('a recovery refuses the topics of its backup, from past epochs and the present one', async () => {
  const office = await Office.open(1);
  const [node] = office.nodes;
  await node.agree('past', true);
  await node.propose({});
  await until(() => node.cluster.epoch === 2);
  await node.agree('present', true);
  await office.set(0, 1, 100);
  expect(await office.json('backup', 'saved')).toMatchObject({ exit: 0 });
  await node.close();
  const heirs = await recovered(office.stage.cluster, join(office.cwd, 'saved'));
  for (const topic of ['past', 'present'])
    expect(await outcomes(heirs, topic)).toEqual(Array(4).fill('ERR_RETENTION'));
  expect(await outcomes(heirs, 'fresh')).toEqual([0, 0, 0, 0]);

  const [file] = office.files('saved/topics');
  office.write(`saved/topics/${file}`, office.read(`saved/topics/${file}`).subarray(0, -32));
  expect((await office.cli('backup', 'verify', 'saved')).code).toBe(1);
});

test.each([
  { names: ['p0'], without: [] },
  { names: ['p0', 'p1', 'p2', 'p3'], without: ['p1', 'p2', 'p3'] },
])(
  'a recovery frees a cluster of $names.length that has kept one member for three newcomers',
  async ({ names, without }) => {
    const stage = await EpochCluster.make(names, true);
    const startAll = () => Promise.all(names.map((name) => stage.start(name)));
    const nodes = await startAll();
    const [bank] = await Promise.all(nodes.map((node) => replicate(node, accounts)));
    await bank.submitWithReceipt({ from: 0, count: 1, value: 100 });
    await Promise.all(nodes.map((node) => node.agree('refund', true)));
    await nodes[0].broadcast('last', { waitFor: 'certified' });
    await Promise.all(nodes.map((node) => node.close()));
    // An earlier release has accepted this change.
    const ports = await freePorts(3);
    const next = stage.next({
      cards: ports.map((port, at) => stage.card(`q${at}`, `127.0.0.1:${port}`)),
      without,
    });
    for (const name of names) await (await EpochDirectory.open(join(stage.folder, name), HOST, name)).add(next);
    const stuck = await startAll();
    await until(() => stuck[0].cluster.epoch === 2);
    await Promise.all(stuck.map((node) => node.close()));

    const [backup, source] = [join(stage.folder, 'saved'), await openStoppedMember(join(stage.folder, 'p0'))];
    await makeBackup(backup, source, { signal: new AbortController().signal }).finally(() => source.close());
    const heirs = await recovered(stage.before, backup);
    const banks = await Promise.all(heirs.map((node) => replicate(node, accounts)));
    await banks[3].submitWithReceipt({ from: 1, count: 1, value: 1 });
    expect(banks[3].get(['balance', 0])).toBe(100);
    expect(await outcomes(heirs, 'refund')).toEqual(Array(4).fill('ERR_RETENTION'));
  },
);
