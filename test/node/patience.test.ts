// The deadline of a round, while rounds pass without a decision.
import { describe, expect, test } from 'vitest';
import { Committee } from '../../src/base/committee/committee.ts';
import { Backoff } from '../../src/node/engine/ordering/backoff.ts';
import { LEADER_MS, RoundDeadline, TICK_MS } from '../../src/node/engine/ordering/patience.ts';
import { FixedPatience } from '../../src/node/engine/ordering/stored/fixed-patience.ts';
import { TotalOrder } from '../../src/protocol/order/total-order.ts';

/**
 * The deadlines of the first `rounds` rounds, as multiples of the first one. No mark sees its leader's, so none is decided. The first
 * `unwaited` rounds pass without a wait, and count as 0.
 */
function deadlinesOf(f, rounds, deadline, unwaited = 0) {
  const committee = new Committee(3 * f + 1, f);
  const order = new TotalOrder({ committee, self: 0 });
  const seen = committee.ids.map(() => 0);
  const multiples = [];
  let nowMs = 0;
  for (let round = 1; round <= rounds; round += 1) {
    const sinceMs = nowMs;
    while (round > unwaited && !deadline.isOver(order, order.leader(round))) {
      nowMs += TICK_MS;
      deadline.tick(nowMs);
    }
    multiples.push((nowMs - sinceMs) / LEADER_MS);
    for (const member of committee.ids) order.deliver(member, round, { round, seen }, false);
  }
  return multiples;
}

const times = (count, value) => Array(count).fill(value);

describe.each([1, 2, 3])('with f = %i, the deadline', (f) => {
  test('doubles after every f+1 rounds', () => {
    expect(deadlinesOf(f, 2 * f + 3, new RoundDeadline(f, {}))).toEqual([
      ...times(f + 1, 1),
      ...times(f + 1, 2),
      4,
    ]);
  });

  test.each([
    ['today', () => new RoundDeadline(f, {})],
    ['in versions 1 and 2', () => new FixedPatience(f)],
  ])('does not grow in rounds without a wait, and then still reaches its ceiling: %s', (_, make) => {
    const multiples = deadlinesOf(f, 100 + 8 * (2 * f + 1), make(), 100);
    expect([multiples[100], multiples.at(-1)]).toEqual([1, 256]);
  });

  test('owes nothing to waits before the last cut', () => {
    const backoff = new Backoff(f + 1);
    const isOver = (round, cut, nowMs) => backoff.isOver({ round, decided: { round: cut } }, nowMs, 100);
    for (let round = 1; round <= 20; round += 1)
      for (const ms of [0, 999_999]) isOver(round, 0, round * 1e6 + ms);
    expect([0, 99, 100].map((ms) => isOver(200, 20, 1e9 + ms))).toEqual([false, false, true]);
  });

  test('of a group first outlasts the 2f rounds that liars can lead in a row', () => {
    const multiples = deadlinesOf(f, 3 * f + 3, new RoundDeadline(f, { delaysDoubling: true }));
    expect(multiples).toEqual([...times(2 * f + 1, 1), ...times(f + 1, 2), 4]);
  });
});
