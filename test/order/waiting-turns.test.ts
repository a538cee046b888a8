import { describe, expect, test } from 'vitest';
import { Committee } from '../../src/base/committee/committee.ts';
import { faultyMax } from '../../src/base/committee/quorum.ts';
import { Prng } from '../../src/base/prng.ts';
import { deliversWithoutReady, waitOf } from '../../src/node/engine/can-wait.ts';
import { TimedCluster } from './timed-cluster.ts';

const SIZES = [4, 5, 6, 7, 8, 9, 10, 11, 12];

function nearCluster(n: number) {
  const cluster = new TimedCluster({ n });
  cluster.delayMs = () => 1;
  cluster.load(20, 40);
  cluster.run(200);
  return cluster;
}

const votesOf = ({ members }) => members.reduce((sum, { driver }) => sum + driver.counters.messagesOut, 0);

test('READYs wait only where the ECHOs of correct members alone deliver', () => {
  const sizesOf = (form) => SIZES.filter((n) => deliversWithoutReady(new Committee(n, faultyMax(n)), form));
  expect([sizesOf('early'), sizesOf('classic')]).toEqual([[4, 5, 6, 9], []]);
});

describe('how long a turn can wait', () => {
  const about = { sender: 1, instance: 5 };
  const mark = { kind: 'deliver', ...about, count: 0 };
  const message = { ...mark, count: 1 };
  const vote = (kind, instance = 5) => [
    { kind: 'said', ...about, instance, statement: kind },
    { kind: 'send', to: 2, message: { kind: 'instance', ...about, instance, body: { kind } } },
  ];
  const usual = {
    readiesCanWait: true,
    isFollowingMark: (_sender, instance) => instance === 5,
    isDeliveryAwaited: () => false,
  };

  test.each([
    ['a delivered mark', 'until-tick', [mark], { readiesCanWait: false }],
    ['a delivered mark with its READY', 'until-tick', [...vote('ready'), mark], {}],
    ['a READY that peers need', 'never', [...vote('ready'), mark], { readiesCanWait: false }],
    ['the READY of an open instance', 'never', [...vote('ready', 6), mark], {}],
    ['the ECHO of a following mark', 'briefly', [{ kind: 'keep' }, ...vote('echo'), mark], {}],
    ['another ECHO', 'never', [...vote('echo'), ...vote('echo', 6)], {}],
    ['an INITIAL', 'never', vote('initial'), {}],
    ['a message that nobody waits for', 'briefly', [...vote('ready'), message], {}],
    ['a message that a reader waits for', 'never', [message], { isDeliveryAwaited: () => true }],
    ['an END', 'never', [{ ...mark, ended: new Uint8Array(32) }], {}],
    ['a status', 'never', [{ kind: 'send', to: 2, message: { kind: 'status' } }, mark], {}],
  ])('%s: %s', (_, wait, effects, differences) => {
    expect(waitOf(effects, { ...usual, ...differences })).toBe(wait);
  });
});

test('the READYs of the last marks of a round leave with the next tick, also if that has nothing to say', () => {
  const cluster = nearCluster(4);
  for (const { member } of cluster.members) member.tick = () => [];
  const sender = cluster.members.find(({ orderer, id }) => orderer.view().leader !== `p${id}`).id;
  const before = votesOf(cluster);
  cluster.latencies = [];
  cluster.command(sender);
  cluster.run(6);
  const early = votesOf(cluster) - before;
  cluster.run(50);
  // Five instances of 27 messages each.
  expect([cluster.latencies, early < 135, votesOf(cluster) - before >= 135]).toEqual([[4], true, true]);
});

test.each(SIZES)('among %i members on short links no command waits for a tick', (n) => {
  const cluster = nearCluster(n);
  for (const gapMs of [2, 10, 60]) {
    cluster.load(25, gapMs);
    expect(Math.max(...cluster.latencies)).toBeLessThanOrEqual(12);
  }
});

test.each([4, 5, 6, 7, 9])('nor does it among %i while f of them are silent', (n) => {
  const cluster = new TimedCluster({ n });
  const correct = n - faultyMax(n);
  cluster.delayMs = (from, to) => (from < correct && to < correct ? 1 : Number.POSITIVE_INFINITY);
  for (const { id, driver } of cluster.members.slice(0, correct))
    for (let peer = correct; peer < n; peer += 1) if (peer !== id) driver.linkDown(peer);
  for (let i = 0; i < 40; i += 1) {
    cluster.command(i % correct);
    cluster.run(3 + (i % 17));
  }
  cluster.run(100);
  expect(cluster.latencies).toHaveLength(40);
  expect(Math.max(...cluster.latencies)).toBeLessThanOrEqual(25);
});

describe('members with disks', () => {
  /** The costs of some commands on uneven links, with and without brief waits. `prepare` gets each cluster first. */
  function costsOf(n, prepare = (_cluster) => undefined) {
    const [waiting, eager] = [true, false].map((hasTimers) => {
      const [cluster, prng] = [new TimedCluster({ n, syncMs: 0.25, hasTimers }), new Prng(n)];
      cluster.delayMs = () => 1 + prng.below(4) / 4;
      prepare(cluster);
      cluster.load(6, 200);
      cluster.syncs = 0;
      const medianMs = cluster.load(12, 200);
      return { medianMs, longestMs: Math.max(...cluster.latencies), syncs: cluster.syncs };
    });
    return { waiting, eager };
  }

  test.each(SIZES)('%i of them save syncs by brief waits, and lose no time', (n) => {
    const { waiting, eager } = costsOf(n);
    expect(waiting.syncs).toBeLessThan(0.9 * eager.syncs);
    expect(waiting.medianMs).toBeLessThan(1.1 * eager.medianMs);
  });

  test('one that marks only its own rounds costs a command a brief wait, and no tick', () => {
    const { waiting, eager } = costsOf(4, (cluster) => {
      cluster.tamper = (mark, say) => mark.round % 4 === cluster.last.id && say(mark);
    });
    expect(waiting.longestMs).toBeLessThanOrEqual(eager.longestMs + 4);
  });

  test('none waits while a member is away', () => {
    const { waiting, eager } = costsOf(4, (cluster) => {
      const { delayMs, last } = cluster;
      cluster.delayMs = (from, to) => ([from, to].includes(last.id) ? Infinity : delayMs());
      for (const { driver } of cluster.members.slice(0, -1)) driver.linkDown(last.id);
    });
    expect(waiting).toEqual(eager);
  });

  test('none waits on long links', () => {
    const { waiting, eager } = costsOf(4, (cluster) => {
      cluster.delayMs = (from) => 9 + from;
    });
    expect(waiting).toEqual(eager);
  });
});
