// What a draw may count before the order has it.
import { expect, test } from 'vitest';
import { isolate, sentBy } from '../asking.ts';
import { isSettled, QUOTA, sameResult, seated, watch } from './table.ts';

const NO_QUOTA_LEFT = { shrink: (plan) => ({ ...plan, quotaBytes: 0 }) };
const draw = ({ group }) => watch(group.random('die'));

test.each([0, 1])(
  'a duel finishes on stored points, which player %i finds again alone and without quota',
  async (id) => {
    const { world, members, reload } = await seated(2, QUOTA);
    const calls = members.map(draw);
    await world.until(() => isSettled(calls[id]));
    expect(members.some(({ parts }) => parts.rounds.isAhead)).toBe(true);
    isolate(world, members[id]);
    const again = await reload(id, NO_QUOTA_LEFT);
    await sameResult(world, [calls[id], draw(again)]);
  },
);

test('so does the last to reveal, whose own points have reached nobody', async () => {
  const { world, members, reload } = await seated(2, QUOTA);
  const { book } = members[0].parts.rounds;
  const due = book.due.bind(book);
  book.due = () => (sentBy(members[0]) < 2 ? due() : []);
  members.map(draw);
  await world.pass(2_000);
  isolate(world, members[0]);
  book.due = due;
  const call = draw(members[0]);
  await sameResult(world, [call]);
  await sameResult(world, [call, draw(await reload(0, NO_QUOTA_LEFT))]);
});

test.each([1, 2, 3])('a restart repeats no stored message of a draw: after message %i', async (count) => {
  const { world, members, reload } = await seated(2);
  const [, other] = members.map(draw);
  await world.until(() => sentBy(members[0]) === count);
  const reconnect = isolate(world, members[0]);
  await world.pass(500);
  const call = draw(await reload(0));
  await world.pass(500);
  reconnect();
  await sameResult(world, [call, other]);
  expect(sentBy(members[0])).toBe(3);
});

test.each([2, 4])(
  'among %i, points whose broadcast is refused neither count nor travel directly',
  async (n) => {
    const { world, members } = await seated(n, { ...QUOTA, disk: 'memory' });
    // Only the last member has room for its points.
    for (const member of members.slice(0, -1)) {
      const { policy } = member.parts;
      policy.reservedBytes = () => (sentBy(member) < 2 ? [] : [QUOTA.quotaBytes]);
    }
    members.map(draw);
    await world.pass(2_000);
    const calls = members.map(draw);
    await world.pass(2_000);
    expect(calls.pop()).toEqual({});
    for (const call of calls) expect(call.error?.code).toBe('ERR_PAYLOAD_TOO_LARGE');
  },
);

/** Lets a liar send its points before its confirmation, so that the order discards them. */
function revealTooEarly({ parts }) {
  const [{ round }] = parts.rounds.book.unresolved().values();
  const due = round.due.bind(round);
  round.due = () => {
    if (Object.keys(round.state.deals).length < 2) return [];
    const confirmation = due();
    round.state.chosen.push(0, 1);
    const points = due();
    round.state.chosen.length = 0;
    return [...points, ...confirmation];
  };
}

test.each([0, 500])(
  'points that precede the choice never count, if deliveries are read %i ms late',
  async (lateMs) => {
    const { world, members, reload } = await seated(2);
    draw(members[1]);
    await world.pass(1_000);
    revealTooEarly(members[1]);
    const { deliveries } = members[0].parts.node.readers;
    const open = deliveries.openBatches.bind(deliveries);
    deliveries.openBatches = async function* (options) {
      for await (const batch of open(options))
        yield await new Promise((resolve) => world.after(lateMs, () => resolve(batch)));
    };
    const before = draw(members[0]);
    await world.pass(5_000);
    const after = draw(await reload(0));
    await world.pass(5_000);
    expect([members.map(sentBy), before, after]).toEqual([[3, 3], {}, {}]);
  },
);

test('among four, a member without room for its points returns no die that a reload would refuse', async () => {
  const { world, members, reload } = await seated(4, QUOTA);
  const [poor] = members;
  poor.parts.policy.reservedBytes = () => (sentBy(poor) < 2 ? [] : [QUOTA.quotaBytes]);
  const [first, other] = members.map(draw);
  await world.until(() => isSettled(first));
  expect(first.error?.code).toBe('ERR_PAYLOAD_TOO_LARGE');
  const { book } = poor.parts.rounds;
  await world.until(() => book.unresolved().size === 0);
  isolate(world, poor);
  const repeated = draw(poor);
  await sameResult(world, [repeated]);
  await sameResult(world, [repeated, other, draw(await reload(0, NO_QUOTA_LEFT))]);
});
