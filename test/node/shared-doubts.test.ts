// Which senders a member of a group doubts because a round has waited for them.
import { describe, expect, test } from 'vitest';
import { Committee } from '../../src/base/committee/committee.ts';
import { SharedDoubts } from '../../src/node/engine/ordering/shared-doubts.ts';
import { TotalOrder } from '../../src/protocol/order/total-order.ts';

const DEADLINE_MS = 200;
const SENDER = 0;

/** The rounds of an order as its last member sees them. */
function memberOf(n, f) {
  const committee = new Committee(n, f);
  const { ids } = committee;
  const doubts = new SharedDoubts(f, n - 1);
  const order = new TotalOrder({ committee, self: n - 1, isDoubted: doubts.has });
  let nowMs = 0;
  function pass(ms) {
    nowMs += ms;
    doubts.observe(order, nowMs, DEADLINE_MS);
  }
  function send(sender) {
    order.deliver(sender, order.next(sender), undefined, true);
    pass(0);
  }
  /** One round. `before` runs while the proposal is on its way, and `after` before the other marks. */
  function play({ expected, before, after } = {}) {
    const { round } = order;
    const leader = order.leader(round);
    const markNow = () => ({ round, seen: ids.map((id) => order.next(id) - 1) });
    const proposal = { ...markNow(), expected };
    before?.();
    order.deliver(leader, order.next(leader), proposal, false);
    pass(0);
    after?.();
    for (const id of ids) if (id !== leader) order.deliver(id, order.next(id), markNow(), false);
    pass(0);
  }
  function playUntil(leader) {
    while (order.leader(order.round) !== leader) play();
  }
  /** The leader expects a message of each sender. They come one by one, `gapMs` apart. */
  function accuse(leader, senders = [SENDER], gapMs = DEADLINE_MS) {
    playUntil(leader);
    const expected = ids.map((id) => (senders.includes(id) ? order.next(id) : 0));
    const after = () => {
      for (const sender of senders) {
        pass(gapMs);
        send(sender);
      }
    };
    play({ expected, after });
  }
  /** A message of `SENDER` that the next proposal includes, or that misses it. */
  function move(misses) {
    playUntil(1);
    if (misses) play({ before: () => send(SENDER) });
    else send(SENDER);
    play();
  }
  return { ids, order, pass, play, playUntil, accuse, move, doubted: () => ids.filter(doubts.has) };
}

const SIZES = [1, 2, 3].flatMap((f) => [1, 2, 3].map((more) => [3 * f + more, f]));

describe.each(SIZES)('among %i members with f = %i', (n, f) => {
  test('all senders that a round has waited for are doubted, however many rounds follow, until time has passed', () => {
    const { ids, accuse, play, pass, doubted } = memberOf(n, f);
    const liars = ids.slice(0, f);
    accuse(f, liars);
    for (let count = 0; count < 20 * n; count += 1) play();
    expect(doubted()).toEqual(liars);
    pass(600_000);
    expect(doubted()).toEqual([]);
  });

  test('so are all whose messages never come', () => {
    const { ids, play, playUntil, pass, doubted } = memberOf(n, f);
    playUntil(f);
    play({ expected: ids.map((id) => (id < f ? 999 : 0)), after: () => pass(DEADLINE_MS) });
    expect(doubted()).toEqual(ids.slice(0, f));
  });

  test('the senders of a round share half a deadline', () => {
    const { accuse, doubted } = memberOf(n, f);
    accuse(2, [0, 1], 0.4 * DEADLINE_MS);
    expect(doubted()).toEqual([1]);
  });

  test('as leader, the member expects nothing of a doubted sender', () => {
    const { ids, order, accuse, playUntil } = memberOf(n, f);
    accuse(1);
    playUntil(n - 1);
    for (const sender of [SENDER, 1]) order.hear(sender, order.next(sender), undefined, true);
    expect(order.mark().expected).toEqual(ids.map((id) => (id === 1 ? order.next(id) : 0)));
  });

  test('a doubt ends once more than a third of the messages have missed a round', () => {
    const { accuse, move, doubted } = memberOf(n, f);
    accuse(1);
    for (const misses of [false, false, true, false]) move(misses);
    expect(doubted()).toEqual([SENDER]);
    for (const misses of [true, false, false]) move(misses);
    expect(doubted()).toEqual([]);
  });

  test('each leader can renew it once, and with f+1 accusers it stays', () => {
    const { accuse, move, doubted } = memberOf(n, f);
    for (let leader = 1; leader <= f; leader += 1) {
      accuse(leader);
      expect(doubted()).toEqual([SENDER]);
      move(true);
      accuse(leader);
      expect(doubted()).toEqual([]);
    }
    accuse(f + 1);
    move(true);
    expect(doubted()).toEqual([SENDER]);
  });

  test('it also stays if this member has led the round', () => {
    const { accuse, move, doubted } = memberOf(n, f);
    accuse(n - 1);
    move(true);
    expect(doubted()).toEqual([SENDER]);
  });
});
