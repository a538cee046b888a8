// No reader of a group passes unfinished work.
import { expect, test } from 'vitest';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { alone, LONG } from './invariants/kit.ts';

const REFUSED = { code: 'ERR_USAGE' };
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

async function firstText(member, call, consumer) {
  const reader = member.group[call]({ consumer });
  const { text } = await next(member, reader);
  await reader.return();
  return text();
}

test.each(READERS)(
  'an ack of %s passes hidden messages, but no unfinished one',
  async (call, seen, unseen) => {
    const member = await alone();
    for (const text of ['1', '2', '3', '4', '5']) {
      await unseen(member, 'hidden');
      await seen(member, text);
    }
    const reader = member.group[call]({ consumer: 'jobs' });
    const jobs = [];
    while (jobs.length < 4) jobs.push(await next(member, reader));
    await member.world.wait(Promise.all([jobs[0].ack(), jobs[1].ack()]));
    await expect(jobs[3].ack()).rejects.toMatchObject(REFUSED);
    await expect(jobs[2].ack({ cumulativ: true })).rejects.toMatchObject(REFUSED);
    await member.crash();

    const again = member.group[call]({ consumer: 'jobs' });
    expect((await next(member, again)).text()).toBe('3');
    await member.world.wait((await next(member, again)).ack({ cumulative: true }));
    await member.crash();
    expect(await firstText(member, call, 'jobs')).toBe('5');
  },
);

test('an unfinished message still counts after its reader has passed dropped ones', async () => {
  const member = await alone();
  await broadcast(member, 'first');
  const reader = member.group.deliveries({ consumer: 'jobs' });
  await next(member, reader);
  await member.fill(20, () => sendPrivate(member, LONG));
  await broadcast(member, 'second');
  expect(member.hasDropped()).toBe(true);
  await expect((await next(member, reader)).ack()).rejects.toMatchObject(REFUSED);
});

test('a consumer has separate positions for broadcasts and private messages', async () => {
  const member = await alone();
  await sendPrivate(member, 'share');
  await broadcast(member, 'commitment');
  await member.world.wait((await next(member, member.group.deliveries({ consumer: 'signer' }))).ack());
  expect(await firstText(member, 'privateMessages', 'signer')).toBe('share');
  await member.crash();
  expect(await firstText(member, 'privateMessages', 'signer')).toBe('share');
});

test('both kinds of reader inherit the position that an earlier release has stored', async () => {
  const member = await alone();
  for (const text of ['old', 'new']) {
    await sendPrivate(member, text);
    await broadcast(member, text);
  }
  const { store } = member.parts.node;
  store.append({ kind: 'cursor', consumer: 'signer', number: 2 });
  await member.world.wait(store.sync());
  await member.crash();

  const first = await next(member, member.group.privateMessages({ consumer: 'signer' }));
  expect(first.text()).toBe('new');
  await member.world.wait(first.ack());
  // A program that reads only private messages is not held to a position of broadcasts.
  expect(member.parts.node.store.consumers().has('signer')).toBe(false);
  await member.crash();
  expect(await firstText(member, 'deliveries', 'signer')).toBe('new');
});

test('a cursor counts only in its group, and one of deliveries only at its member', async () => {
  async function run(name) {
    const world = new GroupWorld(4, 1);
    const groups = (await world.startAll({ name })).map(({ group }) => group);
    for (const text of ['1', '2']) await world.wait(groups[0].broadcast(text, { waitFor: 'ordered' }));
    return { world, groups };
  }
  const [one, other] = [await run('shop 1'), await run('shop 2')];
  const refused = expect.objectContaining({ code: 'ERR_CURSOR' });
  for (const [call, saved] of [
    ['deliveries', 'd1'],
    ['ordered', 'o1'],
  ]) {
    const { cursor } = await next(one, one.groups[0][call]());
    for (const from of [cursor, saved])
      expect((await next(one, one.groups[0][call]({ from }))).text()).toBe('2');
    expect(() => other.groups[0][call]({ from: cursor })).toThrow(refused);
    const atPeer = () => one.groups[1][call]({ from: cursor });
    if (call === 'deliveries') expect(atPeer).toThrow(refused);
    else expect((await next(one, atPeer())).text()).toBe('2');
  }
});
