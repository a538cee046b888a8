import { expect, test } from 'vitest';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';
import { sentBy } from '../asking.ts';
import { AT_ONCE, cheat, roll, sameResult, seated, watch } from './table.ts';

test.each([2, 4])('among %i, no point is revealed before the close, even after an abort', async (n) => {
  const { world, members } = await seated(n, { disk: 'memory' });
  const { terms, die, move } = cheat(members.pop(), 'move');
  const view = new AbortController();
  for (const member of members) roll(member, 'move', { ...terms, signal: view.signal });
  await world.pass(1_000);
  view.abort();
  await world.pass(10_000);
  expect([die, members[0].group.status().reasons]).toEqual([{}, []]);
  // Entry, deal and confirmation are out, so only the points remain.
  expect(sentBy(members[0])).toBe(3);
  move();
  const seen = await sameResult(world, [die]);
  const { random } = await sameResult(
    world,
    members.map((member) => roll(member, 'move', terms)),
  );
  expect([random, random.length]).toEqual([seen, 32]);
});

test('a question without the option has no draw, and no field for one', async () => {
  const {
    world,
    members: [member],
  } = await seated(1);
  const result = await sameResult(world, [roll(member, 'move', { ...AT_ONCE, random: false })]);
  expect([Object.keys(result), sentBy(member)]).toEqual([['answers', 'index'], 2]);
});

test('`group.random` refuses exactly the reserved form of topic, and shares no draw with a question', async () => {
  const {
    world,
    members: [member],
  } = await seated(1);
  const id = member.parts.asks.runner.book.idOf('move');
  await expect(member.group.random(`\0ask ${id}`)).rejects.toMatchObject({ code: 'ERR_USAGE' });
  const similar = ['move', `ask ${id}`, `\0ask ${id}\n`, `\0ask ${id.slice(1)}`, `\0ask ${id.toUpperCase()}`];
  const plain = await world.wait(Promise.all(similar.map((topic) => member.group.random(topic))));
  await sameResult(world, [watch(member.group.gather(`\0ask ${id}`, ''))]);
  expect(plain).not.toContainEqual((await sameResult(world, [roll(member, 'move', AT_ONCE)])).random);
});

test.each([
  ['an option that is no boolean', { random: 1 }, {}, 'ERR_USAGE'],
  [
    'a quota that holds only the question',
    {},
    { shrink: (plan) => ({ ...plan, quotaBytes: 9_000 }) },
    'ERR_PAYLOAD_TOO_LARGE',
  ],
])('a member enters both question and draw, or sends nothing: %s', async (_, options, limits, code) => {
  const { world, members } = await seated(2, { disk: 'memory', ...limits });
  const call = roll(members[0], 'move', options);
  await world.pass(1_000);
  expect([call.error?.code, sentBy(members[0])]).toEqual([code, 0]);
  await sameResult(
    world,
    members.map((member) => roll(member, 'move', { ...AT_ONCE, random: false })),
  );
  expect(sentBy(members[0])).toBe(2);
});

test('a deal that does not fit `payloadBytes` is refused with the size that it needs', async () => {
  const world = new GroupWorld(16, 1);
  const member = await world.start(0, { disk: 'memory', unanimous: true, payloadBytes: 1_024 });
  const call = roll(member, 'move');
  await world.pass(10);
  expect([call.error?.message, sentBy(member)]).toEqual([
    expect.stringContaining('ask needs a `payloadBytes`'),
    0,
  ]);
});

test('the entry and the deal are stored together', async () => {
  const { world, members } = await seated(2);
  await sameResult(
    world,
    members.map((member) => roll(member, 'move', { ...AT_ONCE, sealed: true })),
  );
  const { store } = members[0].parts.node;
  expect(store.find(0, 2).instance).toBe(store.find(0, 1).instance);
});
