import assert from 'node:assert';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { PayloadHasher, portableSha256 } from '../../src/base/crypto/digest.ts';
import type { DeliveryGap, NodeOptions } from '../../src/clusters/host/options/api.ts';
import { openMemoryStore } from '../../src/clusters/host/storage/memory-store.ts';
import { deliveryProblems } from '../../src/node/calls/delivery-problems.ts';
import { LimitViolations } from '../../src/node/calls/limit-violations.ts';
import { Member } from '../../src/protocol/member/member.ts';
import { quorumcast } from '../kit/cli.ts';
import { errorOf, TestCluster, take, until } from '../kit/node.ts';
import { serveOpen } from '../kit/open-http.ts';

test.each([
  [true, 'and no connected member sends them: continue without them: `quorumcast skip "p1#4"`'],
  [
    false,
    'waiting for p2, p3, which may have them. If they do not come back, continue without them: `quorumcast skip "p1#4"`',
  ],
])('an operator learns whether there is somebody to wait for: %s', (isConnected, advice) => {
  const { cluster } = new TestCluster();
  const { committee, form, limits, digest } = cluster;
  const [self = assert.fail(), sender = assert.fail(), ...others] = committee.ids;
  const hasher = new PayloadHasher(portableSha256, digest);
  const member = new Member({ committee, self, form, limits, hasher });
  for (const peer of [sender, ...others]) {
    member.linkUp(peer);
    member.handle(peer, { kind: 'status', bases: committee.ids.map(() => 4), resync: true });
  }
  member.handle(sender, { kind: 'history', sender, instance: 4, body: { kind: 'horizon' } });
  for (let tick = 0; tick < 300; tick += 1)
    for (const effect of member.tick())
      if (effect.kind === 'send' && effect.message.kind === 'history')
        member.handle(effect.to, { ...effect.message, body: { kind: 'count', messages: 3 } });
  const peers = [sender, ...others].map((id) => ({
    member: cluster.member(id),
    connected: isConnected || id === sender,
    sinceMs: 0,
    address: '',
    lastFailure: undefined,
    rttMs: 1,
    reconnects: 0,
    queuedBytes: 0,
    sentBytes: 0,
    receivedBytes: 0,
  }));
  const log = openMemoryStore({ self, committee, backlog: { messages: 10, bytes: 1_000 } });
  const node = { cluster, self, member, log, lastSeq: 0, nowMs: 0, violations: new LimitViolations() };
  const problems = deliveryProblems({ ...node, links: { peers: () => peers } });
  expect(problems.filter((problem) => problem.includes('kept'))).toEqual([
    `p1#1 and later messages are no longer kept by p1${isConnected ? ', ' : ': '}${advice}`,
  ]);
});

const PAYLOAD = Buffer.alloc(900_000, 'x');

test('a member that was away for longer than the others keep messages resumes where they agree, and reports what it skipped', async () => {
  const stage = new TestCluster();
  const options = (index: number): Partial<NodeOptions> => ({
    dataDir: join(stage.folder, `data-${index}`),
    retention: { bytes: 8_388_608, laggardBytes: 0 },
  });
  const nodes = await stage.startAll(options);
  const [first, , , away] = nodes;
  if (away === undefined) throw new Error('there are four');
  await first.broadcast('before', { waitFor: 'delivered' });
  await until(() => away.status().delivered === 1);
  await away.close();

  for (let i = 0; i < 24; i += 1) await first.broadcast(PAYLOAD, { waitFor: 'delivered' });
  const others = nodes.slice(0, 3);
  await until(() => others.every((node) => node.status().storage.first > 8));

  const back = await stage.start(3, options(3));
  const gaps: DeliveryGap[] = [];
  back.addEventListener('skipped', ({ detail }) => gaps.push(detail));
  await until(() =>
    back.status().reasons.some((reason) => reason.startsWith('p0#2 and later messages are no longer kept')),
  );
  expect(back.status().streams[0]).toMatchObject({ beyond: true, delivered: 1 });
  await until(() => gaps.length > 0, 30_000);
  const [gap] = gaps;
  expect(gap).toMatchObject({ sender: 0, senderName: 'p0', from: 2 });
  await first.broadcast('after', { waitFor: 'delivered' });
  await until(() => back.status().streams[0]?.delivered === 26, 30_000);

  // Whoever reads is stopped at the gap, or has said what to do about it.
  const reader = back.deliveries();
  expect((await reader.next()).value?.text()).toBe('before');
  const error = await errorOf(() => reader.next());
  expect(error).toMatchObject({ code: 'ERR_GAP' });
  expect(error.message).toContain(`p0#2 to #${gap?.to} were skipped here`);
  const told: DeliveryGap[] = [];
  const seqs: number[] = [];
  for await (const { seq } of back.deliveries({ onGap: (each) => told.push(each) })) {
    seqs.push(seq);
    if (seq === 26) break;
  }
  expect(told).toEqual(gaps);
  expect(seqs).toEqual([1, ...Array.from({ length: 26 - (gap?.to ?? 0) }, (_, i) => (gap?.to ?? 0) + 1 + i)]);
  expect(await errorOf(() => back.delivery({ sender: first.id, seq: 2 }))).toMatchObject({ code: 'ERR_GAP' });
  expect(back.inspect({ sender: first.id, seq: 2 })?.explain).toBe('p0#2 was skipped here.');
  expect(back.status().skipped).toBe((gap?.to ?? 0) - 1);

  // The same after a restart, and it takes part again.
  await back.close();
  const again = await stage.start(3, options(3));
  expect(again.status().skipped).toBe((gap?.to ?? 0) - 1);
  expect(await take(again.deliveries({ onGap: () => undefined }), 1)).toEqual(['before']);
  await until(() => again.status().peers.up === 3);
  await again.broadcast('mine', { waitFor: 'delivered' });
});

/** p3 has missed 24 messages of p0. p1 alone has dropped some of them, and p2 has stopped. */
async function withOneHolder() {
  const stage = new TestCluster();
  const options = (index: number): Partial<NodeOptions> => ({
    dataDir: join(stage.folder, `data-${index}`),
    retention: { bytes: index === 1 ? 8_388_608 : 1_073_741_824, laggardBytes: 0 },
  });
  const [sender, dropper, keeper, away] = await stage.startAll(options);
  if (dropper === undefined || keeper === undefined || away === undefined) throw new Error('there are four');
  await sender.broadcast('before', { waitFor: 'delivered' });
  await until(() => away.status().delivered === 1);
  await away.close();
  for (let i = 0; i < 24; i += 1) await sender.broadcast(PAYLOAD, { waitFor: 'delivered' });
  await until(() => dropper.status().storage.first > 8);
  await keeper.close();
  return { sender, dropper, comeBack: () => stage.start(3, options(3)) };
}

test('a member gets the messages from the one peer that has them', async () => {
  const back = await (await withOneHolder()).comeBack();
  await until(() => back.status().delivered === 25, 30_000);
  expect(back.status().skipped).toBe(0);
});

test('a member waits for an absent peer that may have the messages, names it, and continues if an operator says so', async () => {
  const { sender, dropper, comeBack } = await withOneHolder();
  // Like a trimmed log of an earlier release, p1's store cannot vouch for what p0 has.
  Object.assign(dropper.store, { runningHash: () => undefined });
  const back = await comeBack();
  const http = await serveOpen(back, { listen: '127.0.0.1:0' });
  const skip = (message: string) => quorumcast(['skip', message, '--http', http.address, '--json']);
  const early = await skip('p0#3');
  expect([early.code, early.stderr]).toEqual([64, expect.stringContaining('"ERR_USAGE"')]);
  const waits =
    /^p0#2 and later messages are no longer kept by p1: waiting for p0, p2, which may have them\. .*`quorumcast skip "(p0#\d+)"`$/;
  const said = () => back.status().reasons.flatMap((reason) => waits.exec(reason)?.[1] ?? []);
  await until(() => said().length > 0, 30_000);
  const [message = ''] = said();
  const seq = Number(message.slice(3));
  expect(back.status().streams[0]).toMatchObject({ beyond: true, delivered: 1, canSkipTo: seq });
  expect(back.status().skipped).toBe(0);
  const shown = async (command: string) => (await quorumcast([command, '--http', http.address])).stdout;
  expect(await shown('doctor')).toMatch(
    /^ warn +progress +this member lacks messages of p0 .*\n +-> start the members/m,
  );
  expect(await shown('status')).toContain(`\`quorumcast skip "${message}" --http ${http.address}\``);

  const gap = { sender: 0, senderName: 'p0', from: 2, to: seq - 1 };
  const done = await skip(message);
  expect([done.code, done.stderr, JSON.parse(done.stdout)]).toEqual([0, '', gap]);
  expect(back.status().streams[0]).not.toHaveProperty('canSkipTo');
  for (const command of ['status', 'doctor'])
    expect(await shown(command)).toMatch(/has skipped \d+ messages?\n +-> .*ERR_GAP/);
  await until(() => back.status().streams[0]?.delivered === 25, 30_000);
  expect(await errorOf(() => back.skip({ sender: sender.id, seq }))).toMatchObject({ code: 'ERR_USAGE' });
});
