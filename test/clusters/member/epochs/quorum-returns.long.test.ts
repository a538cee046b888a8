import { describe, expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { cardOf } from '../../../../src/campaigns/cluster.ts';
import { approveCluster } from '../../../../src/clusters/host/membership/definition/approvals.ts';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { signCluster } from '../../../../src/clusters/host/membership/definition/signatures.ts';
import { Identity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { QuorumEpochs } from '../../../kit/quorum.ts';
import { overwrite } from '../../../kit/virtual-epochs.ts';
import { inForce, knock, vote } from '../../../kit/votes.ts';

const THREE = ['p0', 'p1', 'p2'];

async function running(options = {}, settings = undefined) {
  const cluster = new QuorumEpochs(4, options);
  await cluster.run(cluster.names, settings);
  await cluster.order('p0', ['first']);
  return cluster;
}

async function retune(cluster: QuorumEpochs, up = THREE) {
  await cluster.propose(cluster.retuning);
  await cluster.ready(up);
}

function wipe(cluster: QuorumEpochs, name: string) {
  const { disk } = cluster.server(name);
  for (const path of [...disk.names.keys()]) disk.point(path, undefined);
}

test('a member returns after 30 changes, and its consumer goes on', async () => {
  const cluster = await running();
  const { value } = await cluster.settle(cluster.node('p3').deliveries({ consumer: 'app' }).next());
  await cluster.settle(value.ack());
  cluster.kill('p3');
  const texts = ['first'];
  for (let round = 0; round < 30; round += 1) {
    if (round % 10 === 0) await cluster.order('p1', [texts[texts.push(`round${round}`) - 1]]);
    await retune(cluster);
  }
  cluster.start('p3');
  await cluster.ready();
  await cluster.order('p3', ['back']);
  await cluster.expectOrder(['p0', 'p3'], [...texts, 'back']);
  const next = await cluster.settle(cluster.node('p3').deliveries({ consumer: 'app' }).next());
  expect(next.value.text()).toBe('round0');
  expect(await cluster.verified('p3', 2)).toMatchObject({ index: 2 });
});

test('a member that is started with a later definition accepts only the chain that leads there', async () => {
  const cluster = await running();
  cluster.kill('p3');
  await retune(cluster);
  await retune(cluster);
  const other = cluster.signed({ limits: { window: 50 } });
  await retune(cluster);
  cluster.start('p3', { cluster: other });
  await cluster.pass(4_000);
  expect(cluster.node('p3').cluster.epoch).toBe(1);
  expect(cluster.node('p3').status().reasons.join()).toContain(`lead to epoch 4 (${other.shortDigest})`);
  cluster.kill('p3');
  await cluster.run(['p3'], { cluster: cluster.cluster });
  await cluster.order('p3', ['back']);
});

describe('a member that has lost its disk', () => {
  const identity = new Identity('p3', new Uint8Array(32).fill(9));

  async function without() {
    const cluster = await running();
    await cluster.order('p3', ['old']);
    cluster.kill('p3');
    wipe(cluster, 'p3');
    return cluster;
  }

  async function expectBack(cluster: QuorumEpochs) {
    await cluster.run(['p3'], { cluster: cluster.cluster, identity, history: true });
    await cluster.order('p3', ['new']);
    const order = await cluster.expectOrder(cluster.names, ['first', 'old', 'new']);
    expect(order.slice(1)).toEqual(['p3 1 old', 'p3 2 new']);
  }

  test('returns with `--lost`', async () => {
    const cluster = await without();
    let digest: string;
    const onProposal = (next) => {
      digest = toHex(next.digest);
    };
    const admitted = knock(cluster, 'p0', {
      digest: toHex(cluster.cluster.digest),
      identity,
      lost: true,
      onProposal,
    });
    await cluster.until(() => digest !== undefined);
    await vote(cluster, THREE, digest);
    await cluster.settle(admitted);
    await inForce(cluster, THREE, digest);
    await expectBack(cluster);
  });

  test('returns with a signed file that gives it up', async () => {
    const cluster = await without();
    const before = cluster.cluster;
    let next = signCluster(nextCluster(before, { givenUp: ['p3'], cards: [cardOf(identity)] }), identity);
    for (const name of THREE)
      next = approveCluster(before, signCluster(next, cluster.key(name)), cluster.key(name));
    cluster.definitions.push(next);
    await cluster.settle(cluster.node('p0').changeEpoch(next));
    await cluster.ready(THREE);
    await expectBack(cluster);
  });
});

describe('a new member gets the history', () => {
  const admit = (cluster: QuorumEpochs) => cluster.propose({ cards: [cluster.card('p4')] });

  test('from one holder that has itself missed an epoch, and after its first epoch is over', async () => {
    const cluster = await running();
    cluster.kill('p3');
    for (const text of ['one', 'two']) await cluster.order('p1', [text]);
    await retune(cluster);
    await cluster.run(['p3']);
    const joined = await admit(cluster);
    await cluster.ready([...THREE, 'p3']);
    await cluster.order('p2', ['three']);
    await retune(cluster, [...THREE, 'p3']);
    cluster.network.bendVisit = (answer, from) => (from === 'p3' ? answer : undefined);
    await cluster.run(['p4'], { cluster: joined, history: true });
    cluster.kill('p4');
    await cluster.run(['p4']);
    await cluster.expectOrder(['p0', 'p4'], ['first', 'one', 'two', 'three']);
  });

  test('also of the epochs before the cluster chose changes with a quorum', async () => {
    const cluster = await running({ changes: 'all' });
    await cluster.propose({ changes: 'quorum' });
    await cluster.ready();
    await cluster.order('p0', ['second']);
    await admit(cluster);
    await cluster.run(['p4'], { history: true });
    await cluster.expectOrder(['p0', 'p4'], ['first', 'second']);
  });

  test('as far as it is available', async () => {
    const cluster = await running();
    await retune(cluster, cluster.names);
    await cluster.order('p0', ['second']);
    await admit(cluster);
    // Nobody has the message in the first leaf.
    cluster.network.bendVisit = (answer) => {
      const { version, change } = JSON.parse(`${Buffer.from(answer)}`);
      const isFirst = Buffer.from(change.part?.bytes ?? '', 'base64').includes('first');
      return isFirst ? Buffer.from(JSON.stringify({ version, change: { epoch: change.epoch } })) : answer;
    };
    await cluster.run(['p4'], { history: 'available' });
    expect(cluster.events('history.complete')).toMatchObject([{ missing: ['epoch 1'] }]);
    const { value } = await cluster.settle(cluster.node('p4').ordered({ from: 'start' }).next());
    expect([value.index, value.seq, value.text()]).toEqual([2, 2, 'second']);
  });

  test('unless its peers withhold it', async () => {
    const cluster = await running({}, { historyFor: 'none' });
    await admit(cluster);
    cluster.start('p4', { history: true });
    await cluster.until(() => cluster.events('process.ended').length > 0);
    expect(cluster.events('process.ended')).toMatchObject([{ by: 'p4', code: 'ERR_HISTORY_REFUSED' }]);
  });
});

describe('the files of changes with a quorum', () => {
  test.each(['resend.json', 'deliveries.json'])('stop a start if %s is missing or damaged', async (name) => {
    const cluster = await running({ changes: 'all' });
    await cluster.propose({ changes: 'quorum' });
    await cluster.ready();
    await retune(cluster, cluster.names);
    cluster.kill('p3');
    const { disk } = cluster.server('p3');
    const file = cluster.file('p3', name);
    const { length } = file.content.whole();
    overwrite(file, 30, Buffer.from('?'));
    for (const [state, found] of [
      ['missing', undefined],
      ['damaged', file],
    ]) {
      disk.point(`/p3/${name}`, found);
      cluster.start('p3');
      await cluster.until(() => !cluster.server('p3').isRunning);
      expect(cluster.events('process.ended').at(-1).message).toBe(
        `${name} in the data directory is ${state}`,
      );
    }
    overwrite(file, 0, Buffer.from('lost'.padEnd(length)));
    await cluster.run(['p3']);
  });

  test.each(['EIO', 'ENOSPC'] as const)('lose nothing if each first write fails with %s', async (code) => {
    const cluster = await running({ changes: 'all' });
    const server = cluster.server('p3');
    const failing = new Set(['deliveries.json', 'carried.json', 'handover-2.json', 'resend.json']);
    server.onWrite = (path) => {
      const name = [...failing].find((one) => path.includes(one));
      if (name !== undefined) server.failWrite(code);
      return failing.delete(name);
    };
    await cluster.propose({ changes: 'quorum' });
    await cluster.ready();
    cluster.kill('p2');
    const own = cluster.node('p3').broadcast('own', { waitFor: 'ordered' });
    await retune(cluster, ['p0', 'p1', 'p3']);
    await cluster.settle(own);
    expect([...failing]).toEqual([]);
    cluster.kill('p3');
    await cluster.run(['p3']);
    await cluster.expectOrder(['p0', 'p3'], ['first', 'own']);
  });
});
