// What is stored before the log drops messages: src/group/policy/policy.ts, unread-runs.ts, open-reader.ts and quota.ts.
import { expect, test } from 'vitest';
import { alone, LONG } from './kit.ts';

const DROPPED = { code: 'ERR_RETENTION' };
const next = async ({ world }, reader) => (await world.wait(reader.next(), 5_000)).value;
const sendPrivate = ({ world, group }, payload) =>
  world.wait(group.sendPrivate('p00', payload, { waitFor: 'ordered' }));
const broadcast = (member, payload) => member.send(payload);

/** Each call that opens a reader, with a way to send what it yields, and a way to send what it does not. */
const READERS = [
  ['privateMessages', sendPrivate, broadcast],
  ['deliveries', broadcast, sendPrivate],
  ['ordered', broadcast, sendPrivate],
];

test.each(READERS)(
  '%s continues after dropped messages that it does not yield, also after a crash',
  async (call, sendSeen, sendUnseen) => {
    const member = await alone();
    await sendSeen(member, 'first');
    const { cursor } = await next(member, member.group[call]());
    await member.fill(20, () => sendUnseen(member, LONG));
    await sendSeen(member, 'second');
    await member.crash();
    expect((await next(member, member.group[call]({ from: cursor }))).text()).toBe('second');
    await expect(next(member, member.group[call]())).rejects.toMatchObject(DROPPED);
  },
);

test.each(READERS)(
  'a consumer of %s without a position fails once a message for it is dropped',
  async (call, sendSeen) => {
    const member = await alone();
    const open = (more = {}) => member.group[call]({ consumer: 'books', ...more });
    await sendSeen(member, 'first');
    await member.fill();
    await sendSeen(member, 'second');
    await expect(next(member, open())).rejects.toMatchObject(DROPPED);

    const placed = open({ from: 'start' });
    const { ack, seq } = await next(member, placed);
    await member.world.wait(ack());
    await placed.return();
    await sendSeen(member, 'third');
    expect((await next(member, open())).seq).toBeGreaterThan(seq);
  },
);

test.each(READERS)(
  'a new consumer of %s can do without dropped messages that it does not yield',
  async (call, sendSeen, sendUnseen) => {
    const member = await alone();
    await member.fill(20, () => sendUnseen(member, LONG));
    await sendSeen(member, 'first');
    expect(member.hasDropped()).toBe(true);
    expect((await next(member, member.group[call]({ consumer: 'books' }))).text()).toBe('first');
  },
);

test('a reader does not continue after a dropped message that it would have yielded', async () => {
  const member = await alone();
  await member.send('first');
  const { cursor } = await next(member, member.group.deliveries());
  await sendPrivate(member, 'before');
  // It begins like a private message.
  await member.send(Uint8Array.of(0xff, 0xd8));
  await member.fill(20, () => sendPrivate(member, LONG));
  await member.send('second');
  await expect(next(member, member.group.deliveries({ from: cursor }))).rejects.toMatchObject(DROPPED);
});

test.each(['unread-runs', 'quota', 'keys-1.qck', 'keys'])(
  'the log drops nothing until the file %s is durable',
  async (file) => {
    const member = await alone({ quotaBytes: 2 ** 20 });
    member.stalled = file;
    await member.send('move', { idempotencyKey: 'once' });
    await member.fill();
    expect(member.hasDropped()).toBe(false);
    await member.crash();
    await member.fill(0);
    expect(member.hasDropped()).toBe(true);
  },
);

test('a crash changes no quota, although the log has dropped what was counted', async () => {
  const member = await alone({ quotaBytes: 2 ** 20 });
  await member.fill();
  const usedBytes = member.parts.quota.usedBytes(0);
  await member.crash();
  expect([member.hasDropped(), member.parts.quota.usedBytes(0)]).toEqual([true, usedBytes]);
});

test.each([
  ['in this process', false],
  ['before a crash', true],
])(
  'an idempotency key that was used %s sends nothing again once its message is dropped',
  async (_, crashes) => {
    const member = await alone();
    // The log keeps a few keys for longer than their messages.
    const keys = Array.from({ length: 200 }, (_, at) => ({ idempotencyKey: `${at}`.padEnd(256, '.') }));
    await member.world.wait(Promise.all(keys.map((key) => member.group.broadcast('move', key))));
    if (crashes) await member.crash();
    await member.fill();
    await member.crash();
    expect(await member.send('move', keys[0])).toMatchObject({ seq: 1, duplicate: true });
  },
);

test('the runs have the idempotency key of every dropped message, also of the last in each file', async () => {
  const member = await alone();
  let seq = 0;
  await member.fill(20, () => member.send(LONG, { idempotencyKey: `key ${++seq}` }));
  const { store } = member.parts.node;
  const dropped = Array.from({ length: store.firstNumber - 1 }, (_, at) => at + 1);
  expect(dropped.length).toBeGreaterThan(10);
  expect(dropped.map((one) => store.droppedKey(`key ${one}`)?.seq)).toEqual(dropped);
});

test('the topics that the log has are known as used after a crash', async () => {
  const member = await alone();
  await member.world.wait(member.group.agree('start', true));
  const isUsed = (topic) => member.parts.topics.has(topic);
  expect(['start', 'other'].map(isUsed)).toEqual([true, false]);
  await member.crash();
  expect(['start', 'other'].map(isUsed)).toEqual([true, false]);
});

test('a log that peers have refused is not opened again', async () => {
  const member = await alone();
  const { world, parts } = member;
  await member.send('move');
  await world.wait(
    parts.node.ports.storage.disown(parts.plan.cluster, {
      code: 'ERR_STATE_ROLLED_BACK',
      message: 'refused',
    }),
  );
  await expect(member.crash()).rejects.toMatchObject({ code: 'ERR_STATE_ROLLED_BACK' });
});

test('a reader continues after dropped messages that it does not yield, also without a file', async () => {
  const member = await alone({}, { disk: 'memory' });
  await sendPrivate(member, 'first');
  const { cursor } = await next(member, member.group.privateMessages());
  await member.world.wait(Promise.all(Array.from({ length: 20 }, () => member.group.broadcast(LONG))));
  await member.fill(0);
  await sendPrivate(member, 'second');
  expect(member.hasDropped()).toBe(true);
  expect((await next(member, member.group.privateMessages({ from: cursor }))).text()).toBe('second');
});

test.each(READERS)(
  'a log in memory drops no message before it has been examined for %s',
  async (call, sendSeen, sendUnseen) => {
    const member = await alone({}, { disk: 'memory' });
    await sendSeen(member, 'first');
    const { cursor } = await next(member, member.group[call]());
    // Nothing is examined while the log is less than half full. The second message takes it beyond its limit at once.
    for (const length of [30_000, 40_000]) await sendUnseen(member, new Uint8Array(length));
    await member.fill(0);
    await sendSeen(member, 'second');
    expect(member.parts.node.store.firstNumber).toBe(3);
    expect((await next(member, member.group[call]({ from: cursor }))).text()).toBe('second');
  },
);

test('one warning comes before the first message is dropped', async () => {
  const member = await alone();
  const warnings = [];
  member.group.addEventListener(
    'warning',
    ({ detail }) => detail.code === 'retention-near' && warnings.push(member.hasDropped()),
  );
  await member.fill();
  expect(warnings).toEqual([false]);
});
