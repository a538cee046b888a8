import { describe, expect, it } from 'vitest';
import { fromHex, toHex } from '../../../../src/base/bytes.ts';
import { Prng } from '../../../../src/base/prng.ts';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { Identity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { allowReserved, decisionMessage } from '../../../../src/node/calls/reserved.ts';
import { runs } from '../../../kit/runs.ts';
import { overwrite, VirtualEpochs } from '../../../kit/virtual-epochs.ts';
import { bendStances, elect, inForce, knock, propose, shown, stanceFrame, vote } from '../../../kit/votes.ts';

const windowOf = (window: number) => ({ limits: { window } });
const keyOf = (name: string, byte: number) => new Identity(name, new Uint8Array(32).fill(byte));
const ALL = Number.MAX_SAFE_INTEGER;
const THREE = ['p0', 'p1', 'p2'];

async function running(n = 4, options = {}, nodeOptions = undefined, internals = undefined) {
  const cluster = new VirtualEpochs(n, options);
  await cluster.run(cluster.names, nodeOptions, internals);
  return cluster;
}

const winners = (cluster: VirtualEpochs) =>
  new Set(cluster.events('proposal.won').map(({ digest }) => digest));
const waitsFor = (cluster: VirtualEpochs, at: string, digest: string, words: string) =>
  cluster.until(() => shown(cluster, at, digest)?.reasons.join().includes(words));

describe('rivals that all have enough votes', () => {
  it('have one winner, whoever crashes whenever', { timeout: 600_000 }, async () => {
    for (let seed = 1; seed <= runs(8); seed += 1) {
      const prng = new Prng(seed);
      const cluster = await running(4 + (seed % 4), { seed });
      const { names } = cluster;
      const digests = [];
      for (const [at, name] of names.slice(-2).entries())
        digests.push(await propose(cluster, name, windowOf(8 + at)));
      await cluster.until(() => names.every((name) => cluster.node(name).proposals().proposals.length === 2));
      // Each member is killed in one of its next writes, and its operator repeats what was not confirmed.
      const writesLeft = new Map(names.map((name) => [name, prng.below(40)]));
      const voted = new Map();
      cluster.onStep = () => {
        for (const name of names) {
          const node = cluster.node(name);
          if (node !== undefined && node.cluster.epoch === 1 && voted.get(name) !== node) {
            voted.set(name, node);
            for (const digest of prng.chance(1, 2) ? digests : digests.toReversed())
              node.vote(digest).catch(() => undefined);
          }
          if (!cluster.server(name).isWriting) continue;
          writesLeft.set(name, writesLeft.get(name) - 1);
          if (writesLeft.get(name) !== -1) continue;
          cluster.kill(name);
          cluster.clock.after(prng.below(500), () => cluster.start(name));
        }
      };
      await cluster.until(() => names.every((name) => cluster.node(name)?.cluster.epoch === 2));
      expect(new Set(names.map((name) => cluster.node(name).cluster.digest)).size, `seed ${seed}`).toBe(1);
      expect(winners(cluster).size, `seed ${seed}`).toBe(1);
      expect(cluster.events('process.ended')).toEqual([]);
    }
  });

  it('are decided by the order also if they have different callers', async () => {
    const cluster = await running();
    const digests = [
      await propose(cluster, 'p1', { givenUp: ['p0'] }),
      await propose(cluster, 'p2', { givenUp: ['p3'] }),
    ];
    await vote(cluster, ['p3'], digests[0]);
    await vote(cluster, ['p0'], digests[1]);
    await cluster.settle(
      Promise.all([cluster.node('p2').vote(digests[0]), cluster.node('p1').vote(digests[1])]),
    );
    await cluster.until(() => ['p1', 'p2'].every((name) => cluster.node(name).cluster.epoch === 2));
    expect(cluster.node('p1').cluster.digest).toBe(cluster.node('p2').cluster.digest);
  });
});

describe('an open proposal', () => {
  it('waits for a member that is away, through restarts, retention and a skip, while broadcasts go on', async () => {
    const sizes = {
      segmentBytes: 65_536,
      retention: { bytes: ALL, messages: 8, ageMs: ALL, laggardBytes: ALL },
    };
    const cluster = await running(4, {}, undefined, { sizes });
    cluster.kill('p3');
    const digest = await propose(cluster, 'p0', windowOf(16));
    await vote(cluster, ['p1', 'p2'], digest);
    await waitsFor(cluster, 'p1', digest, 'p3 is away');
    for (let turn = 0; turn < 12; turn += 1) {
      await cluster.order('p1', Array(10).fill('x'.repeat(3_000)));
      await cluster.pass(1_000);
    }
    await cluster.until(() => THREE.every((name) => cluster.node(name).readers.order.store.log.first > 1));
    for (const name of THREE) cluster.server(name).kill('before', true);
    await cluster.run(THREE);
    await cluster.until(() => shown(cluster, 'p2', digest)?.votes.length === 3);
    expect(winners(cluster).size).toBe(0);
    cluster.start('p3');
    await inForce(cluster, cluster.names, digest);
    expect(cluster.events('stream.skipped', 'p3')).not.toEqual([]);
  });

  it('wins for a member that is away at that moment, and has missed the call', async () => {
    const cluster = await running();
    const digest = await propose(cluster, 'p0', windowOf(16));
    await vote(cluster, ['p1', 'p2'], digest);
    await cluster.until(() => cluster.node('p0').current.publisher.lastSeq > 0);
    cluster.server('p3').kill('before', true);
    await waitsFor(cluster, 'p1', digest, 'the END of p3 is missing');
    expect(cluster.events('proposal.won', 'p3')).toEqual([]);
    cluster.start('p3');
    await inForce(cluster, cluster.names, digest);
  });

  it('cannot win without its new member, and does not keep another from winning', async () => {
    const cluster = await running();
    const digest = await propose(cluster, 'p0', { cards: [cluster.card('p4')] });
    await vote(cluster, ['p1', 'p2', 'p3'], digest);
    await waitsFor(cluster, 'p3', digest, 'p4 has to start');
    await elect(cluster, windowOf(16), ['p1', 'p2', 'p3']);
    const late = knock(cluster, 'p0', { digest, identity: cluster.key('p4') });
    await expect(cluster.settle(late)).rejects.toMatchObject({ code: 'ERR_NOT_FOUND' });
  });

  it('names a member that takes no part in votes, and a file still works', async () => {
    const cluster = await running();
    bendStances(cluster, 'p3', () => undefined);
    const digest = await propose(cluster, 'p0', windowOf(16));
    await vote(cluster, ['p1', 'p2'], digest);
    await waitsFor(cluster, 'p0', digest, 'p3 takes no part in votes');
    await cluster.propose(windowOf(32));
    await cluster.ready();
    expect(winners(cluster).size).toBe(0);
  });

  it('gives an ordered cluster of an earlier release its record', async () => {
    const cluster = await running(4, { record: false });
    await cluster.until(() => cluster.node('p0').recordKeys().length === 4);
    await elect(cluster, { record: true });
    expect(cluster.cluster.record.since).toBe(2);
  });

  it('wins although `validate` refuses the call', async () => {
    const cluster = await running(4, {}, { validate: ({ payload }) => payload[0] !== 0xff });
    await elect(cluster, windowOf(8));
    expect(cluster.node('p3').status().order.ordered).toBe(0);
  });
});

describe('a member that is lost', () => {
  it('while a change waits for it returns by its own request', async () => {
    const cluster = await running();
    await cluster.order('p3', ['before']);
    const first = await propose(cluster, 'p0', windowOf(16));
    const rival = await propose(cluster, 'p1', windowOf(32));
    await vote(cluster, ['p1', 'p2'], first);
    await cluster.until(() => cluster.events('epoch.ending').length > 0);
    cluster.kill('p3');
    await waitsFor(cluster, 'p0', first, 'cluster propose --give-up p3');
    await expect(vote(cluster, ['p2'], rival)).rejects.toMatchObject({ code: 'ERR_CLUSTER_MISMATCH' });
    await expect(cluster.settle(cluster.node('p1').vote(first, { withdraw: true }))).rejects.toThrow(
      'has won',
    );

    const identity = keyOf('p3', 7);
    let digest: string;
    const onProposal = (next) => {
      digest = toHex(next.digest);
    };
    const admitted = knock(cluster, 'p1', {
      digest: toHex(cluster.cluster.digest),
      identity,
      lost: true,
      onProposal,
    });
    await cluster.until(() => digest !== undefined && shown(cluster, 'p2', digest) !== undefined);
    expect(shown(cluster, 'p2', digest)).toMatchObject({
      requestedAt: ['p1'],
      votes: [],
      changes: ['p3 is given up, and returns with a new key'],
    });
    await vote(cluster, THREE, digest);
    const next = await cluster.settle(admitted);
    await inForce(cluster, THREE, digest);
    cluster.start('p3', { cluster: next, identity, dataDir: '/p3-new' });
    await cluster.ready();
    await cluster.until(() => cluster.node('p3').status().record.missing === 0);
    expect(await cluster.verified('p3', 1)).toMatchObject({ index: 1 });
    expect(await cluster.order('p3', ['after'])).toMatchObject({ firstSeq: 2 });
  });

  it('can be claimed only while it is away, with the digest, and for as long as the claim is repeated', async () => {
    const cluster = await running();
    const claim = (byte: number, more = {}) =>
      knock(cluster, 'p1', {
        digest: toHex(cluster.cluster.digest),
        identity: keyOf('p3', byte),
        lost: true,
        ...more,
      });
    await expect(cluster.settle(claim(1))).rejects.toThrow('p3 is running');
    cluster.kill('p3');
    await expect(cluster.settle(claim(1, { digest: '0'.repeat(64) }))).rejects.toMatchObject({
      code: 'ERR_NOT_FOUND',
    });
    const leaving = new AbortController();
    void claim(1, { signal: leaving.signal });
    await cluster.until(() => cluster.node('p0').proposals().proposals.length === 1);
    leaving.abort();
    await cluster.until(() => cluster.node('p0').proposals().proposals.length === 0);
    expect(cluster.file('p1', 'votes.json')).toBeUndefined();
  });

  it('signs nothing but what it has asked for', async () => {
    const cluster = await running();
    cluster.kill('p3');
    const bend = (bytes) =>
      Buffer.from(
        Buffer.from(bytes)
          .toString()
          .replace(/("next":.*)p0\.invalid/, '$1liar.invalid'),
      );
    const options = { digest: toHex(cluster.cluster.digest), identity: keyOf('p3', 1), lost: true, bend };
    await expect(cluster.settle(knock(cluster, 'p1', options))).rejects.toMatchObject({
      code: 'ERR_UNVERIFIED',
    });
    const digest = await propose(cluster, 'p1', { cards: [cluster.card('p4')] });
    const bent = knock(cluster, 'p1', { digest, identity: cluster.key('p4'), bend });
    await expect(cluster.settle(bent)).rejects.toMatchObject({ code: 'ERR_UNVERIFIED' });
    const stranger = knock(cluster, 'p1', { digest, identity: keyOf('p4', 1) });
    await expect(cluster.settle(stranger)).rejects.toMatchObject({ code: 'ERR_NOT_A_MEMBER' });
  });
});

describe('a liar', () => {
  it('that floods with proposals and garbage has two shown, fills neither disk nor log, and is outvoted', async () => {
    const cluster = await running();
    const present = cluster.cluster;
    const epoch = toHex(present.digest);
    const text = (window: number) => JSON.stringify(nextCluster(present, windowOf(window)));
    const empty = { version: 1, epoch, votes: [], ready: [], signatures: [] };
    let count = 0;
    let most = 0;
    cluster.onStep = () => {
      count += 1;
      if (count % 10 > 0) return;
      const stance = [
        () => ({ ...empty, proposal: text(4 + count), request: text(5_000 + count) }),
        () => ({ ...empty, proposal: text(8).replace('p0.invalid', '\\u001b[2J<b>') }),
        () => ({ ...empty, proposal: JSON.stringify(present) }),
        () => ({ ...empty, votes: Array(500).fill(epoch) }),
        () => '['.repeat(30_000),
        () => ({ ...empty, proposal: text(4 + count) }),
        () => ({ ...empty, request: text(4 + count) }),
      ][(count / 10) % 7]();
      cluster.node('p3').current.send(0, stanceFrame(stance));
      most = Math.max(most, cluster.node('p0').proposals().proposals.length);
    };
    await cluster.pass(8_000);
    cluster.onStep = () => undefined;
    expect(most).toBe(2);
    expect(cluster.logged.filter(({ event }) => event.startsWith('proposal.')).length).toBeLessThanOrEqual(
      16,
    );
    expect(cluster.events('proposal.refused')).not.toEqual([]);
    expect(cluster.file('p0', 'votes.json')).toBeUndefined();
    await elect(cluster, { givenUp: ['p3'] });
  });

  it('cannot make a proposal win by calling it, by claiming a winner, or by forging signatures', async () => {
    const cluster = await running();
    const digest = toHex(nextCluster(cluster.cluster, { ...windowOf(8), machines: [] }).digest);
    const forged = '1'.repeat(128);
    bendStances(cluster, 'p0', (stance) => ({
      ...stance,
      ready: [digest],
      signatures: cluster.names.map((name) => ({ digest, name, signature: forged })),
      winner: { digest, isOrdered: false, approval: forged },
    }));
    await propose(cluster, 'p0', windowOf(8));
    await vote(cluster, ['p1'], digest);
    await cluster.order('p0', [allowReserved(decisionMessage(fromHex(digest)))]);
    await cluster.pass(2_000);
    expect(winners(cluster).size).toBe(0);
    await expect(cluster.node('p1').broadcast(decisionMessage(fromHex(digest)))).rejects.toMatchObject({
      code: 'ERR_USAGE',
    });
  });

  it('is not heard when it calls a proposal of another caller', async () => {
    const cluster = await running();
    bendStances(cluster, 'p3', (stance) => ({ ...stance, ready: [] }));
    const digest = await propose(cluster, 'p0', windowOf(8));
    await vote(cluster, ['p1', 'p2'], digest);
    await waitsFor(cluster, 'p1', digest, 'the node of p3 has not signed');
    await cluster.order('p3', [allowReserved(decisionMessage(fromHex(digest)))]);
    await cluster.pass(2_000);
    expect(winners(cluster).size).toBe(0);
  });

  it('that splits the members as a caller gets no definition approved twice, and is given up', async () => {
    const cluster = await running();
    const digests = [8, 16].map((window) =>
      toHex(nextCluster(cluster.cluster, { ...windowOf(window), machines: [] }).digest),
    );
    // The liar's own node hears that p3 is not ready, and so calls nothing.
    bendStances(cluster, 'p3', (stance, peer) => (peer === 'p0' ? { ...stance, ready: [] } : stance));
    await propose(cluster, 'p1', windowOf(8));
    await propose(cluster, 'p2', windowOf(16));
    for (const digest of digests) await vote(cluster, ['p1', 'p2', 'p3'], digest);
    await cluster.pass(3_000);
    const epoch = toHex(cluster.cluster.digest);
    bendStances(cluster, 'p0', () => undefined);
    const tell = (peer: number, digest: string) => {
      const stance = {
        version: 1,
        epoch,
        votes: [],
        ready: [],
        signatures: [],
        winner: { digest, isOrdered: false },
      };
      cluster.tamper.delete('p0');
      cluster.node('p0').current.send(peer, stanceFrame(stance));
      bendStances(cluster, 'p0', () => undefined);
    };
    tell(1, digests[0]);
    tell(2, digests[1]);
    await cluster.until(() => winners(cluster).size === 2);
    tell(1, digests[1]);
    tell(3, digests[1]);
    await cluster.pass(3_000);
    expect(cluster.events('proposal.won', 'p1')).toHaveLength(1);
    expect(cluster.events('epoch.ending')).toEqual([]);
    await elect(cluster, { givenUp: ['p0'] });
    expect(cluster.names).toEqual(['p1', 'p2', 'p3']);
  });
});

describe('a disk', () => {
  it('that is full refuses the vote, which counts nowhere, and takes it later', async () => {
    const cluster = await running();
    const digest = await propose(cluster, 'p0', windowOf(8));
    await vote(cluster, ['p1'], digest);
    cluster.server('p2').fill(300);
    await expect(vote(cluster, ['p2'], digest)).rejects.toMatchObject({ code: 'ERR_STORAGE_FAILED' });
    await cluster.pass(1_000);
    expect(shown(cluster, 'p0', digest).votes).toEqual(['p0', 'p1']);
    await vote(cluster, ['p2'], digest);
    await inForce(cluster, cluster.names, digest);
  });

  it('that damages the votes costs the member its vote until the next epoch', async () => {
    const cluster = await running();
    await propose(cluster, 'p3', windowOf(8));
    cluster.kill('p3');
    overwrite(cluster.file('p3', 'votes.json'), 60, Buffer.from('X'));
    await cluster.run(['p3']);
    await expect(propose(cluster, 'p3', windowOf(16))).rejects.toMatchObject({ code: 'ERR_STORAGE_CORRUPT' });
    await elect(cluster, windowOf(32));
    await elect(cluster, windowOf(64), ['p3', 'p2', 'p1']);
  });
});
