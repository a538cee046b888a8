// No change with a quorum strands a member, or lets it show something false.
import { expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { proposalText } from '../../../../src/clusters/member/votes/stance.ts';
import { QuorumEpochs } from '../../../kit/quorum.ts';
import { bendStances, inForce, knock, propose, vote } from '../../../kit/votes.ts';

const ALL = Number.POSITIVE_INFINITY;
const SHORT = {
  sizes: { segmentBytes: 65_536, retention: { bytes: ALL, messages: 8, ageMs: ALL, laggardBytes: ALL } },
};
const THREE = ['p0', 'p1', 'p2'];

/** Lets p0 send so much that logs of eight messages drop all that came before. */
async function outrun(cluster: QuorumEpochs) {
  for (let round = 0; round < 2; round += 1) {
    for (let batch = 0; batch < 3; batch += 1) await cluster.order('p0', Array(4).fill('x'.repeat(16_000)));
    await cluster.pass(11_000);
  }
}

test.each(['keep', 'have dropped'])(
  'a member with an empty directory confirms no message under a used number, if the peers %s the old one',
  async (kept) => {
    const cluster = new QuorumEpochs(4);
    await cluster.run(cluster.names, undefined, kept === 'keep' ? undefined : SHORT);
    await cluster.order('p0', ['first']);
    await cluster.order('p3', ['old']);
    if (kept !== 'keep') await outrun(cluster);
    await cluster.change(cluster.retuning, THREE);
    cluster.kill('p3');
    cluster.start('p3', { dataDir: '/empty' });
    await cluster.until(() => cluster.node('p3') !== undefined);
    const node = cluster.node('p3');
    await expect(cluster.settle(node.broadcast('new', { waitFor: 'ordered' }))).rejects.toThrow();
    await cluster.until(() => cluster.events('process.ended').length > 0);
    expect(cluster.events('process.ended')).toMatchObject([{ by: 'p3', code: 'ERR_STATE_LOST' }]);
    expect(node.status().order.ordered).toBe(0);

    await cluster.run(['p3'], {});
    expect(await cluster.order('p3', ['new'])).toMatchObject({ firstSeq: 2 });
  },
);

test('two members that return together do not wait for each other while two others are down', async () => {
  const cluster = new QuorumEpochs(7);
  await cluster.run(cluster.names, undefined, SHORT);
  await cluster.order('p0', ['first']);
  for (const name of ['p5', 'p6']) cluster.kill(name);
  await outrun(cluster);
  await cluster.change(cluster.retuning, [...THREE, 'p3', 'p4']);
  for (const name of ['p3', 'p4']) cluster.kill(name);
  await cluster.run(['p5', 'p6']);
  await cluster.order('p5', ['back']);
  expect(cluster.node('p5').status().order.first).toBeGreaterThan(2);
});

test('two new members that fetch what is left of the history do not wait for each other', async () => {
  const cluster = new QuorumEpochs(4);
  await cluster.run(cluster.names, undefined, SHORT);
  await outrun(cluster);
  const joining = ['p4', 'p5'];
  await cluster.propose({ cards: joining.map((name) => cluster.card(name)), without: ['p2', 'p3'] });
  for (const name of joining) cluster.start(name, { history: 'available' });
  await cluster.until(() => cluster.node('p1').cluster.epoch === 2);
  cluster.kill('p1');
  await cluster.ready(['p0', ...joining]);
  await cluster.order('p4', ['joined']);
});

test('a proposal that is made as soon as an epoch has begun is one for the epoch after it', async () => {
  const cluster = new QuorumEpochs(4);
  let second: Promise<{ digest: string; epoch: number }> | undefined;
  const info = (event: string) => {
    if (event === 'epoch.begun') second ??= cluster.node('p0').propose({ limits: { window: 100 } });
  };
  const ignore = () => undefined;
  cluster.start('p0', { logger: { debug: ignore, info, warn: ignore, error: ignore } });
  await cluster.run(['p1', 'p2', 'p3']);
  await cluster.change(cluster.retuning, THREE);
  const { digest, epoch } = await cluster.settle(second);
  expect(epoch).toBe(3);
  await vote(cluster, ['p1', 'p2'], digest);
  await inForce(cluster, THREE, digest);
});

test.each(['its old definition', 'the definition in force'])(
  'a member that crashes in the switch to changes with a quorum returns after two more changes, with %s',
  async (given) => {
    const cluster = new QuorumEpochs(4, { changes: 'all' });
    await cluster.run();
    await cluster.order('p3', ['first']);
    const server = cluster.server('p3');
    server.onWrite = () => {
      const isSwitching = cluster.node('p3')?.current.isRetired === true;
      if (isSwitching) cluster.kill('p3');
      return isSwitching;
    };
    await cluster.propose({ changes: 'quorum' });
    await cluster.ready(THREE);
    server.onWrite = undefined;
    expect(server.isRunning).toBe(false);
    for (const text of ['second', 'third']) {
      await cluster.order('p0', [text]);
      await cluster.change(cluster.retuning, THREE);
    }
    await cluster.run(['p3'], given === 'its old definition' ? {} : { cluster: cluster.cluster });
    await cluster.order('p3', ['back']);
    await cluster.expectOrder(cluster.names, ['first', 'second', 'third', 'back']);
  },
);

test.each([{}, { history: 'available' }])(
  'a member that is added at the switch to changes with a quorum can start after the next change, with %j',
  async (options) => {
    const cluster = new QuorumEpochs(4, { changes: 'all' });
    await cluster.run();
    await cluster.order('p3', ['first']);
    const four = cluster.names;
    const adopting = await cluster.propose({ changes: 'quorum', cards: [cluster.card('p4')] });
    await cluster.ready(four);
    await cluster.order('p3', ['second']);
    await cluster.change(cluster.retuning, four);

    // It is stopped once between the two epochs that it tries.
    cluster.start('p4', { ...options, cluster: adopting });
    await cluster.until(() => cluster.events('epoch.joining', 'p4').length === 2);
    cluster.kill('p4');
    await cluster.run(['p4']);
    await cluster.order('p4', ['joined']);
    cluster.kill('p4');
    await cluster.run(['p4']);
    await cluster.order('p4', ['again']);
    await cluster.expectOrder(four, ['first', 'second', 'joined', 'again']);
  },
);

/** A cluster that p3 has left after two messages, two epochs ago. */
async function withFormerMember() {
  const cluster = new QuorumEpochs(4);
  await cluster.run();
  await cluster.order('p3', ['one', 'two']);
  await cluster.change({ without: ['p3'] }, THREE);
  cluster.kill('p3');
  await cluster.change(cluster.retuning, THREE);
  return cluster;
}

test('a name that is admitted again continues its numbers, at every member', async () => {
  const cluster = await withFormerMember();
  const digest = await propose(cluster, 'p0', { cards: [cluster.card('p3')] });
  const admitted = knock(cluster, 'p0', { digest, identity: cluster.key('p3') });
  await vote(cluster, ['p1'], digest);
  const returned = { cluster: await cluster.settle(admitted), dataDir: '/again', history: true };
  await inForce(cluster, ['p0', 'p1'], digest);
  await cluster.run(['p3'], returned);
  await cluster.order('p3', ['three']);
  await cluster.propose({ cards: [cluster.card('p4')] });
  await cluster.run(['p4'], { history: true });
  const order = await cluster.expectOrder(cluster.names, ['one', 'two', 'three']);
  expect(order).toEqual(['p3 1 one', 'p3 2 two', 'p3 3 three']);
  const reader = cluster.node('p3').deliveries({ from: 'start' });
  for (const seq of [1, 2, 3]) expect((await cluster.settle(reader.next())).value).toMatchObject({ seq });
  expect(await cluster.verified('p4', 3)).toMatchObject({ from: 'p3', seq: 3 });
});

test('with restartNumbers a proposal that admits a name again does not continue its numbers', async () => {
  const cluster = await withFormerMember();
  const digest = await propose(cluster, 'p0', { cards: [cluster.card('p3')], restartNumbers: true });
  expect(JSON.stringify(cluster.node('p0').votes.find(digest).definition)).not.toContain('lastSeqs');
});

test('nobody votes for a last number that the handovers do not confirm', async () => {
  const cluster = await withFormerMember();
  for (const [window, name, last, truth] of [
    [40, 'p3', 1, 'its last was 2'],
    [41, 'p3', 2 ** 47, 'its last was 2'],
    [42, 'p4', 2, 'no handover'],
  ]) {
    const changes = { cards: [cluster.card(name)], lastSeqs: new Map([[name, last]]) };
    const next = nextCluster(cluster.cluster, changes);
    await expect(propose(cluster, 'p1', changes)).rejects.toThrow(truth);
    bendStances(cluster, 'p0', (stance) => ({ ...stance, proposal: proposalText(next) }));
    await propose(cluster, 'p0', { limits: { window } });
    await expect(vote(cluster, ['p1'], toHex(next.digest))).rejects.toThrow(truth);
  }
});
