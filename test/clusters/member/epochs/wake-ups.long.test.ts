import { describe, expect, it } from 'vitest';
import { approveCluster } from '../../../../src/clusters/host/membership/definition/approvals.ts';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { signCluster } from '../../../../src/clusters/host/membership/definition/signatures.ts';
import { VirtualTimers } from '../../../../src/clusters/lab/virtual-ports/timers.ts';
import { Alarm } from '../../../../src/clusters/member/epochs/alarm.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';
import { inForce, propose, shown, vote } from '../../../kit/votes.ts';

const windowOf = (window: number) => ({ limits: { window } });

/** Returns the times at which an alarm runs its step within a second, after `request` has used it. */
function stepsAfter(request: (alarm: Alarm) => void): number[] {
  let nowMs = 0;
  const timers = new VirtualTimers(() => nowMs);
  const steps = [];
  const clock = { nowMs: () => nowMs, after: timers.after, soon: (run) => timers.after(0, run) };
  request(new Alarm(clock, () => steps.push(nowMs)));
  expect(steps).toEqual([]);
  for (; nowMs <= 1_000; nowMs += 1) timers.fire();
  return steps;
}

describe('an alarm', () => {
  it('runs its step once, at the earliest deadline', () => {
    const steps = stepsAfter((alarm) => {
      for (const ms of [500, 200, 300]) alarm.within(ms);
    });
    expect(steps).toEqual([200]);
  });

  it('merges events, and keeps its deadline beside them', () => {
    const steps = stepsAfter((alarm) => {
      alarm.within(200);
      alarm.soon();
      alarm.soon();
    });
    expect(steps).toEqual([0, 200]);
  });

  it('runs nothing once it is stopped', () => {
    const steps = stepsAfter((alarm) => {
      alarm.within(200);
      alarm.soon();
      alarm.stop();
      alarm.within(100);
    });
    expect(steps).toEqual([]);
  });
});

describe('a vote goes on without any further message', () => {
  it('when the rate limit has held back the last stance of a peer', async () => {
    const cluster = new VirtualEpochs(4);
    await cluster.run();
    let digest: string;
    for (let window = 64; window < 80; window += 1) digest = await propose(cluster, 'p0', windowOf(window));
    await cluster.pass(50);
    expect(shown(cluster, 'p1', digest)).toBeUndefined();
    await cluster.until(() => shown(cluster, 'p1', digest) !== undefined, 600);
  });

  it('when a full disk has room again for the signature', async () => {
    const cluster = new VirtualEpochs(4);
    await cluster.run();
    const digest = await propose(cluster, 'p0', windowOf(64));
    cluster.server('p3').fill(2_000);
    await vote(cluster, ['p1', 'p2'], digest);
    await inForce(cluster, cluster.names, digest);
    expect(cluster.events('proposal.trouble', 'p3')).toHaveLength(1);
  });

  it('as soon as the proposal that it names has arrived', async () => {
    const cluster = new VirtualEpochs(4);
    await cluster.run();
    cluster.tamper.set('p0', (bytes, _, send) => void cluster.clock.after(300, () => send(bytes)));
    const digest = await propose(cluster, 'p0', windowOf(64));
    expect(shown(cluster, 'p1', digest)).toBeUndefined();
    await cluster.settle(cluster.node('p1').vote(digest), 1_000);
    expect(shown(cluster, 'p1', digest).votes).toEqual(['p0', 'p1']);
  });
});

it('a member follows a change by a file once its full disk has room for the definition', async () => {
  const cluster = new VirtualEpochs(4);
  await cluster.run();
  cluster.server('p3').fill(5_000);
  await cluster.propose(windowOf(64));
  await cluster.ready();
  expect(cluster.events('process.ended')).toEqual([]);
  const refusals = cluster.events('epoch.refused', 'p3');
  expect(refusals[0]).toMatchObject({ peer: 'p0', code: 'ERR_STORAGE_FAILED' });
  expect(refusals.length).toBeLessThanOrEqual(3);
});

describe('a full disk refuses a definition that replaces one that is being stored', () => {
  async function scene() {
    const cluster = new VirtualEpochs(4);
    await cluster.run();
    // A full disk would end a member that is still saving its first checkpoint.
    await cluster.pass(2_000);
    const before = cluster.cluster;
    const [first, replacement] = [windowOf(64), { givenUp: ['p3'] }].map((changes) => {
      let next = nextCluster(before, changes);
      for (const { name } of next.members) next = signCluster(next, cluster.key(name));
      for (const name of ['p0', 'p1', 'p2']) next = approveCluster(before, next, cluster.key(name));
      return next;
    });
    cluster.definitions.push(first);
    const codesOf = async (calls) =>
      (await cluster.settle(Promise.allSettled(calls))).map(({ reason }) => reason?.code);
    return { cluster, node: cluster.node('p0'), first, replacement, codesOf };
  }

  it('the first one can be handed in again if it was refused too', async () => {
    const { cluster, node, first, replacement, codesOf } = await scene();
    cluster.server('p0').fill(1_000);
    const calls = [node.changeEpoch(first), node.changeEpoch(replacement)];
    expect(await codesOf(calls)).toEqual(['ERR_STORAGE_FAILED', 'ERR_STORAGE_FAILED']);
    await cluster.pass(2_000);
    await cluster.settle(node.changeEpoch(first));
    expect(node.epochs().next?.digest).toBe(first.shortDigest);
    await cluster.ready();
  });

  it('the change to the first one starts if it was stored', async () => {
    const { cluster, node, first, replacement, codesOf } = await scene();
    const fill = () => cluster.server('p0').fill(1_000);
    const calls = [node.changeEpoch(first).then(fill), node.changeEpoch(replacement)];
    expect(await codesOf(calls)).toEqual([undefined, 'ERR_STORAGE_FAILED']);
    expect(node.epochs().next?.digest).toBe(first.shortDigest);
  });
});
