// src/group/policy/quota.ts, as the node's policy asks it.
import { describe, expect, test } from 'vitest';
import { encodeMark } from '../../../src/base/codec/mark.ts';
import { planOf } from '../../../src/group/member/definition.ts';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';
import { roundBytes } from '../../../src/node/engine/backlog/vote-bytes.ts';
import { alone } from './kit.ts';

const COST = roundBytes(4) + 1_000;
const withQuota = (quotaBytes) => ({ disk: 'memory', shrink: (plan) => ({ ...plan, quotaBytes }) });
const policyWith = async (quotaBytes) =>
  (await new GroupWorld(4, 1).start(0, withQuota(quotaBytes))).parts.policy;
const markOf = (round) => ({
  kind: 'initial',
  payload: encodeMark({ round, seen: [0, 0, 0, 0], decided: 0, ordered: 0 }),
});

describe.each([
  ['initial', (length) => ({ kind: 'initial', payload: new Uint8Array(length) })],
  ['dispersal', (length) => ({ kind: 'dispersal', length })],
  ['shard', (length) => ({ kind: 'shard', length })],
])('a payload that comes as %s', (_, bodyOf) => {
  test('costs its sender its length and one round, up to the last byte of the quota', async () => {
    const policy = await policyWith(2 * COST);
    const admits = (sender, instance, length) => policy.admits(sender, instance, bodyOf(length));
    expect([admits(1, 1, 1_000), admits(1, 2, 1_001), admits(1, 2, 1_000), admits(1, 3, 1)]).toEqual([
      true,
      false,
      true,
      false,
    ]);
    expect(admits(2, 1, 1_000)).toBe(true);
  });

  test('is charged once, at the greatest length that its instance has had', async () => {
    const policy = await policyWith(COST);
    const admits = (length) => policy.admits(1, 1, bodyOf(length));
    expect([500, 1_000, 1_000, 1, 1_001].map(admits)).toEqual([true, true, true, true, false]);
  });
});

test('votes are free', async () => {
  const policy = await policyWith(1);
  expect(['echo', 'ready'].map((kind) => policy.admits(1, 1, { kind }))).toEqual([true, true]);
});

test('one mark is free for each round that may have begun, and further ones cost a round each', async () => {
  const { policy, node } = (await new GroupWorld(4, 1).start(0, withQuota(3 * roundBytes(4)))).parts;
  const { roundMax } = node.current.orderer;
  const admits = (sender, round) => policy.admits(sender, round, markOf(round));
  const admittedOf = (sender) =>
    [...Array(roundMax + 9).keys()].filter((at) => admits(sender, at + 2)).length;
  policy.admits(2, 1, { kind: 'initial', payload: new Uint8Array(2 * roundBytes(4)) });
  expect([1, 2].map(admittedOf)).toEqual([roundMax + 3, roundMax]);
});

test('a correct member counts at least what its peers count, and its marks pass after its quota is used up', async () => {
  const world = new GroupWorld(4, 2);
  // The order needs the marks of all three.
  const all = [];
  for (const id of [0, 1, 2]) all.push(await world.start(id, withQuota(4 * COST)));
  const send = ({ group }) => world.wait(group.broadcast(new Uint8Array(900), { waitFor: 'ordered' }), 2_000);
  for (const member of all) {
    for (let count = 0; count < 4; count += 1) await send(member);
    await world.pass(200);
    await expect(send(member)).rejects.toMatchObject({ code: 'ERR_PAYLOAD_TOO_LARGE' });
  }
  const counts = all.map(({ parts }) => [0, 1, 2].map((sender) => parts.quota.usedBytes(sender)));
  expect(counts).toEqual([counts[0], counts[0], counts[0]]);
  expect(Math.min(...counts[0])).toBeGreaterThan(4 * (roundBytes(4) + 900));
});

test('messages that are under way count, so that a member accepts no more than its peers will', async () => {
  const world = new GroupWorld(4, 3);
  const { group } = await world.start(0, withQuota(4.5 * (roundBytes(4) + 10_000)));
  const send = () =>
    group.broadcast(new Uint8Array(10_000)).then(
      () => 'accepted',
      ({ code }) => code,
    );
  // Without peers nothing is delivered. The first two become instances, and the others wait for one.
  const outcomes = [await world.wait(send()), await world.wait(send())];
  await world.pass(500);
  outcomes.push(...(await world.wait(Promise.all([send(), send(), send()]))));
  expect(outcomes).toEqual([...Array(4).fill('accepted'), 'ERR_BACKLOG_FULL']);
});

test('what is undelivered when the counts are saved is charged once after a crash', async () => {
  const world = new GroupWorld(4, 4);
  const start = () => world.start(0, { shrink: (plan) => ({ ...plan, quotaBytes: 2 ** 20 }) });
  /** Peer 1 sends a message and peer 2 its marks, as each does again after a restart. Returns what the three are charged. */
  function receive({ parts: { policy, quota, node } }) {
    policy.admits(1, 1, { kind: 'initial', payload: new Uint8Array(1_000) });
    for (let round = 1; round <= node.current.orderer.roundMax + 1; round += 1)
      policy.admits(2, round, markOf(round));
    quota.update();
    return [0, 1, 2].map((sender) => quota.usedBytes(sender));
  }
  const member = await start();
  await world.wait(member.group.broadcast(new Uint8Array(1_000)));
  const charged = receive(member);
  expect(Math.min(...charged)).toBeGreaterThan(0);
  member.parts.quota.save();
  await world.pass(100);
  member.kill();
  expect(world.disks[0].names.has('/group/quota')).toBe(true);
  expect(receive(await start())).toEqual(charged);
});

describe('after a skip', () => {
  const ON_DISK = { shrink: (plan) => ({ ...plan, quotaBytes: 2 ** 20 }) };

  /** Member 0 has proposed a message, and its log then records that it skips the first instance of its own stream and of peer 1's. */
  async function skipped() {
    const world = new GroupWorld(4, 5);
    const member = await world.start(0, ON_DISK);
    const { quota, node } = member.parts;
    await world.wait(member.group.broadcast(new Uint8Array(1_000)));
    quota.update();
    const proposedBytes = quota.usedBytes(0);
    for (const sender of [0, 1]) node.store.append({ kind: 'skipped', sender, instance: 2, nextSeq: 2 });
    await world.wait(node.store.sync());
    await world.pass(600);
    return { world, member, proposedBytes };
  }

  test("own instances cost what was proposed and a peer's nothing, also after a crash", async () => {
    const { world, member, proposedBytes } = await skipped();
    const chargedBy = ({ parts }) => [0, 1].map((sender) => parts.quota.usedBytes(sender));
    expect(proposedBytes).toBeGreaterThan(COST);
    expect(chargedBy(member)).toEqual([proposedBytes, 0]);
    member.kill();
    expect(chargedBy(await world.start(0, ON_DISK))).toEqual([proposedBytes, 0]);
  });

  test('a member that has lost the cost of its own instances sends nothing that peers might refuse', async () => {
    const { world, member } = await skipped();
    member.kill();
    expect(world.disks[0].names.delete('/group/quota')).toBe(true);
    const { group } = await world.start(0, ON_DISK);
    await expect(world.wait(group.broadcast('move'))).rejects.toMatchObject({
      code: 'ERR_PAYLOAD_TOO_LARGE',
    });
  });
});

test('a member accepts no message whose instance would exceed its quota by one byte', async () => {
  const measured = await alone({ quotaBytes: 2 ** 20 });
  await measured.send('move');
  const usedBytes = measured.parts.quota.usedBytes(0);
  // It is shorter than a mark, and is not free like one.
  expect(usedBytes).toBeGreaterThan(roundBytes(1));
  const member = await alone({ quotaBytes: usedBytes - 1 });
  await expect(member.send('move')).rejects.toMatchObject({ definite: true });
});

test('the storage has room for four times the quota of every member, beside `retentionBytes`', () => {
  const { members, keys } = new GroupWorld(5, 1);
  const options = { name: 'room', members, key: keys[0], retentionBytes: 2 ** 23, quotaBytes: 2 ** 20 };
  expect(planOf('joinGroup', options).retentionBytes).toBe(2 ** 23 + 4 * 5 * 2 ** 20);
});
