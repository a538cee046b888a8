// Which leaders a member of a group stops waiting for.
import { describe, expect, test } from 'vitest';
import { Committee } from '../../src/base/committee/committee.ts';
import { SlowLeaders } from '../../src/node/engine/ordering/slow-leaders.ts';
import { TotalOrder } from '../../src/protocol/order/total-order.ts';

const BROADCAST_MS = 100;
const LATE_MS = 4 * BROADCAST_MS;

/** The rounds of an order as its last member sees them. */
function roundsOf(n, f) {
  const committee = new Committee(n, f);
  const { ids } = committee;
  const order = new TotalOrder({ committee, self: n - 1 });
  const leaders = new SlowLeaders(committee, n - 1);
  let nowMs = 0;
  const seen = () => ids.map((id) => order.next(id) - 1);
  function pass(ms) {
    nowMs += ms;
    leaders.observe(order, nowMs, BROADCAST_MS);
  }
  function deliver(sender, mark) {
    order.deliver(sender, order.next(sender), mark, mark === undefined);
    pass(0);
  }
  /** One round. The proposal comes `waitMs` after the messages of `senders`. Returns whether the member skips its leader. */
  function play({ senders = [n - 1], waitMs = 0, omits = false, fails = false } = {}) {
    const { round } = order;
    const [leader, before] = [order.leader(round), seen()];
    for (const sender of senders) deliver(sender);
    const isSkipped = leaders.skips(order);
    pass(waitMs);
    if (!fails) deliver(leader, { round, seen: omits ? before : seen() });
    for (const id of ids) if (id !== leader) deliver(id, { round, seen: seen() });
    return isSkipped;
  }
  /** One turn of each leader. Those in `chosen` play with `options`. Returns the leaders that were skipped. */
  function cycle(chosen = [], options = { waitMs: LATE_MS }) {
    const skipped = [];
    for (const _ of ids) {
      const leader = order.leader(order.round);
      if (play(chosen.includes(leader) ? options : {})) skipped.push(leader);
    }
    return skipped.sort((a, b) => a - b);
  }
  function playUntil(leader) {
    while (order.leader(order.round) !== leader) play();
  }
  return { ids, order, pass, play, cycle, playUntil };
}

const SIZES = [1, 2, 3].flatMap((f) => [1, 2, 3].map((more) => [3 * f + more, f]));

describe.each(SIZES)('among %i members with f = %i', (n, f) => {
  const liars = Array.from({ length: f }, (_, index) => 1 + index);

  function withSlowLiars() {
    const rounds = roundsOf(n, f);
    rounds.cycle(liars);
    rounds.cycle(liars);
    return rounds;
  }

  test('leaders that were late twice are skipped, however many rounds follow, until time has passed', () => {
    const { cycle, pass } = withSlowLiars();
    for (let count = 0; count < 3; count += 1) expect(cycle(liars)).toEqual(liars);
    pass(600_000);
    expect(cycle()).toEqual([]);
  });

  test('they stay skipped when the other leaders have become as late', () => {
    const { ids, cycle } = withSlowLiars();
    for (let count = 0; count < 3; count += 1) expect(cycle(ids)).toEqual(liars);
  });

  test('leaders that are late again after that time are skipped again', () => {
    const { cycle, pass } = withSlowLiars();
    pass(600_000);
    expect(cycle(liars)).toEqual([]);
    expect(cycle(liars)).toEqual(liars);
  });

  test('slight delays in every other round add up', () => {
    const { cycle } = roundsOf(n, f);
    for (let count = 0; count < 8; count += 1) {
      cycle([1], { waitMs: 0.7 * BROADCAST_MS, omits: true });
      cycle();
    }
    expect(cycle()).toEqual([1]);
  });

  test.each([
    ['every other proposal', 1, n - 1],
    ['many proposals for messages of its own', 60, 1],
  ])('a late leader is not cleared by being in time with %s', (_, times, sender) => {
    const { cycle } = roundsOf(n, f);
    cycle([1]);
    for (let count = 0; count < times; count += 1) cycle([1], { senders: [sender] });
    cycle([1]);
    expect(cycle()).toEqual([1]);
  });

  test('one outage makes no leader slow, also if every member has a message', () => {
    const { ids, cycle } = roundsOf(n, f);
    cycle([1], { senders: ids, waitMs: 60_000 });
    expect(cycle()).toEqual([]);
  });

  test('a proposal that leaves the message out is due earlier', () => {
    for (const omits of [false, true]) {
      const { cycle } = roundsOf(n, f);
      for (let count = 0; count < 3; count += 1) cycle([1], { waitMs: BROADCAST_MS, omits });
      expect(cycle()).toEqual(omits ? [1] : []);
    }
  });

  test('no leader is slow while more than f are equally late', () => {
    const { cycle } = roundsOf(n, f);
    for (let count = 0; count < 4; count += 1) expect(cycle([0, ...liars])).toEqual([]);
  });

  test('liars that make a correct leader late with their own messages are found, and take its place', () => {
    const { ids, cycle } = roundsOf(n, f);
    for (const sender of [...liars, ...liars]) cycle([0], { senders: [sender], waitMs: LATE_MS });
    expect(cycle()).toEqual([0]);
    for (const sender of ids.slice(f + 1, 2 * f + 2)) cycle(liars, { senders: [1, sender], waitMs: LATE_MS });
    expect(cycle()).toEqual(liars);
  });

  test.each([
    ['one of them', [1], []],
    ['all of them, whose messages also wait for their own proposals', liars, liars],
  ])('two late rounds show the liars, although a correct leader was made later by %s', (_, framers, also) => {
    const { cycle } = roundsOf(n, f);
    for (let count = 0; count < 3; count += 1) cycle([0], { senders: framers, waitMs: LATE_MS });
    for (const sender of [n - 1, n - 2]) cycle(liars, { senders: [...also, sender], waitMs: LATE_MS });
    expect(cycle()).toEqual(liars);
  });

  test('a member never skips its own turn', () => {
    const { cycle } = roundsOf(n, f);
    for (let count = 0; count < 3; count += 1) expect(cycle([n - 1])).toEqual([]);
  });

  test.each([
    ['without a decision', { fails: true }],
    ['without a message', { senders: [] }],
  ])('after 2f rounds %s no leader is skipped', (_, options) => {
    const { play, playUntil } = withSlowLiars();
    playUntil(1);
    const skipped = Array.from({ length: 2 * n }, () => play(options));
    expect(skipped.slice(0, f)).not.toContain(false);
    expect(skipped.slice(2 * f)).not.toContain(true);
  });
});

test('a leader that has missed a round is not awaited in the turn that it has for a suspended member', () => {
  const { order, play } = roundsOf(4, 1);
  play({ fails: true });
  while (order.leader(order.round) !== order.leader(order.round + 1)) play();
  expect([play({ fails: true }), play({ fails: true })]).toEqual([false, true]);
});
