import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { serializeClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { writeIdentity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { quorumcast } from '../../../kit/cli.ts';
import { EpochCluster, freePorts, NAMES } from '../../../kit/epochs.ts';

test.each(['p0', 'p4'])('%s cannot start in a later epoch without a data directory', async (name) => {
  const stage = await EpochCluster.make(NAMES, true);
  const [port] = await freePorts(1);
  const cluster = stage.next({ cards: [stage.card('p4', `127.0.0.1:${port}`)] });
  await expect(stage.start(name, { cluster, dataDir: false })).rejects.toMatchObject({
    code: 'ERR_DATA_DIR',
    message: 'a member cannot start in epoch 2 without a data directory',
  });
});

test.each(['doctor', 'config check'])('%s says so before the start', async (command) => {
  const stage = await EpochCluster.make(NAMES, true);
  const [port] = await freePorts(1);
  const cluster = stage.next({ cards: [stage.card('p4', `127.0.0.1:${port}`)] });
  const cwd = stage.folder;
  writeFileSync(join(cwd, 'next.json'), serializeClusterDefinition(cluster));
  await writeIdentity(stage.key('p4'), join(cwd, 'p4.key'));
  const check = async (dataDir: string | false) => {
    const settings = { cluster: 'next.json', identity: 'p4.key', dataDir, http: { listen: false } };
    writeFileSync(join(cwd, 'quorumcast.json'), JSON.stringify(settings));
    const { code, stdout, stderr } = await quorumcast(command.split(' '), { cwd });
    return { code, text: stdout + stderr };
  };
  const refusal = 'a member cannot start in epoch 2 without a data directory';
  const inMemory = await check(false);
  expect(inMemory.text).toContain(refusal);
  expect(inMemory.code).not.toBe(0);
  expect((await check('data')).text).not.toContain(refusal);
});

test('a cluster that has chosen changes with a quorum refuses a member without a data directory', async () => {
  const stage = await EpochCluster.make(NAMES, true, undefined, 'quorum');
  await expect(stage.start('p0', { dataDir: false })).rejects.toMatchObject({
    code: 'ERR_DATA_DIR',
    message: expect.stringContaining('needs a data directory'),
  });
});
