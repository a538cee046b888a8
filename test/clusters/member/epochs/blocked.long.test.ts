import { join } from 'node:path';
import { expect, test } from 'vitest';
import { noteVote } from '../../../../src/clusters/host/membership/definition/approved.ts';
import { loadClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { writeIdentity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { CHANGE_USUAL_MS, isServing } from '../../../../src/node/calls/health.ts';
import { quorumcast, temporaryFolder } from '../../../kit/cli.ts';
import { ask, serve } from '../../../kit/http.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';
import { elect, inForce, propose, vote } from '../../../kit/votes.ts';

// What operators are told while a change blocks commands, and that the remedies work. Nodes run in virtual time, which
// stands still while a test asks them over HTTP.

const CHANGE = { limits: { window: 16 } };
/** Longer than a waiting member needs to try the links of both epochs. */
const ALTERNATION_MS = 9_000;

async function running(n = 4) {
  const cluster = new VirtualEpochs(n);
  await cluster.run();
  await cluster.until(() => cluster.names.every((name) => cluster.node(name).state === 'ready'));
  return cluster;
}

/** Proposes a change at the first of these members, and votes for it at the others. */
async function carry(cluster: VirtualEpochs, [first, ...others]: readonly string[], changes: object) {
  const digest = await propose(cluster, first, changes);
  await vote(cluster, others, digest);
  return digest;
}

/** Everything that the operator of a member sees. */
async function seenAt(cluster: VirtualEpochs, name: string) {
  const { port, url } = await serve(cluster.node(name));
  const cwd = temporaryFolder();
  return {
    readyz: await ask(port, '/readyz?machines=ignore'),
    metrics: (await ask(port, '/metrics')).text,
    status: await quorumcast(['status', '--http', url], { cwd }),
    doctor: await quorumcast(['doctor', '--http', `127.0.0.1:${port}`], { cwd }),
  };
}

async function expectBlocked(cluster: VirtualEpochs, name: string, awaited: string[], advice: string) {
  const { readyz, metrics, status, doctor } = await seenAt(cluster, name);
  expect(readyz.status).toBe(503);
  expect(readyz.json().blockedBy).toMatchObject({ epoch: 2, waitsFor: awaited });
  expect(metrics).toContain('\nquorumcast_ready 0\n');
  const labels = [...metrics.matchAll(/^quorumcast_change_blocked_seconds\{member="(.*)"\}/gm)];
  expect(labels.map(([, member]) => member)).toEqual(awaited);
  for (const { code, stdout } of [status, doctor]) {
    expect(code).not.toBe(0);
    expect(stdout).toContain(`the change to epoch 2 waits for ${awaited.join(', ')}\n`);
    expect(stdout.split('\n').find((line) => /^ +-> /.test(line))).toContain(advice);
  }
}

async function expectServing(cluster: VirtualEpochs, names: readonly string[]) {
  const isReady = (node) => node.cluster.epoch === 2 && isServing(node.status());
  await cluster.until(() => names.every((name) => isReady(cluster.node(name))));
  await cluster.order(names[0], ['commands continue']);
  expect(new Set(names.map((name) => cluster.node(name).cluster.digest)).size).toBe(1);
}

/** Four members vote for a change, and p3 dies when it begins. */
async function blockedByP3() {
  const cluster = await running();
  await carry(cluster, ['p0', 'p1', 'p2'], CHANGE);
  await cluster.until(() => cluster.events('epoch.ending').length > 0);
  cluster.kill('p3');
  await cluster.pass(CHANGE_USUAL_MS + 1_000);
  return cluster;
}

/** The last member dies when it has delivered the whole epoch. Only the `hearers` learn that, and switch. */
async function split(n: number, hearers: readonly string[]) {
  const cluster = await running(n);
  const others = cluster.names.slice(0, -1);
  const dying = `p${n - 1}`;
  let isDrained = false;
  cluster.tamper.set(dying, (bytes, peer) => {
    isDrained ||= cluster.node(dying)?.epochs().next?.members.at(-1)?.drained === true;
    return isDrained && !hearers.includes(peer) ? undefined : bytes;
  });
  await carry(cluster, others.slice(0, cluster.cluster.committee.quorums.approve), CHANGE);
  await cluster.until(() => isDrained && hearers.every((name) => cluster.node(name).cluster.epoch === 2));
  cluster.kill(dying);
  cluster.tamper.clear();
  await cluster.pass(ALTERNATION_MS + 2_000);
  expect(others.filter((name) => cluster.node(name).cluster.epoch === 2)).toEqual(hearers);
  return cluster;
}

/** Follows "A change that is stuck" at p1, with the command that its status advises, and keys that have voted. */
async function giveUpByFile(cluster: VirtualEpochs) {
  const node = cluster.node('p1');
  const { url } = await serve(node);
  const cwd = temporaryFolder();
  const run = async (...args: string[]) =>
    expect(await quorumcast(args, { cwd }), args.join(' ')).toMatchObject({ code: 0 });
  const advised = /quorumcast (cluster next .*)$/.exec(node.status().blockedBy.remedy)[1].split(' ');
  await run('cluster', 'fetch', '--out', 'cluster.json', '--http', url);
  await run(...advised, '--out', 'next.json');
  for (const name of cluster.names.filter((one) => !advised.includes(one))) {
    const key = join(cwd, `${name}.key`);
    await writeIdentity(cluster.key(name), key);
    await noteVote(key, cluster.cluster, nextCluster(cluster.cluster, CHANGE), false);
    await run('cluster', 'sign', 'next.json', '--key', key, '--previous', 'cluster.json');
  }
  await cluster.settle(node.changeEpoch(await loadClusterDefinition(join(cwd, 'next.json'))));
}

test('a healthy change is never reported as blocking', async () => {
  const cluster = await running();
  const reports = [];
  cluster.onStep = () =>
    reports.push(...cluster.names.flatMap((name) => cluster.node(name).status().blockedBy ?? []));
  await elect(cluster, CHANGE);
  await cluster.pass(CHANGE_USUAL_MS + 1_000);
  expect(reports).toEqual([]);
});

test('a member that dies during a change is named, and the change ends when it runs again', async () => {
  const cluster = await blockedByP3();
  await expectBlocked(cluster, 'p0', ['p3'], 'make sure that p3 runs');
  cluster.kill('p1');
  await cluster.run(['p1']);
  expect(cluster.node('p1').status().blockedBy?.forMs).toBeGreaterThan(CHANGE_USUAL_MS);
  cluster.start('p3');
  await cluster.until(() => cluster.node('p3') !== undefined);
  await expectServing(cluster, cluster.names);
});

test('a member that dies during a change can be given up by the advised vote', async () => {
  const cluster = await blockedByP3();
  await expectBlocked(cluster, 'p1', ['p3'], 'quorumcast cluster propose --give-up p3');
  await carry(cluster, ['p1', 'p0', 'p2'], { givenUp: ['p3'] });
  await expectServing(cluster, ['p0', 'p1', 'p2']);
});

test('after a split switch both sides are not ready, and the advised file brings all into the same epoch', async () => {
  const cluster = await split(4, ['p0']);
  const names = ['p0', 'p1', 'p2'];
  // The waiting members connect to p0 for most of the time, without taking part in its epoch.
  const serving = new Set();
  cluster.onStep = () => {
    for (const name of names) if (isServing(cluster.node(name).status())) serving.add(name);
  };
  await cluster.pass(ALTERNATION_MS);
  cluster.onStep = () => undefined;
  expect([...serving]).toEqual([]);
  await expectBlocked(cluster, 'p0', ['p1', 'p2'], '`quorumcast status` at p1 or p2');
  await expectBlocked(cluster, 'p1', ['p3'], 'since p0 switched already');
  await giveUpByFile(cluster);
  await expectServing(cluster, names);
  expect(names.map((name) => cluster.node(name).cluster.n)).toEqual([4, 4, 4]);
});

test('after a split switch the return of the dead member ends the wait too', async () => {
  const cluster = await split(4, ['p0']);
  cluster.start('p3');
  await cluster.until(() => cluster.node('p3') !== undefined);
  await expectServing(cluster, cluster.names);
});

test('the advised file also works if no member has switched', async () => {
  const cluster = await split(4, []);
  await expectBlocked(cluster, 'p1', ['p3'], 'quorumcast cluster next --give-up p3');
  await giveUpByFile(cluster);
  await expectServing(cluster, ['p0', 'p1', 'p2']);
});

test('if too few members have switched for the others to follow, the advised file gives them up too', async () => {
  const cluster = await split(7, ['p0']);
  await expectBlocked(cluster, 'p1', ['p6'], 'quorumcast cluster next --give-up p6 --give-up p0');
  await giveUpByFile(cluster);
  await expectServing(cluster, ['p1', 'p2', 'p3', 'p4', 'p5']);
});

test.each(['brought back', 'given up'])(
  'a proposal with the votes of a quorum names the absent member, and takes effect once that is %s',
  async (remedy) => {
    const cluster = await running();
    const names = ['p0', 'p1', 'p2'];
    cluster.kill('p3');
    let digest = await carry(cluster, names, CHANGE);
    await cluster.pass(CHANGE_USUAL_MS + 1_000);
    const { readyz, status, doctor } = await seenAt(cluster, 'p1');
    expect(readyz.status).toBe(200);
    for (const { stdout } of [status, doctor]) {
      expect(stdout).toMatch(/proposal \S+ has enough votes, but has not taken effect/);
      expect(stdout).toContain('p3 is away: bring it back, or propose this again with --give-up p3');
    }
    if (remedy === 'brought back') cluster.start('p3');
    else digest = await carry(cluster, names, { ...CHANGE, givenUp: ['p3'] });
    await inForce(cluster, names, digest);
    expect(cluster.cluster.limits.window).toBe(16);
  },
);

test('a change with a quorum that waits for a member is shown, while commands continue', async () => {
  const cluster = new VirtualEpochs(4, { changes: 'quorum' });
  await cluster.run(['p0', 'p1', 'p2']);
  const digest = await carry(cluster, ['p0', 'p1', 'p2'], { without: ['p2'] });
  await cluster.pass(7_000);
  const { readyz, metrics, status, doctor } = await seenAt(cluster, 'p0');
  expect(readyz.status).toBe(200);
  expect(metrics).toContain('\nquorumcast_change_waiting_seconds{member="p3"} ');
  for (const { stdout } of [status, doctor]) expect(stdout).toMatch(/waits\s+for\s+p3/);
  expect(doctor.stdout).not.toContain('no change is under way');
  await cluster.settle(cluster.node('p1').vote(digest, { withdraw: true }));
  await cluster.until(() => cluster.node('p0').status().waitingChange === undefined);
  await cluster.propose({ without: ['p2'] });
  await cluster.until(() => cluster.node('p1').status().waitingChange !== undefined);
  expect(cluster.node('p1').status().waitingChange).toMatchObject({ epoch: 2, waitsFor: ['p3'] });
});
