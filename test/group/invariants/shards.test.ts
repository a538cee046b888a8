// src/group/policy/shards.ts, and the quota of messages that travel in shards.
import { expect, test } from 'vitest';
import { Committee } from '../../../src/base/committee/committee.ts';
import { codingOf } from '../../../src/group/policy/shards.ts';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';

const SIZES = [1, 2, 3].flatMap((f) => [1, 2, 3].map((extra) => [3 * f + extra, f]));

/** The coding of member 0, if the peers 1 to `count` have reported the option. */
function codingWith(n, f, { shards, count }) {
  const reports = { hasShards: (peer) => peer <= count };
  return codingOf({ cluster: { committee: new Committee(n, f) }, self: 0, shards }, () => reports);
}

test('a member sends shards only if n-f members have the option, itself included', () => {
  for (const [n, f] of SIZES) {
    const cases = [
      { shards: true, count: n - f - 1 },
      { shards: true, count: n - f - 2 },
      { shards: false, count: n - 1 },
    ];
    expect(cases.map((one) => codingWith(n, f, one).isSending())).toEqual([true, false, false]);
  }
});

test('a member without the option accepts shards only if more than f peers have it', () => {
  for (const [n, f] of SIZES) {
    const cases = [
      { shards: false, count: f },
      { shards: false, count: f + 1 },
      { shards: true, count: 0 },
    ];
    expect(cases.map((one) => codingWith(n, f, one).isAccepting())).toEqual([false, true, true]);
  }
});

test('the quota holds for shards: a liar is refused, a correct sender gets an error, and a crash changes neither', async () => {
  const world = new GroupWorld(7, 1);
  const options = { shards: true, shrink: (plan) => ({ ...plan, quotaBytes: 160_000 }) };
  const correct = [await world.start(0, options)];
  for (const id of [1, 2, 3]) correct.push(await world.start(id, { ...options, disk: 'memory' }));
  const liar = await world.start(4, { shards: true, disk: 'memory' });
  await world.pass(500);
  const { policy } = correct[1].parts;
  const [admits, kinds] = [policy.admits.bind(policy), new Set()];
  policy.admits = (sender, instance, body) => kinds.add(body.kind) && admits(sender, instance, body);

  let fill = 0;
  const send = ({ group }) =>
    world.wait(group.broadcast(new Uint8Array(66_000).fill(++fill), { waitFor: 'delivered' }), 500);
  for (const member of [correct[0], correct[0], liar, liar]) await send(member);
  expect([...kinds]).toEqual(expect.arrayContaining(['dispersal', 'shard']));
  await expect(send(liar)).rejects.toThrow('did not settle');
  await expect(send(correct[0])).rejects.toMatchObject({ code: 'ERR_PAYLOAD_TOO_LARGE' });

  const countsOf = ({ parts }) => [0, 4].map((sender) => parts.quota.usedBytes(sender));
  const counts = countsOf(correct[1]);
  correct[0].kill();
  expect(countsOf(await world.start(0, options))).toEqual(counts);
});
