// What `status`, `doctor`, the metrics and the log say about a member in trouble.
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { examineLimits } from '../../src/cli/doctor/host.ts';
import { writeIdentity } from '../../src/clusters/host/membership/identity/identity.ts';
import { jsonLines, quorumcast } from '../kit/cli.ts';
import { EpochCluster } from '../kit/epochs.ts';
import { ask, oneOf, serve } from '../kit/http.ts';
import { TestCluster, until } from '../kit/node.ts';

async function outputsOf(node) {
  const { port } = await serve(node);
  const [status, doctor] = [
    await quorumcast(['status', '--http', `${port}`]),
    await quorumcast(['doctor', '--http', `${port}`]),
  ];
  return { port, status, doctor, metrics: (await ask(port, '/metrics')).text };
}

/** The node, with these changes to each status that it reports. */
function reporting(node, change: () => object) {
  const status = node.status.bind(node);
  node.status = () => ({ ...status(), ...change() });
  return node;
}

/** A server that accepts connections and says nothing. */
async function silentAddress(): Promise<string> {
  const server = createServer((socket) => socket.resume().on('error', () => undefined)).listen(
    0,
    '127.0.0.1',
  );
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return `127.0.0.1:${server.address().port}`;
}

test('a proposal calls for the vote of those who have not voted, with a command that works, and fails no check', async () => {
  const stage = await EpochCluster.make(['p0', 'p1'], true);
  const [proposer, other] = await Promise.all([stage.start('p0'), stage.start('p1')]);
  const key = join(stage.folder, 'p0.key');
  await writeIdentity(stage.key('p0'), key);
  const { port } = await serve(proposer);
  await quorumcast(['cluster', 'propose', '--payload-bytes', '2MiB', '--key', key, '--http', `${port}`]);
  await until(() => other.proposals().proposals.length > 0);
  const { status, doctor, metrics } = await outputsOf(other);
  for (const { code, stdout } of [status, doctor]) {
    expect([code, stdout]).toEqual([0, expect.stringContaining('of p0 waits for the vote of p1')]);
    const [, command] = /review it with `quorumcast ([^`]+)`/.exec(stdout);
    expect((await quorumcast(command.split(' '))).stdout).toContain('proposed by p0');
  }
  expect(doctor.stdout).toContain('works, with 1 note');
  expect(metrics).toContain('\nquorumcast_proposals_awaiting_vote 1\n');
  const own = await outputsOf(proposer);
  expect(own.status.stdout + own.doctor.stdout).not.toContain('waits for the vote');
  expect(own.metrics).toContain('\nquorumcast_proposals_awaiting_vote 0\n');
});

test.each([
  ['name-not-found', async () => 'no address', 'DNS settings'],
  ['timeout', silentAddress, 'a firewall drops the packets'],
])('a peer that is not reached has its cause and remedy: %s', async (reason, address, remedy) => {
  const internals = { addressOverrides: new Map([['p1', [await address()]]]), linkTimes: { connectMs: 50 } };
  const node = await new TestCluster({ members: 2 }).start(0, {}, internals);
  await until(() => node.peers()[0].reasonCode === reason);
  const { status, doctor, metrics } = await outputsOf(node);
  for (const { stdout } of [status, doctor])
    expect(stdout).toMatch(new RegExp(`${reason}.*\\n +-> .*${remedy}`));
  expect(metrics).toContain(`quorumcast_peer_away_seconds{peer="p1",reason="${reason}"}`);
});

test('doctor finds out that a peer runs and does not get through, because this member listens elsewhere', async () => {
  const stage = await EpochCluster.make(['p0', 'p1'], true);
  await stage.start('p0');
  const { port } = await serve(await stage.start('p1', { listen: '127.0.0.1:0' }));
  const files = await filesOf(stage, 'p1');
  const { stdout } = await quorumcast(['doctor', ...files, '--no-data-dir', '--http', `${port}`, '--json']);
  expect(jsonLines(stdout).find(({ subject }) => subject === 'p0')).toMatchObject({
    message: expect.stringContaining('it runs, and opens this link'),
    hint: expect.stringContaining(
      `set "listen" to "[::]:${stage.before.memberNamed('p1').addresses[0].split(':')[1]}"`,
    ),
  });
});

async function filesOf(stage, name: string): Promise<string[]> {
  const [cluster, key] = ['own.json', 'own.key'].map((file) => join(stage.folder, file));
  await writeFile(cluster, JSON.stringify(stage.before));
  await writeIdentity(stage.key(name), key);
  return ['--cluster', cluster, '--identity', key];
}

test('doctor checks the port for clients of a stopped member, and that no two listeners share a port', async () => {
  const stage = await EpochCluster.make(['p0'], true);
  const files = await filesOf(stage, 'p0');
  const finding = async (address: string) => {
    const { stdout } = await quorumcast([
      'doctor',
      ...files,
      '--no-data-dir',
      '--no-http',
      '--public',
      address,
      '--json',
    ]);
    return jsonLines(stdout).find(({ check }) => check === 'public');
  };
  expect(await finding(await silentAddress())).toMatchObject({
    level: 'fail',
    hint: expect.stringContaining('public.listen'),
  });
  expect(await finding(stage.before.memberNamed('p0').addresses[0])).toMatchObject({
    level: 'fail',
    message: expect.stringContaining('and for the other members'),
  });
});

test('a member that is behind is told so, although it is ready', async () => {
  const text = '900 instances behind the others, and 20 more every second';
  const lag = { behindMs: 70_000, reasons: [text], codedReasons: [{ code: 'behind', text }] };
  const { status, doctor, metrics } = await outputsOf(reporting(await oneOf(1), () => lag));
  for (const { stdout } of [status, doctor])
    expect(stdout).toMatch(/900 instances behind.*\n +-> .*too slow for the load/);
  expect(metrics).toContain('\nquorumcast_behind_seconds 70\n');
});

test('status waits out the moment in which a change of epoch renews the links', async () => {
  let looks = 0;
  const node = reporting(await oneOf(1), () =>
    looks-- > 0 ? { switching: true, state: 'joining', margin: -2 } : {},
  );
  const { port } = await serve(node);
  looks = 2;
  expect(await quorumcast(['status', '--http', `${port}`])).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('ready'),
  });
});

test('a leader that was late is named only if that keeps happening', async () => {
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  const leaders = [1, 3].map((suspensions) => ({
    name: `late${suspensions}`,
    suspendedUntil: 55,
    suspensions,
  }));
  const order = { ...node.status().order, leaders };
  const { status } = await outputsOf(reporting(node, () => ({ order })));
  expect(status.stdout.match(/late\d was late/g)).toEqual(['late3 was late']);
});

test.each([
  ['memory', 100, 256, 'needs 512 MiB', 'MemoryMax'],
  ['memory', 900, 1_024, '900 MiB are in use', 'resources.limits.memory'],
  ['heap', 900, 1_024, '900 MiB are in use', '--max-old-space-size'],
])('doctor notes a limit on %s with %i of %i MiB in use', (resource, used, max, message, hint) => {
  const limit = { resource, used: used * 2 ** 20, max: max * 2 ** 20, needed: 2 ** 29 };
  expect(examineLimits([limit], false)).toMatchObject([
    { level: 'ok', message: expect.stringContaining(message), hint: expect.stringContaining(hint) },
  ]);
  expect(examineLimits([{ ...limit, max: 2 ** 31 }], false)).toEqual([]);
});

test('a member that reaches no other is told how to learn their new addresses', async () => {
  const [node] = await new TestCluster({ members: 4, ordered: true }).startAll(undefined, [3]);
  expect((await outputsOf(node)).status.stdout, 'at a founding').not.toContain('cluster fetch');
  const { status, doctor } = await outputsOf(reporting(node, () => ({ delivered: 7 })));
  for (const { stdout } of [status, doctor])
    expect(stdout).toMatch(/new addresses.*\n.*cluster fetch --out FILE/);
  const left = await outputsOf(
    reporting(node, () => ({ codedReasons: [{ code: 'left', text: 'it left' }] })),
  );
  for (const { stdout } of [left.status, left.doctor])
    expect(stdout, 'after its removal').not.toContain('new addresses');
});

test('doctor takes a node that answers late for a running one', async () => {
  const stage = await EpochCluster.make(['p0'], true);
  const { port } = await serve(await stage.start('p0'));
  const delaysMs = [2_500];
  const proxy = createServer((socket) => {
    const delayMs = delaysMs.pop() ?? 0;
    setTimeout(() => pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined), delayMs);
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void proxy.close());
  await once(proxy, 'listening');
  const { stdout } = await quorumcast(['doctor', '--http', `${proxy.address().port}`]);
  expect(stdout).toMatch(/ok +node +runs at/);
});
