// What a recovery keeps of `agree`.
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { formatManifest, parseManifest } from '../../../../src/clusters/member/backup/layout.ts';
import { generateIdentity, makeCard, recoverCluster, signCluster } from '../../../../src/index.ts';
import { EpochCluster, freePorts } from '../../../kit/epochs.ts';
import { serve } from '../../../kit/http.ts';
import { until } from '../../../kit/until.ts';
import { Office } from './kit.ts';

/** Recovers with four new members, of which only the first has the backup. */
async function recovered(lost, backup: string, others: string[] = []) {
  const stage = await EpochCluster.make(['unused']);
  const keys = [0, 1, 2, 3].map((at) => generateIdentity(`r${at}`));
  const ports = await freePorts(4);
  const cards = keys.map((key, at) => makeCard(key, [`127.0.0.1:${ports[at]}`]));
  const cluster = keys.reduce(
    signCluster,
    (await recoverCluster(lost, { backups: [...others, backup], cards })).definition,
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

test('a recovery also refuses a topic that only an older source has', async () => {
  const office = await Office.open(1);
  await office.nodes[0].agree('refund', true);
  await office.set(0, 1, 100);
  expect(await office.json('backup', 'older')).toMatchObject({ exit: 0 });
  await office.set(1, 2, 100);
  expect(await office.json('backup', 'newer')).toMatchObject({ exit: 0 });
  await office.nodes[0].close();
  const manifest = parseManifest(office.read('newer/backup.json'));
  office.write('newer/backup.json', formatManifest({ ...manifest, topics: undefined }));
  const heirs = await recovered(office.stage.cluster, join(office.cwd, 'newer'), [join(office.cwd, 'older')]);
  expect(await outcomes(heirs, 'refund')).toEqual(Array(4).fill('ERR_RETENTION'));
});

test.each(['running', 'stopped'])(
  'a cluster that has used only `agree` is backed up at a %s member',
  async (how) => {
    const office = new Office(4);
    const nodes = await office.stage.startAll((id) => ({ dataDir: join(office.cwd, `p${id}`) }));
    ({ port: office.port } = await serve(nodes[0]));
    await Promise.all(nodes.map((node) => node.agree('refund', true)));
    await until(() => nodes[0].record.checkpoint() !== undefined);
    if (how === 'stopped') await nodes[0].close();
    const from = how === 'stopped' ? ['--data-dir', 'p0'] : [];
    expect(await office.json('backup', 'saved', ...from)).toMatchObject({ exit: 0 });
    expect((await office.cli('backup', 'verify', 'saved')).code).toBe(0);
    await Promise.all(nodes.map((node) => node.close()));
    const heirs = await recovered(office.stage.cluster, join(office.cwd, 'saved'));
    expect(await outcomes(heirs, 'refund')).toEqual(Array(4).fill('ERR_RETENTION'));
    expect(await outcomes(heirs, 'fresh')).toEqual([0, 0, 0, 0]);
    await heirs[0].broadcast('first');
    await until(() => heirs[0].record.checkpoint()?.size === 1);
  },
);
