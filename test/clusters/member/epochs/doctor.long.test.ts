import { createHash } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  type ClusterDefinition,
  serializeClusterDefinition,
} from '../../../../src/clusters/host/membership/definition/definition.ts';
import { makeCard } from '../../../../src/clusters/host/membership/identity/card.ts';
import { writeIdentity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { UsedNames } from '../../../../src/clusters/member/epochs/used-names.ts';
import { serveHttp } from '../../../../src/clusters/server/serve.ts';
import { DISK } from '../../../../src/host/storage/disk.ts';
import { quorumcast } from '../../../kit/cli.ts';
import { addressesOf, type EpochCluster, freePorts, scene } from '../../../kit/epochs.ts';
import { until } from '../../../kit/node.ts';
import { serveOpen } from '../../../kit/open-http.ts';

/** What `doctor` prints for a member. `http`: where its node answers, if it runs. */
async function doctor(
  stage: EpochCluster,
  name: string,
  cluster: ClusterDefinition,
  http = '',
): Promise<string> {
  const cwd = stage.folder;
  const key = join(cwd, `${name}.key`);
  if (!existsSync(key)) await writeIdentity(stage.key(name), key);
  writeFileSync(join(cwd, 'cluster.json'), serializeClusterDefinition(cluster));
  const [port] = await freePorts(1);
  const settings = ['--identity', key, '--data-dir', name, '--http', http || `127.0.0.1:${port}`];
  const { stdout } = await quorumcast(['doctor', ...settings], { cwd });
  return stdout;
}

test('doctor examines the peers that a stopped member will meet: those of its epoch, not of an older file', async () => {
  const { stage, nodes } = await scene();
  const [joins, moves] = await freePorts(2);
  const cards = [makeCard(stage.key('p4'), [`127.0.0.1:${joins}`])];
  const next = stage.next({ cards, addresses: new Map([['p2', [`127.0.0.1:${moves}`]]]) });

  const early = await doctor(stage, 'p4', next);
  expect(early).toContain('-> normal until p0 switches to this epoch');
  expect(early).toMatch(/^ ready, its epoch has not begun yet: 0 failures/m);

  await nodes[0].changeEpoch(next);
  await until(() => nodes.every((node) => node.epochs().epoch === 2), 30_000);
  const unanswered = await doctor(stage, 'p3', stage.before);
  expect(unanswered).toContain('name its HTTP address with --http');
  expect(unanswered).not.toContain('this one is stopped');
  await nodes[3].close();
  const late = await doctor(stage, 'p3', stage.before);
  expect(late).toContain(`port       ${addressesOf(stage, 'p3')[0]} is free`);
  expect(late).toMatch(new RegExp(`ok +p2 +127.0.0.1:${moves} answers`));
  expect(late).toMatch(
    /^ works, with warnings: 0 failures, \d warnings; 3 members up, 4 needed, margin -1; this one is stopped, with it the margin is 0$/m,
  );
});

test('doctor says why a drained member refuses broadcasts', async () => {
  const { stage, nodes } = await scene();
  const [p0] = nodes;
  const { address } = await serveOpen(p0, { listen: '127.0.0.1:0' });
  await p0.drain();
  const found = await doctor(stage, 'p0', stage.before, address);
  expect(found).toMatch(
    /^ warn +node .* draining, .*\n +-> it takes no new broadcasts until `quorumcast drain --undo --http \S+`/m,
  );
});

test('doctor finds that the data directory of a running member was removed', async () => {
  const { stage, nodes } = await scene();
  const { address } = await serveOpen(nodes[0], { listen: '127.0.0.1:0' });
  expect(await doctor(stage, 'p0', stage.before, address)).toMatch(/ data +.*p0 writable, /);
  renameSync(join(stage.folder, 'p0'), join(stage.folder, 'elsewhere'));
  const found = await doctor(stage, 'p0', stage.before, address);
  expect(found).toMatch(/^ warn +data .*p0 does not exist, although the node runs$/m);
});

test('doctor asks for the token of a running node, and does not take it for another program', async () => {
  const { stage, nodes } = await scene();
  const { address } = await serveHttp(nodes[0], { listen: '127.0.0.1:0', token: 'a-token-of-this-node' });
  const found = await doctor(stage, 'p0', stage.before, address);
  expect(found).toMatch(/^ FAIL +node +the token is missing or wrong\n +-> .*with --token-file/m);
  expect(found).not.toContain('in use');
});

test('doctor reads the old keys of a stopped member, and fails if they are damaged or missing', async () => {
  const { stage, nodes } = await scene();
  const [p0] = nodes;
  await p0.broadcast('hello', { idempotencyKey: 'greeting' });
  const next = stage.next({});
  await p0.changeEpoch(next);
  const folder = join(stage.folder, 'p0', 'used');
  await until(() => existsSync(`${folder}.json`), 180_000);
  await p0.close();
  expect(await doctor(stage, 'p0', next)).toMatch(/ok +used +undamaged, 1 old key or topic/);

  const file = join(folder, 'names.state', 'data.mdb');
  const digest = Buffer.from(createHash('sha256').update('hello').digest('base64').slice(0, 20));
  const bytes = readFileSync(file);
  for (let at = bytes.indexOf(digest); at >= 0; at = bytes.indexOf(digest)) bytes[at] ^= 1;
  writeFileSync(file, bytes);
  expect(await doctor(stage, 'p0', next)).toMatch(/FAIL +used .* no longer has/);

  renameSync(folder, `${folder}-moved`);
  expect(await doctor(stage, 'p0', next)).toMatch(/FAIL +used .* it is missing or empty/);
  // The hint says to put the folder back, so nothing may take its place.
  const used = new UsedNames(join(stage.folder, 'p0'), DISK, undefined);
  await expect(used.open()).rejects.toMatchObject({ code: 'ERR_STORAGE_CORRUPT' });
  expect(existsSync(folder)).toBe(false);
});
