import { expect, test } from 'vitest';
import { channelFrame } from '../../../../src/base/codec/channel-frame.ts';
import { obstacleToBeginning } from '../../../../src/clusters/machine/beginning/first-start.ts';
import { knownMachines } from '../../../../src/clusters/member/votes/machine-list.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { AgreedBank, bankRules } from '../../../kit/deployment.ts';
import { QuorumEpochs } from '../../../kit/quorum.ts';
import { Bank } from '../../../kit/recovery.ts';
import { counter } from '../../../kit/scene.ts';
import { elect, inForce, knock, propose, vote } from '../../../kit/votes.ts';

const THREE = ['p0', 'p1', 'p2'];

async function counting() {
  const cluster = new Bank(4, { changes: 'quorum' });
  cluster.rules = counter();
  await cluster.run();
  await cluster.running();
  await cluster.settle(cluster.machine('p0').submit(1));
  return cluster;
}

async function states(cluster: Bank) {
  await cluster.running();
  await cluster.settle(Promise.all(cluster.names.map((name) => cluster.machine(name).sync())));
  return cluster.names.map((name) => cluster.machine(name).state.total);
}

test('a machine goes on through changes that a member misses, and at a new member', async () => {
  const cluster = await counting();
  cluster.kill('p3');
  for (const window of [32, 33]) {
    const during = cluster.machine('p1').submit(10);
    await cluster.propose({ limits: { window } });
    await cluster.ready(THREE);
    await cluster.settle(during);
  }
  cluster.start('p3');
  await cluster.ready();
  expect(await states(cluster)).toEqual([21, 21, 21, 21]);
  await cluster.replace('p2', 'p4');
  await cluster.running();
  await cluster.settle(cluster.machine('p4').submit(100));
  expect(await states(cluster)).toEqual([121, 121, 121, 121]);
  expect([...cluster.events('process.ended'), ...cluster.events('machine.ended')]).toEqual([]);
});

test('new members get a state that had no seal from the only member that stays and runs', async () => {
  const cluster = await counting();
  cluster.kill('p1');
  await cluster.propose({ cards: ['p4', 'p5'].map((name) => cluster.card(name)), without: ['p2', 'p3'] });
  await cluster.run(['p4', 'p5']);
  await cluster.until(() => cluster.machine('p4')?.status().ready === true);
  await cluster.settle(cluster.machine('p4').submit(10));
  expect(cluster.machine('p4').state.total).toBe(11);
});

/** p4 and p5 have joined and get no pieces of the state, and a second change that removes its holders is carried. */
async function withSlowCopy() {
  const cluster = await counting();
  await cluster.pass(2_000);
  for (const name of ['p2', 'p3'])
    cluster.tamper.set(name, (bytes) => (Buffer.from(bytes).includes('pieces/') ? undefined : bytes));
  await cluster.propose(
    { cards: ['p4', 'p5'].map((name) => cluster.card(name)), without: ['p0', 'p1'] },
    'p2',
  );
  for (const name of ['p4', 'p5']) cluster.start(name);
  await cluster.ready();
  await cluster.until(() => cluster.node('p2').inventory.of('p4')?.fetching?.includes('state'));
  await cluster.propose(
    { cards: ['p6', 'p7'].map((name) => cluster.card(name)), without: ['p2', 'p3'] },
    'p2',
  );
  for (const name of ['p6', 'p7']) cluster.start(name);
  return cluster;
}

test('the holders of a state stay until their replacements have fetched it, although one lies and a holder restarts', async () => {
  const cluster = await withSlowCopy();
  await cluster.pass(5_000);
  await cluster.settle(cluster.machine('p2').submit(10));
  for (const name of ['p2', 'p4'])
    expect(cluster.node(name).status().reasons.join()).toMatch(
      /the change removes p2, p3, so it waits for p4, p5 to fetch the state.*--give-up/,
    );
  const body = Buffer.from(JSON.stringify({ format: 1, running: ['state'], kept: ['state'] }));
  const claim = channelFrame({ topic: 'machines', body }, nativeSha256);
  for (const name of ['p2', 'p3', 'p5']) cluster.network.inject(claim, 'p4', name);
  await cluster.pass(60_000);
  cluster.kill('p3');
  await cluster.pass(3_000);
  cluster.start('p3', { cluster: cluster.definitions[0] });
  await cluster.pass(2_000);
  expect(cluster.node('p5').cluster.epoch).toBe(2);
  cluster.tamper.clear();
  await cluster.ready();
  expect(await states(cluster)).toEqual([11, 11, 11, 11]);
});

test('a holder that withholds a state cannot block its own removal', async () => {
  const cluster = await withSlowCopy();
  await cluster.pass(2_000);
  const digest = await propose(cluster, 'p2', { givenUp: ['p3'], cards: [cluster.card('p6')] });
  void knock(cluster, 'p2', { digest, identity: cluster.key('p6') });
  await vote(cluster, ['p4', 'p5'], digest);
  await inForce(cluster, ['p2', 'p4', 'p5'], digest);
  expect(cluster.names).toEqual(['p2', 'p4', 'p5', 'p6']);
});

test('a member that has missed deployments follows them without a warning', async () => {
  const bank = await AgreedBank.open(4, { changes: 'quorum', rules: { state: bankRules() } });
  await bank.inVersion(1);
  bank.kill('p0');
  const others = ['p1', 'p2', 'p3'];
  for (const version of [2, 3]) {
    const digest = await propose(bank, 'p1', { rules: { state: bankRules(version) } });
    await vote(bank, ['p2', 'p3'], digest);
    await inForce(bank, others, digest);
    await bank.inVersion(version, others);
  }
  const logged: string[] = [];
  const note = (level: string) => (event: string, fields) => logged.push(`${level} ${fields?.code ?? event}`);
  const logger = { debug: note('debug'), info: note('info'), warn: note('warn'), error: note('error') };
  // No link comes up, so the member gets everything by visits.
  const dial = bank.network.dial.bind(bank.network);
  bank.start('p0', { logger });
  await bank.until(() => logged.includes('info peer.refused'));
  bank.network.dial = () => undefined;
  await bank.until(() => bank.node('p0')?.cluster.epoch === 3);
  await bank.pass(3_000);
  bank.network.dial = dial;
  await bank.inVersion(3);
  expect(logged).not.toContain('warn machine-rules');
  expect(logged).not.toContain('warn peer.refused');
});

test('a cluster is recovered from a backup that was made after a change with a quorum', async () => {
  const old = await counting();
  old.kill('p3');
  await old.propose({ limits: { window: 32 } });
  await old.ready(THREE);
  await old.settle(old.machine('p0').submit(10));
  await old.pass(12_000);
  const { next } = await old.recover(4, 2, { backups: [await old.backUp('p0')] });
  next.resume();
  await next.ready();
  expect(await states(next)).toEqual([11, 11, 11, 11]);
  next.kill('p3');
  await next.propose({ limits: { window: 33 } });
  await next.ready(THREE);
  await next.settle(next.machine('p1').submit(100));
  expect(next.machine('p1').state.total).toBe(111);
});

test('nobody begins a machine that a handover names, until a vote has dropped the name', async () => {
  const cluster = await counting();
  const obstacle = (name: string) =>
    obstacleToBeginning(cluster.node('p4'), { all: [], withoutState: [] }, name);
  // The faulty p3 names a machine that does not exist. With p2 down the handover needs its signature.
  cluster.node('p3').inventory.own = () => ({ running: [], kept: ['ghost'] });
  cluster.kill('p2');
  cluster.idle.add('p4');
  await cluster.replace('p2', 'p4');
  expect(cluster.cluster.machines).toBeUndefined();
  expect(['state', 'ghost', 'other'].map(obstacle)).toEqual([
    { kind: 'named' },
    { kind: 'named' },
    undefined,
  ]);
  expect(knownMachines(cluster.node('p4'))).toMatchObject({
    names: ['ghost', 'state'],
    unconfirmed: ['ghost'],
  });
  await elect(cluster, { machines: ['state'] }, ['p4', 'p0', 'p1']);
  expect(['state', 'ghost'].map(obstacle)).toEqual([{ kind: 'named' }, undefined]);
});

test('a name in a handover is left out once a quorum of that epoch has denied it, and no sooner', async () => {
  const cluster = new QuorumEpochs(5);
  await cluster.run();
  const names = () => knownMachines(cluster.node('p0')).names;
  cluster.node('p3').inventory.own = () => ({ running: [], kept: ['ghost'] });
  // The handover then needs the signature of p3. Three members deny the name in it, and a quorum is four.
  cluster.kill('p2');
  await cluster.change({ without: ['p4'] }, ['p0', 'p1', 'p3', 'p4']);
  expect(names()).toEqual(['ghost']);
  cluster.start('p2');
  await cluster.ready(['p0', 'p1', 'p2', 'p3']);
  await cluster.pass(1_000);
  expect(names()).toEqual([]);

  const { inventory } = cluster.node('p2');
  inventory.own = () => ({ running: [], kept: ['ghost'] });
  cluster.node('p3').inventory.own = () => ({ running: [], kept: [] });
  for (const name of ['p2', 'p3']) cluster.node(name).inventory.update(['p0']);
  await cluster.pass(100);
  expect(names(), 'a signer cannot take its word back, and a holder denies nothing').toEqual(['ghost']);
});
