import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { serializeClusterDefinition } from '../../src/clusters/host/membership/definition/definition.ts';
import { generateIdentity, writeIdentity } from '../../src/clusters/host/membership/identity/identity.ts';
import { EpochKeys } from '../../src/clusters/member/epochs/epoch-keys.ts';
import { forGroups } from '../../src/group/member/errors.ts';
import { cannotWrite } from '../../src/host/platform/durable-file.ts';
import { quorumcast } from '../kit/cli.ts';
import { EpochCluster } from '../kit/epochs.ts';
import { serve } from '../kit/http.ts';
import { until } from '../kit/until.ts';

test('a member whose key was replaced too early is asked for the old one', async () => {
  const { before } = await EpochCluster.make(['p0'], true);
  const keys = await EpochKeys.load({ identity: generateIdentity('p0') });
  expect(keys.missing(before).hint).toContain('put the old key back');
});

test('a group that has run out of file descriptors is told so', () => {
  const cause = Object.assign(new Error('too many open files'), { code: 'EMFILE' });
  expect(forGroups(cannotWrite('log', cause)).hint).toContain('ulimit -n');
});

test('a vote takes the key from the settings, and a removed member cannot join with its old log', async () => {
  const stage = await EpochCluster.make(['p0', 'p1'], true);
  const nodes = await Promise.all(['p0', 'p1'].map((name) => stage.start(name)));
  const { http, port } = await serve(nodes[1]);
  const typed = (line: string) => quorumcast(line.split(' '), { cwd: stage.folder });
  const { digest } = await nodes[0].propose({ without: ['p1'] });
  expect(await typed(`cluster vote ${digest}`)).toMatchObject({ code: 64 });

  await writeIdentity(stage.key('p1'), join(stage.folder, 'p1.key'));
  writeFileSync(join(stage.folder, 'cluster.json'), serializeClusterDefinition(stage.before));
  const settings = { identity: 'p1.key', dataDir: 'p1', http: { listen: `127.0.0.1:${port}` } };
  writeFileSync(join(stage.folder, 'quorumcast.json'), JSON.stringify(settings));
  expect(await typed(`cluster vote ${digest}`)).toMatchObject({ code: 0 });
  await until(() => nodes[1].epochs().left === true);
  await nodes[1].close();
  await http.close();

  const { code, stderr } = await typed(`run --join 127.0.0.1:${port} --digest ${'1'.repeat(64)}`);
  expect([code, stderr]).toEqual([78, expect.stringContaining('cannot join again')]);
});
