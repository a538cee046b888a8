// No accepted change leaves a cluster unable to go on.
import { expect, test } from 'vitest';
import { WIRE_VERSION_MIN } from '../../../../src/base/codec/frame.ts';
import { signCluster } from '../../../../src/clusters/host/membership/definition/signatures.ts';
import { replicate } from '../../../../src/index.ts';
import { withOrderVersion } from '../../../kit/node.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';
import { elect } from '../../../kit/votes.ts';

const TOO_FEW = { code: 'ERR_CLUSTER_MISMATCH', message: expect.stringContaining('of the present members') };
const BANK = { name: 'bank', transact: (tx, amount) => tx.put(['balance'], amount) };
const cardsOf = (stage, count: number, first = 0) =>
  Array.from({ length: count }, (_, at) => stage.card(`q${first + at}`));

test.each([
  { n: 1, joining: 3, without: [] },
  { n: 1, joining: 1, without: ['p0'] },
  { n: 2, joining: 5, without: [] },
  { n: 4, joining: 3, without: ['p1', 'p2', 'p3'] },
])(
  '$joining newcomers to $n, without $without, are refused by vote, file and restart',
  async ({ n, joining, without }) => {
    const stage = new VirtualEpochs(n);
    await stage.run();
    const changes = { cards: cardsOf(stage, joining), without };
    await expect(stage.settle(stage.node('p0').propose(changes))).rejects.toMatchObject(TOO_FEW);
    const next = stage.signed(changes);
    await expect(stage.settle(stage.node('p0').changeEpoch(next))).rejects.toMatchObject(TOO_FEW);
    stage.kill('p0');
    stage.start('p0', { cluster: next });
    await stage.until(() => stage.events('process.ended').length > 0);
    expect(stage.events('process.ended')).toMatchObject([TOO_FEW]);
    await stage.run(['p0'], {});
    await stage.order('p0', ['after']);
    expect(stage.node('p0').cluster.epoch).toBe(1);
  },
);

test('the steps of the hint lead from one member to four', async () => {
  const stage = new VirtualEpochs(1);
  await stage.run();
  await stage.settle((await stage.settle(replicate(stage.node('p0'), BANK))).submit(100));
  await expect(stage.settle(stage.node('p0').propose({ cards: cardsOf(stage, 3) }))).rejects.toMatchObject({
    hint: expect.stringContaining('at most 3 members'),
  });
  await elect(stage, { cards: cardsOf(stage, 2) });
  await elect(stage, { cards: cardsOf(stage, 1, 2) });
  await stage.order('q2', ['after']);
  const copy = await stage.settle(replicate(stage.node('q2'), BANK));
  expect([stage.names.length, copy.get(['balance'])]).toEqual([4, 100]);
});

test.each([
  { restarted: 'q0', isHolderAway: false },
  { restarted: 'q0', isHolderAway: true },
  { restarted: 'p0', isHolderAway: false },
])(
  'a restart of $restarted with a file that removes the last holder waits for a copy (away: $isHolderAway)',
  async ({ restarted, isHolderAway }) => {
    const stage = new VirtualEpochs(1);
    await stage.run();
    const bank = (name: string) => stage.settle(replicate(stage.node(name), BANK));
    await stage.settle((await bank('p0')).submitWithReceipt(100));
    await elect(stage, { cards: cardsOf(stage, 1) });
    const next = stage.signed({ without: ['p0'] });
    if (isHolderAway) stage.kill('p0');
    stage.kill(restarted);
    stage.start(restarted, { cluster: next });
    await stage.until(() => stage.events('epoch.file-waits').length > 0);
    expect(stage.node(restarted).status().reasons.join()).toContain('the state of "bank"');
    if (isHolderAway) stage.start('p0');
    await stage.ready();
    await stage.pass(15_000);
    expect(stage.node('q0').cluster.epoch).toBe(2);
    if (isHolderAway || restarted === 'p0') await bank('p0');
    const copy = await bank('q0');
    await stage.until(() => stage.node('q0').cluster.epoch === 3);
    expect(copy.get(['balance'])).toBe(100);
  },
);

test('a member does not pass for a holder while its machine opens', async () => {
  const stage = new VirtualEpochs(1);
  await stage.run();
  await stage.settle((await stage.settle(replicate(stage.node('p0'), BANK))).submitWithReceipt(100));
  await elect(stage, { cards: cardsOf(stage, 1) });
  const opening = replicate(stage.node('q0'), BANK);
  const removal = stage.node('q0').changeEpoch(stage.signed({ without: ['p0'] }));
  await expect(stage.settle(removal)).rejects.toThrow('the state of "bank"');
  expect((await stage.settle(opening)).get(['balance'])).toBe(100);
});

test('a restart with a file that a peer cannot read waits for its upgrade', async () => {
  const stage = new VirtualEpochs(4);
  const keys = stage.names.map((name) => stage.key(name));
  stage.definitions[0] = keys.reduce(signCluster, withOrderVersion(stage.cluster, 8));
  stage.wireVersions.set('p3', WIRE_VERSION_MIN);
  await stage.run();
  stage.kill('p0');
  stage.start('p0', { cluster: stage.signed({ ordered: true }) });
  await stage.until(() => stage.events('epoch.file-waits').length > 0);
  await stage.order('p0', ['meanwhile']);
  stage.kill('p3');
  stage.wireVersions.clear();
  stage.start('p3');
  await stage.until(() => stage.names.every((name) => stage.node(name)?.cluster.epoch === 2));
});
