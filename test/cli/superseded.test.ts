import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { serializeClusterDefinition } from '../../src/clusters/host/membership/definition/definition.ts';
import { quorumcast } from '../kit/cli.ts';
import { EpochCluster } from '../kit/epochs.ts';
import { until } from '../kit/until.ts';

test('`cluster show`, `cluster verify` and `verify` say how to get the definition in force after a vote', async () => {
  const stage = await EpochCluster.make(['p0'], true);
  const node = await stage.start('p0');
  writeFileSync(join(stage.folder, 'cluster.json'), serializeClusterDefinition(stage.before));
  const remarks = async (command: string) => {
    const options = { cwd: stage.folder, env: { QUORUMCAST_DATA_DIR: 'p0' } };
    const { code, stderr } = await quorumcast(command.split(' '), options);
    expect(code).toBe(0);
    return stderr;
  };
  await node.broadcast('paid', { waitFor: 'certified' });
  writeFileSync(join(stage.folder, 'receipt'), (await node.receipt(1)).text);
  const commands = ['cluster show', 'cluster verify', 'verify receipt'];
  for (const command of ['cluster show', 'verify receipt']) expect(await remarks(command)).toBe('');
  await node.propose({ limits: { window: 64 } });
  await until(() => node.cluster.epoch === 2);
  for (const command of commands) expect(await remarks(command)).toMatch(/is in epoch 2 .*cluster fetch/s);
});
