import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { noteApproval, noteVote } from '../../../../src/clusters/host/membership/definition/approved.ts';
import { signBallot } from '../../../../src/clusters/host/membership/definition/ballot.ts';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { Identity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { FairRate } from '../../../../src/clusters/member/epochs/fair-rate.ts';
import { Claims } from '../../../../src/clusters/member/votes/claims.ts';
import { proposalNamed, ShownDigests } from '../../../../src/clusters/member/votes/short-digests.ts';
import { temporaryFolder } from '../../../kit/folder.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';
import { elect, inForce, knock, propose, shown, vote } from '../../../kit/votes.ts';

const windowOf = (window: number) => ({ limits: { window } });

describe('votes', () => {
  it('add a member without a file, and the first receipt still verifies', async () => {
    const cluster = new VirtualEpochs(4);
    await cluster.run();
    await cluster.order('p0', ['first']);
    await elect(cluster, { cards: [cluster.card('p4')] });
    expect(cluster.names).toEqual(['p0', 'p1', 'p2', 'p3', 'p4']);
    expect(await cluster.verified('p1', 1)).toMatchObject({ index: 1 });
    expect(cluster.events('proposal.trouble')).toEqual([]);
  });

  it('say only that they are switching while a change goes well', async () => {
    const cluster = new VirtualEpochs(4);
    await cluster.run();
    const said = new Set();
    cluster.onStep = () => {
      for (const name of cluster.names)
        for (const { state, reasons } of cluster.node(name).proposals().proposals)
          if (state === 'switching') said.add(reasons.join());
    };
    await elect(cluster, windowOf(64));
    expect([...said]).toEqual(['switching to epoch 2']);
  });

  it('are lost for an epoch with their file, so that a withdrawn ballot does not count again', async () => {
    const cluster = new VirtualEpochs(4);
    await cluster.run();
    const digest = await propose(cluster, 'p0', windowOf(64));
    await vote(cluster, ['p1'], digest);
    await cluster.settle(cluster.node('p1').vote(digest, { withdraw: true }));
    cluster.kill('p1');
    cluster.kill('p2');
    cluster.server('p1').disk.point('/p1/votes.json', undefined);
    await cluster.run(['p1', 'p2']);
    await cluster.until(() => shown(cluster, 'p1', digest) !== undefined);
    expect(cluster.events('proposal.trouble', 'p1')).toHaveLength(1);
    const replayed = signBallot({ action: 'vote', digest, serial: 0 }, cluster.key('p1'));
    await expect(cluster.settle(cluster.node('p1').votes.cast(replayed))).rejects.toMatchObject({
      code: 'ERR_STORAGE_CORRUPT',
    });
    // p2 has restarted without a file too, but never had one.
    await vote(cluster, ['p2', 'p3'], digest);
    await inForce(cluster, cluster.names, digest);
  });

  it('take a short digest only where no twin can hide behind it', async () => {
    const cluster = new VirtualEpochs(4);
    await cluster.run();
    const usage = { code: 'ERR_USAGE', message: expect.stringContaining('whole digest') };
    const voteAt = (name, digest) => cluster.settle(cluster.node(name).vote(digest));
    const joining = await cluster.settle(cluster.node('p0').propose({ cards: [cluster.card('p4')] }));
    expect(joining.reasons.join()).toContain(`--digest ${joining.digest}`);
    await expect(voteAt('p1', joining.shortDigest)).rejects.toMatchObject(usage);
    const knocked = knock(cluster, 'p0', { digest: joining.shortDigest, identity: cluster.key('p4') });
    await expect(knocked).rejects.toMatchObject(usage);

    const limits = await cluster.settle(cluster.node('p0').propose(windowOf(64)));
    const lost = { digest: cluster.cluster.shortDigest, identity: cluster.key('p3'), lost: true };
    await expect(knock(cluster, 'p0', lost)).rejects.toMatchObject(usage);
    await voteAt('p1', limits.shortDigest);
    expect(shown(cluster, 'p1', limits.digest).votes).toEqual(['p0', 'p1']);

    // A real twin takes 2³⁰ hashes, so this one is made up.
    const twin = { ...limits, digest: limits.digest.slice(0, 15).padEnd(64, 'f') };
    expect(() => proposalNamed(limits.shortDigest, [twin, limits], 'vote')).toThrow('whole digest');
    expect(proposalNamed(limits.digest, [twin, limits], 'vote')).toBe(limits);
    const swapped = { ...twin, isShortDigestAmbiguous: true };
    expect(() => proposalNamed(limits.shortDigest, [swapped], 'vote')).toThrow('whole digest');
    const memory = new ShownDigests();
    memory.add(limits);
    expect(memory.isUnique(limits)).toBe(true);
    memory.add(twin);
    memory.add(limits);
    expect([memory.isUnique(limits), memory.isUnique(twin)]).toEqual([false, false]);
  });

  it('let a lost member return although strangers claim its place at every member', async () => {
    const cluster = new VirtualEpochs(4);
    await cluster.run();
    cluster.kill('p3');
    const others = ['p0', 'p1', 'p2'];
    const claim = (at, byte, more = {}) => {
      const identity = new Identity('p3', new Uint8Array(32).fill(byte));
      return knock(cluster, at, { digest: toHex(cluster.cluster.digest), identity, lost: true, ...more });
    };
    for (const name of others) for (const byte of [1, 2]) void claim(name, byte);
    await cluster.until(() => others.every((name) => cluster.node(name).proposals().proposals.length === 2));
    let digest: string;
    const admitted = claim('p1', 9, {
      onProposal: (next) => {
        digest = toHex(next.digest);
      },
    });
    await cluster.until(() => digest !== undefined);
    expect(shown(cluster, 'p1', digest)).toMatchObject({ requestedAt: ['p1'], votes: [] });
    expect(shown(cluster, 'p1', digest).reasons[0]).toContain('once p1 has voted');
    expect(shown(cluster, 'p0', digest)).toBeUndefined();
    await vote(cluster, ['p1', 'p0', 'p2'], digest);
    expect(toHex((await cluster.settle(admitted)).digest)).toBe(digest);
  });

  it('answer other addresses and proposed keys while a stranger uses up its share', async () => {
    const cluster = new VirtualEpochs(4);
    await cluster.run();
    const digest = await propose(cluster, 'p0', { cards: [cluster.card('p4')] });
    await cluster.until(() => shown(cluster, 'p1', digest) !== undefined);
    const question = Buffer.from(JSON.stringify({ version: 1, digest, isLost: false }));
    const isLimited = (key, network) =>
      Buffer.from(cluster.node('p1').votes.visit(key, question, network)).includes('too many visitors');
    const stranger = (byte) => new Uint8Array(32).fill(byte);
    for (let byte = 0; byte < 100; byte += 1) isLimited(stranger(byte), 'busy');
    expect(isLimited(stranger(100), 'busy')).toBe(true);
    expect(isLimited(stranger(100), 'quiet')).toBe(false);
    expect(isLimited(cluster.key('p4').publicKey, 'busy')).toBe(false);
  });

  it('divide the rate of visits equally, among a bounded number of callers', () => {
    const rate = new FairRate(20);
    const admitted = Array(10).fill(0);
    for (let ms = 0; ms < 20_000; ms += 50)
      for (const caller of admitted.keys())
        if (rate.admits(`${caller}`, ms) && ms >= 10_000) admitted[caller] += 1;
    expect(admitted).toEqual(Array(10).fill(20));
    const late = Array.from({ length: 300 }, (_, caller) => rate.admits(`late ${caller}`, 20_000));
    expect(late.filter(Boolean)).toHaveLength(246);
    expect(rate.admits('next', 40_000)).toBe(true);
  });

  it('keep a bounded number of claims, with the one that is repeated and the one that the operator chose', () => {
    const claims = new Claims();
    const numbered = (number) => ({ digest: Uint8Array.of(number) });
    const supportOf = ({ digest: [number] }) => ({
      isOwn: number === 1,
      votes: number === 0 ? 2 : 0,
      isBeaten: false,
    });
    for (let number = 0; number < 200; number += 1) {
      claims.add(numbered(number), number);
      if (number % 10 === 2) claims.add(numbered(2), number);
      claims.review(number, supportOf);
    }
    expect(claims.all).toHaveLength(64);
    expect(claims.all).toContainEqual(numbered(2));
    expect(claims.passedOn).toEqual(numbered(1));
  });

  it('are not blocked by two rivals with two votes each, and the loser gets no more', async () => {
    const cluster = new VirtualEpochs(4);
    await cluster.run();
    const [first, second] = [
      await propose(cluster, 'p0', windowOf(64)),
      await propose(cluster, 'p3', windowOf(32)),
    ];
    await vote(cluster, ['p1'], first);
    await vote(cluster, ['p2'], second);
    await cluster.pass(1_000);
    expect(shown(cluster, 'p1', second)).toMatchObject({
      state: 'open',
      proposers: ['p3'],
      votes: ['p2', 'p3'],
      reasons: ['it needs 1 more vote, of p0, p1'],
    });
    await vote(cluster, ['p1'], second);
    await inForce(cluster, cluster.names, second);
    expect(cluster.cluster.limits.window).toBe(32);
    await vote(cluster, ['p0'], second);
    await expect(vote(cluster, ['p2'], first)).rejects.toMatchObject({ code: 'ERR_NOT_FOUND' });
  });

  it('take ballots only from the key of the member, and none again after a withdrawal', async () => {
    const cluster = new VirtualEpochs(4);
    await cluster.run();
    const next = nextCluster(cluster.cluster, { without: ['p3'] });
    const unsigned = {
      action: 'propose',
      digest: toHex(next.digest),
      serial: 0,
      definition: JSON.stringify(next),
    };
    const cast = (ballot) => cluster.settle(cluster.node('p0').votes.cast(ballot));
    const own = signBallot(unsigned, cluster.key('p0'));
    const other = JSON.stringify(nextCluster(cluster.cluster, { without: ['p1'] }));
    await expect(cast(signBallot(unsigned, cluster.key('p1')))).rejects.toMatchObject({
      code: 'ERR_FORBIDDEN',
    });
    await expect(cast({ ...own, action: 'vote' })).rejects.toMatchObject({ code: 'ERR_FORBIDDEN' });
    await expect(cast({ ...own, definition: other })).rejects.toMatchObject({ code: 'ERR_USAGE' });
    await cast(own);
    await cluster.until(() => shown(cluster, 'p1', own.digest) !== undefined);
    await cluster.settle(cluster.node('p0').vote(next.shortDigest, { withdraw: true }));
    await expect(cast(own)).rejects.toMatchObject({ code: 'ERR_FORBIDDEN' });
    await cluster.until(() => shown(cluster, 'p1', own.digest) === undefined);
  });
});

describe('a key', () => {
  const { cluster: present } = new VirtualEpochs(7);
  const next = (window: number, ...givenUp: string[]) =>
    nextCluster(present, { ...windowOf(window), givenUp });
  const refused = { code: 'ERR_CLUSTER_MISMATCH' };

  it('that has voted approves only files that give up more than all its votes', async () => {
    const key = join(temporaryFolder(), 'p0.key');
    for (const voted of [next(8), next(16, 'p1'), next(32)]) await noteVote(key, present, voted, false);
    // Released versions read this, and refuse the same files.
    expect(readFileSync(`${key}.approved`, 'utf8')).toMatch(/^\{"[0-9a-f]{64}":"0{64} p1"\}\n$/);
    for (const file of [next(8), next(64), next(64, 'p1'), next(64, 'p2', 'p3')])
      await expect(noteApproval(key, present, file, false)).rejects.toMatchObject(refused);
    await noteApproval(key, present, next(64, 'p1', 'p2'), false);
  });

  it('that has approved a file votes only for that, or for what gives up ever more', async () => {
    const key = join(temporaryFolder(), 'p0.key');
    await noteApproval(key, present, next(8), false);
    await expect(noteVote(key, present, next(16), false)).rejects.toMatchObject(refused);
    await noteVote(key, present, next(8), false);
    await noteVote(key, present, next(16, 'p1'), false);
    await expect(noteVote(key, present, next(32), false)).rejects.toMatchObject(refused);
    await noteVote(key, present, next(32), true);
  });

  it('is bound by its vote also under the name that it has after a change of keys', async () => {
    const key = join(temporaryFolder(), 'p0.key');
    writeFileSync(`${key}.next`, '');
    await noteVote(key, present, next(8), false);
    await expect(noteApproval(`${key}.next`, present, next(16), false)).rejects.toMatchObject(refused);
  });
});
