// Questions with `random` at the end of the quota, and at the limits on open rounds.
import { describe, expect, test } from 'vitest';
import { DRAW_LIES, lieInDraws } from '../../../src/campaigns/groups/dice-liar.ts';
import { spendQuota } from '../../../src/campaigns/groups/hardships.ts';
import { isolate, sentBy } from '../asking.ts';
import {
  AT_ONCE,
  cheat,
  isSettled,
  QUOTA,
  roll,
  sameResult,
  sayInDraw,
  seated,
  topics,
  watch,
} from './table.ts';

const gatherEnd = ({ group }) => watch(group.gather('end', '').then(({ index }) => index));

describe('other messages leave room for the draw', () => {
  const BID = { sealed: true, from: ['p01'], timeoutMs: 30_000 };

  test.each([
    ['before', 1],
    ['after', 2],
  ])('%s its deals are chosen', async (_, callers) => {
    const { world, members } = await seated(2, QUOTA);
    const calls = members.slice(0, callers).map((member) => roll(member, 'bid', BID));
    await world.pass(2_000);
    await world.wait(spendQuota(members[0]));
    await sameResult(world, [...calls, roll(members[1], 'bid', BID)]);
  });

  test('at once after a reload, although the question has not opened', async () => {
    const { world, members, reload } = await seated(2, QUOTA);
    roll(members[0], 'bid', BID);
    await world.pass(2_000);
    function onStarted({ node, quota }) {
      for (let bytes = quota.leftBytes(0); bytes > 1_000_000; bytes -= 500)
        watch(node.broadcast(new Uint8Array(bytes)));
    }
    await reload(0, { onStarted });
    await world.pass(2_000);
    expect(sentBy(members[0])).toBe(3);
    await sameResult(
      world,
      members.map((member) => roll(member, 'bid', BID)),
    );
  });

  test('so that a reload does not leave the die to a liar', async () => {
    const { world, members, reload } = await seated(4, QUOTA);
    // The liar's deal is chosen, and only p01 and p02 hold points of it.
    lieInDraws(members[3].parts, (message) =>
      message.type === 'confirm'
        ? { ...message, deals: message.deals.filter(([dealer]) => dealer !== 1) }
        : DRAW_LIES['deals a bad point'](message),
    );
    const calls = members.slice(1).map((member) => roll(member, 'bid', BID));
    await world.pass(2_000);
    const [{ round }] = members[1].parts.rounds.book.unresolved().values();
    expect(round.state.chosen).toContain(3);
    await world.wait(spendQuota(members[2]));
    await sameResult(world, [...calls, roll(members[0], 'bid', BID)]);
    await sameResult(world, [calls[0], roll(await reload(1), 'bid', BID)]);
  });
});

test('just after a reload, the room for draws that have long finished refuses no message for good', async () => {
  const { world, members, reload } = await seated(2, QUOTA);
  const turns = topics(32).map((topic) => members.map((member) => roll(member, topic, AT_ONCE)));
  for (const calls of turns) await sameResult(world, calls);
  const early = [];
  function onStarted({ node }) {
    for (const bytes of [800_000, 1_040_000]) early.push(watch(node.broadcast(new Uint8Array(bytes))));
  }
  const { group } = await reload(0, { onStarted });
  await world.pass(1_000);
  expect(early.map(({ error }) => [error?.code, error?.retryable])).toEqual([
    ['ERR_BACKLOG_FULL', true],
    ['ERR_PAYLOAD_TOO_LARGE', false],
  ]);
  await world.wait(group.broadcast(new Uint8Array(800_000)));
});

test("at the others' last bytes of quota, a plain draw does not rest on points that a liar sent only directly", async () => {
  const { world, members } = await seated(4, QUOTA);
  const filling = new Uint8Array(QUOTA.quotaBytes - 10_000);
  for (const id of [1, 2]) await world.wait(members[id].group.broadcast(filling, { waitFor: 'ordered' }));
  // As in 0.14.0, these two reserve nothing, and so deal without the room to reveal.
  for (const id of [1, 2]) members[id].parts.policy.reservedBytes = () => [];
  await world.pass(1_000);
  const { publisher } = members[3].parts.node.current;
  const broadcast = publisher.broadcast.bind(publisher);
  publisher.broadcast = (payload, options) =>
    broadcast(publisher.lastSeq < 2 ? payload : 'no points', options);
  const calls = members.map(({ group }) => watch(group.random('die')));
  await world.pass(5_000);
  expect([members.map(sentBy), calls[1].error?.code, calls[0]]).toEqual([
    [3, 3, 3, 3],
    'ERR_PAYLOAD_TOO_LARGE',
    {},
  ]);
});

test('a liar with more than 32 open draws gets no points early, and holds up no die', async () => {
  const { world, members } = await seated(4, QUOTA);
  const liar = members.pop();
  const fields = world.names.map(() => world.prng.bytes(32));
  const deal = { type: 'deal', key: fields[0], hashes: fields, sealed: fields };
  for (const id of topics(40)) sayInDraw(liar, id.padStart(64, '0'), deal);
  await world.pass(1_000);
  const { terms, move } = cheat(liar, 'move');
  const calls = members.map((member) => roll(member, 'move', terms));
  await world.pass(5_000);
  expect(members.map(sentBy)).toEqual([3, 3, 3]);
  move();
  await sameResult(world, calls);
});

test('the others learn that a member has too little quota for a question with its draw', async () => {
  const { world, members } = await seated(2, QUOTA);
  await world.wait(
    members[0].group.broadcast(new Uint8Array(QUOTA.quotaBytes - 12_000), { waitFor: 'ordered' }),
  );
  expect(members[1].group.status().quota.exhausted).toEqual([]);
  const [refused] = members.map((member) => roll(member, 'move'));
  await world.pass(2_000);
  expect([refused.error?.code, members[1].group.status().quota.exhausted]).toEqual([
    'ERR_PAYLOAD_TOO_LARGE',
    ['p00'],
  ]);
});

test('a member with 32 open rounds is refused before it enters, and can ask again', async () => {
  const { world, members } = await seated(4);
  members.pop().kill();
  const gather = ({ group }) => Promise.all(topics(32).map((topic) => group.gather(topic, '')));
  void gather(members[0]);
  const refused = roll(members[0], 'move', AT_ONCE);
  await world.pass(2_000);
  expect([refused.error?.code, sentBy(members[0])]).toEqual(['ERR_BACKLOG_FULL', 32]);
  await world.wait(Promise.all(members.map(gather)));
  await sameResult(
    world,
    members.map((member) => roll(member, 'move', { ...AT_ONCE, from: ['p01'] })),
  );
});

test('it is also refused if a reload has not read those rounds yet', async () => {
  const { world, members, reload } = await seated(2);
  // A reader takes 256 messages at a time, so the rounds are on its second page.
  await world.wait(Promise.all(topics(256).map((text) => members[0].group.broadcast(text))));
  for (const topic of topics(32)) void members[0].group.gather(topic, '');
  await world.pass(2_000);
  let readers = 0;
  function onStarted({ node }) {
    const { store } = node.readers.order;
    const read = store.deliveries.bind(store);
    store.deliveries = async (from, ...limits) => {
      if (from === 257 && ++readers === 1) await new Promise((resolve) => world.after(1_000, resolve));
      return read(from, ...limits);
    };
  }
  const refused = roll(await reload(0, { onStarted }), 'move');
  await world.pass(500);
  expect([members[0].parts.asks.runner.isReady, refused]).toEqual([true, {}]);
  await world.pass(2_000);
  expect([refused.error?.code, sentBy(members[0])]).toEqual(['ERR_BACKLOG_FULL', 256 + 32]);
});

test('refused questions leave no draws behind', async () => {
  const { world, members, reload } = await seated(2);
  for (const topic of topics(32, 'open ')) roll(members[0], topic, { random: false });
  const refused = topics(32).map((topic) => roll(members[0], topic));
  await world.pass(2_000);
  expect(refused.map(({ error }) => error?.code)).toEqual(Array(32).fill('ERR_BACKLOG_FULL'));
  await reload(0);
  await sameResult(world, members.map(gatherEnd));
});

test('nor do aborted ones', async () => {
  const { world, members, reload } = await seated(2);
  const view = new AbortController();
  for (const member of members)
    for (const topic of topics(32)) roll(member, topic, { timeoutMs: 2_000, signal: view.signal });
  await world.pass(1_000);
  view.abort();
  await world.pass(5_000);
  await reload(0);
  await sameResult(world, members.map(gatherEnd));
});

test('a member that was cut off gets more than 32 results, and sends nothing for them', async () => {
  const { world, members } = await seated(4, QUOTA);
  const reconnect = isolate(world, members[3]);
  await world.pass(60_000);
  const turns = [];
  for (const topic of topics(34)) {
    const calls = members.map((member) => roll(member, topic, { ...AT_ONCE, from: ['p00'] }));
    await world.until(() => isSettled(calls[0]));
    turns.push(calls);
  }
  await world.pass(2_000);
  reconnect();
  for (const calls of turns) await sameResult(world, calls);
  expect(sentBy(members[3])).toBe(0);
});
