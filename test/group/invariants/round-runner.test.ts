// src/group/books/order-follower.ts, round-runner.ts and rounds.ts
import { expect, test } from 'vitest';
import { toHex } from '../../../src/base/bytes.ts';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';
import { OPEN_ROUNDS_MAX } from '../../../src/protocol/rounds/round-book.ts';
import { alone, gate } from './kit.ts';

const gather = async ({ world, group }, topic, value = 'another value') => {
  const { index, contributions } = await world.wait(group.gather(topic, value));
  return `${index}: ${contributions[0].text().slice(0, 20)}`;
};

test('the log keeps every message after the saved book, so a restart arrives at the same state', async () => {
  const member = await alone();
  // A book is saved once the log has grown by the length of its file. This one is longer than the retention, so it lags far behind.
  const results = [];
  for (let round = 0; round < 32; round += 1)
    results.push(await gather(member, `${round}`, 'x'.repeat(16_000)));
  for (let step = 0; step < 4; step += 1) {
    await member.fill(12);
    const { index } = JSON.parse(
      member.world.disks[0].names.get('/group/rounds').content.whole().toString().split('\n')[1],
    );
    expect(member.parts.node.readers.order.store.firstNumber).toBeLessThanOrEqual(index + 1);
  }
  member.stalled = 'rounds';
  await member.fill(60);
  await member.crash();
  expect(member.hasDropped()).toBe(true);
  expect([await gather(member, '0'), await gather(member, '31')]).toEqual([results[0], results[31]]);
  expect(await gather(member, 'new', 'mine')).toMatch(/mine$/);
});

test('after a restart, calls wait until the book has read the log', async () => {
  // Calls of rounds that the book does not know yet would count as open, and one of these would be refused.
  const topics = Array.from({ length: OPEN_ROUNDS_MAX + 1 }, (_, at) => `${at}`);
  let onRestart = (_parts) => {};
  const member = await alone({ retentionBytes: 2 ** 23 }, { onStarted: (parts) => onRestart(parts) });
  const { world } = member;
  const results = [];
  for (const topic of topics) results.push(await world.wait(member.group.random(topic)));
  await world.pass(100);
  let repeated: Promise<Uint8Array[]>;
  onRestart = ({ rounds }) => {
    repeated = Promise.all(topics.map((topic) => rounds.random(topic)));
  };
  await member.crash();
  expect(await world.wait(repeated)).toEqual(results);
});

test('after a restart, a member repeats no message of a round whose end it has not read yet', async () => {
  let onRestart = (_parts) => {};
  const member = await alone({ retentionBytes: 2 ** 23 }, { onStarted: (parts) => onRestart(parts) });
  const { world } = member;
  // A reader takes 256 messages at a time, so its first page ends with the deal.
  await world.wait(Promise.all(Array.from({ length: 255 }, () => member.group.broadcast('move'))));
  await world.wait(member.group.random('roll'));
  await world.pass(100);
  const { lastSeq } = member.parts.node.member;
  const secondPage = gate();
  let isHeld = false;
  onRestart = ({ node }) => {
    const { store } = node.readers.order;
    const read = store.deliveries.bind(store);
    store.deliveries = (from, ...limits) => {
      if (from !== 257) return read(from, ...limits);
      isHeld = true;
      return secondPage.opened.then(() => read(from, ...limits));
    };
  };
  await member.crash();
  await world.pass(100);
  secondPage.open();
  await world.pass(100);
  expect([isHeld, member.parts.node.member.lastSeq]).toEqual([true, lastSeq]);
});

test('a member that has missed a part of the order fails for good', async () => {
  const member = await alone();
  await gather(member, 'past');
  await member.fill();
  member.kill();
  const { names } = member.world.disks[0];
  expect(names.delete('/group/rounds')).toBe(true);
  await member.crash();
  for (const topic of ['past', 'new'])
    await expect(gather(member, topic)).rejects.toMatchObject({ code: 'ERR_GAP' });
});

test('a result cannot be changed through what a call was given, or has returned', async () => {
  const { world, group } = await alone();
  const value = Uint8Array.of(7);
  const call = group.gather('bids', value);
  value[0] = 0;
  (await world.wait(call)).contributions[0].payload[0] += 1;
  expect((await world.wait(group.gather('bids', ''))).contributions[0].payload).toEqual(Uint8Array.of(7));
  const [drawn, other] = await world.wait(Promise.all([group.random('roll'), group.random('roll')]));
  const hex = toHex(drawn);
  drawn.fill(0);
  expect(toHex(other)).toBe(hex);
});

test('the messages of rounds are charged to the quota, and a refusal ends the call', async () => {
  const member = await alone({ quotaBytes: 10_000 });
  await expect(gather(member, 'bids', 'x'.repeat(16_000))).rejects.toMatchObject({
    code: 'ERR_PAYLOAD_TOO_LARGE',
  });
  expect(await gather(member, 'bids', 'short')).toMatch(/short$/);
});

test('a member has at most 32 rounds open', async () => {
  const world = new GroupWorld(4, 1);
  const { group } = await world.start(0, { disk: 'memory' });
  const refused = [];
  for (const topic of [...Array(33).keys(), 0])
    group.gather(`${topic}`, '').catch(({ code }) => refused.push([topic, code]));
  await world.pass(100);
  expect(refused).toEqual([[32, 'ERR_BACKLOG_FULL']]);
});

test('the book follows the order although the application makes no call', async () => {
  const world = new GroupWorld(4, 2);
  const [late, ...early] = await world.startAll({ disk: 'memory' });
  const [drawn] = await world.wait(Promise.all(early.map(({ group }) => group.random('roll'))));
  await world.pass(500);
  for (const member of early) member.kill();
  expect(await world.wait(late.group.random('roll'), 0)).toEqual(drawn);
});
