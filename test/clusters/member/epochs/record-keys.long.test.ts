import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { channelFrame } from '../../../../src/base/codec/channel-frame.ts';
import { serializeClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../../../src/clusters/host/membership/definition/init.ts';
import { signCluster } from '../../../../src/clusters/host/membership/definition/signatures.ts';
import { writeIdentity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { signRecordKey } from '../../../../src/clusters/host/membership/identity/record-key.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { jsonLines, quorumcast } from '../../../kit/cli.ts';
import { EpochCluster, NAMES } from '../../../kit/epochs.ts';
import { until } from '../../../kit/until.ts';
import { overwrite, VirtualEpochs } from '../../../kit/virtual-epochs.ts';

const namesAt = (node) => node.recordKeys().map(({ name }) => name);

test('members tell each other their record keys, keep them, and believe nobody about another', async () => {
  const stage = new VirtualEpochs(4, { record: false });
  await stage.run(['p0', 'p1', 'p2']);
  await stage.until(() => namesAt(stage.node('p0')).length === 3);
  await stage.pass(200);
  expect(stage.events('record.available')).toEqual([]);

  // p2 is away, so p0 knows its key from the file alone. p1 has lost its file, and hears p3's key from p0.
  for (const name of ['p0', 'p1', 'p2']) stage.kill(name);
  overwrite(stage.file('p1', 'record-keys.json'), 60, new Uint8Array(8));
  stage.start('p0');
  await stage.until(() => stage.node('p0') !== undefined);
  expect(namesAt(stage.node('p0'))).toEqual(['p0', 'p1', 'p2']);
  const { name, recordKey, recordKeySignature } = signRecordKey(stage.key('p3'));
  stage.tamper.set('p0', (bytes) =>
    Buffer.from(bytes).includes('record-key')
      ? channelFrame(
          { topic: 'record-key', body: Buffer.from(`${name} ${recordKey} ${recordKeySignature}`) },
          nativeSha256,
        )
      : bytes,
  );
  stage.start('p1');
  await stage.until(() => stage.events('record.wrong-key', 'p1').length > 0);
  expect(namesAt(stage.node('p1'))).toEqual(['p1']);

  stage.tamper.clear();
  await stage.run(['p2', 'p3']);
  await stage.until(() => stage.events('record.available', 'p0').length > 0);
  const next = await stage.propose({ recordKeys: stage.node('p0').recordKeys(), record: true });
  await stage.ready();
  expect(next.record).toMatchObject({ since: 2, midway: true });
  expect(stage.node('p0').recordKeys()).toEqual([]);
});

test('`cluster next` finds the keys in the data directory, and says whose is missing', async () => {
  const stage = await EpochCluster.make(NAMES);
  const cards = stage.before.members.map(({ name, addresses }) => ({
    ...stage.card(name, addresses[0]),
    recordKey: undefined,
    recordKeySignature: undefined,
  }));
  const unsigned = initCluster(cards, { name: 'stage', ordered: true });
  stage.before = NAMES.reduce((all, name) => signCluster(all, stage.key(name)), unsigned);
  const cwd = stage.folder;
  writeFileSync(join(cwd, 'cluster.json'), serializeClusterDefinition(stage.before));
  const [p0] = await Promise.all(['p0', 'p1', 'p2'].map((name) => stage.start(name)));
  await until(() => p0.recordKeys().length === 3);
  await p0.close();
  const next = (...args) => quorumcast(['cluster', 'next', '--data-dir', 'p0', ...args], { cwd });

  const without = await next('--out', 'without.json', '--json');
  expect(jsonLines(without.stdout)).toMatchObject([{ event: 'proposed', missingRecordKeys: ['p3'] }]);
  expect((await next()).stderr).toMatch(/NO RECORD.*the record key of p3 is missing/);
  const demanded = await next('--record');
  expect([demanded.code, demanded.stdout]).toEqual([64, '']);
  expect(demanded.stderr).toContain('the record key of p3');

  await writeIdentity(stage.key('p3'), join(cwd, 'p3.key'));
  await quorumcast(['cluster', 'card', '-k', 'p3.key', '-a', cards[3].addresses[0], '-o', 'p3.card.json'], {
    cwd,
  });
  expect((await next('p3.card.json', '--out', 'next.json')).stderr).toContain('the record begins');
  const { members } = JSON.parse(readFileSync(join(cwd, 'next.json'), 'utf8'));
  expect(members.map(({ recordKey }) => recordKey)).toEqual(
    NAMES.map((name) => signRecordKey(stage.key(name)).recordKey),
  );
});
