import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../src/cli/member/ports.ts';
import { serializeClusterDefinition } from '../../src/clusters/host/membership/definition/definition.ts';
import { writeIdentity } from '../../src/clusters/host/membership/identity/identity.ts';
import { begin, quorumcast } from '../kit/cli.ts';
import { addressesOf, EpochCluster, moved, NAMES } from '../kit/epochs.ts';
import { serveOpen } from '../kit/open-http.ts';
import { until } from '../kit/until.ts';

test('while a change waits for a member, its absence is printed once, not every second', async () => {
  const stage = await EpochCluster.make(['p0']);
  const next = stage.next({ addresses: new Map([['p0', [...addressesOf(stage, 'p0'), '127.0.0.1:9']]]) });
  writeFileSync(join(stage.folder, 'next.json'), serializeClusterDefinition(next));
  const answers = [1, 2, 3].map((seconds) => {
    const reasons = [`the END of p1 is missing (away for ${seconds} s: connection-refused)`];
    return { epoch: 1, digest: '', next: { epoch: 2, reasons } };
  });
  const server = createServer((_request, response) => {
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify(answers.shift() ?? { epoch: 2, digest: next.shortDigest }));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : 0;

  const options = { cwd: stage.folder };
  const { code, stderr } = await quorumcast(['cluster', 'switch', 'next.json', '--http', `${port}`], options);
  expect(code).toBe(0);
  expect(stderr.match(/the END of p1.*/g)).toEqual([
    'the END of p1 is missing (away for 1 s: connection-refused)',
  ]);
});

test('at the member that leaves, the switch succeeds once nobody needs it', async () => {
  const stage = await EpochCluster.make([...NAMES, 'p4']);
  await Promise.all(NAMES.map((name) => stage.start(name)));
  const { address } = await serveOpen(await stage.start('p4'), { listen: '127.0.0.1:0' });
  writeFileSync(join(stage.folder, 'next.json'), serializeClusterDefinition(stage.next({ without: ['p4'] })));
  const ran = await quorumcast(['cluster', 'switch', 'next.json', '--http', address], { cwd: stage.folder });
  expect(ran).toMatchObject({ code: 0, stdout: expect.stringContaining('left the cluster with epoch 2') });
});

test('the process of a member that a quorum has removed says so and ends, at every start', async () => {
  const stage = await EpochCluster.make(NAMES, true, undefined, 'quorum');
  const nodes = await Promise.all(NAMES.slice(0, 3).map((name) => stage.start(name)));
  const cwd = stage.folder;
  writeFileSync(join(cwd, 'cluster.json'), serializeClusterDefinition(stage.before));
  await writeIdentity(stage.key('p3'), join(cwd, 'p3.key'));
  const settings = {
    cluster: 'cluster.json',
    identity: 'p3.key',
    dataDir: 'p3',
    http: { listen: false },
    log: { format: 'pretty' },
  };
  writeFileSync(join(cwd, 'quorumcast.json'), JSON.stringify(settings));
  await nodes[0].changeEpoch(stage.next({ without: ['p3'] }));
  for (const [flags, code] of [
    [[], 0],
    [['--left-exit-code', '3'], 3],
  ])
    expect(await quorumcast(['run', ...flags], { cwd })).toMatchObject({
      code,
      stderr: expect.stringContaining('p3 left the cluster with epoch 2, and ends'),
    });
});

test('send waits for the next epoch beyond its first request, and broadcasts once', async () => {
  const stage = await EpochCluster.make(NAMES);
  const node = await stage.start('p0');
  const { address } = await serveOpen(node, { listen: '127.0.0.1:0' });
  await node.changeEpoch(moved(stage));
  const sending = begin(['send', 'hello', '--timeout', '30s', '--http', address], { cwd: stage.folder });
  await until('send waits', () => sending.output.stderr.includes('waiting for the next epoch'));
  await Promise.all(NAMES.slice(1).map((name) => stage.start(name)));
  expect(await sending.result).toMatchObject({ code: 0, stdout: expect.stringContaining('p0#1 delivered') });
  expect(node.status().delivered).toBe(1);
});

test('a new member that could not start does not sign, so the change waits for it', async () => {
  const stage = await EpochCluster.make(NAMES, true, undefined, 'quorum');
  const nodes = await Promise.all(NAMES.slice(0, 3).map((name) => stage.start(name)));
  const cwd = stage.folder;
  const [port] = await freePorts(1);
  const other = createServer();
  await new Promise<void>((resolve) => other.listen(port, '127.0.0.1', resolve));
  onTestFinished(() => void other.close());
  await writeIdentity(stage.key('p4'), join(cwd, 'p4.key'));
  writeFileSync(
    join(cwd, 'quorumcast.json'),
    JSON.stringify({ identity: 'p4.key', http: { listen: false } }),
  );
  await Promise.all(nodes.map((node) => node.whenReady()));
  const { digest } = await nodes[0].propose({ cards: [stage.card('p4', `127.0.0.1:${port}`)] });
  for (const node of nodes.slice(1)) await node.vote(digest);
  const joining = ['run', '--join', nodes[0].address, '--digest', digest];

  expect((await quorumcast(joining, { cwd })).stderr).toContain('ERR_ADDRESS_IN_USE');
  await new Promise((resolve) => other.close(resolve));
  const unwritable = await quorumcast([...joining, '--cluster', 'missing/cluster.json'], { cwd });
  expect(unwritable.stderr).toContain('a joining member must write to');
  await nodes[0].broadcast('meanwhile', { waitFor: 'ordered' });
  expect(nodes[0].proposals()).toMatchObject({ epoch: 1, proposals: [{ state: 'open' }] });

  // A returning member may still have the setting of a coin that has ended. That must not stop its start.
  const { child, result } = begin(joining, { cwd, env: { QUORUMCAST_COIN: 'ended.coin' } });
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await result;
  });
  await until('the next epoch', () => nodes[0].cluster.epoch === 2);
  await nodes[0].broadcast('with the new member', { waitFor: 'ordered' });
});
