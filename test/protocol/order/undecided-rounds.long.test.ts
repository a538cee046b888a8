// What a long run of rounds without a cut costs.
import { expect, test } from 'vitest';
import { Committee } from '../../../src/base/committee/committee.ts';
import { TotalOrder } from '../../../src/protocol/order/total-order.ts';

const ROUNDS = 3_000;

/** Feeds an order rounds that are decided from `firstDecided` on. Before that round, no mark sees its leader's. */
function play(n: number, firstDecided: number) {
  const committee = new Committee(n, Math.floor((n - 1) / 3));
  const order = new TotalOrder({ committee, self: committee.member(0) });
  const startedUs = process.cpuUsage().user;
  let cuts = 0;
  for (let round = 1; round <= ROUNDS; round += 1) {
    const leader = order.leader(round);
    for (const member of [leader, ...committee.ids.filter((id) => id !== leader)]) {
      const seen = committee.ids.map((id) => (id === leader && round >= firstDecided ? round : round - 1));
      cuts += order.hear(member, round, { round, seen }, false).length;
      cuts += order.deliver(member, round, { round, seen }, false).length;
    }
  }
  return { order, cuts, us: process.cpuUsage().user - startedUs };
}

test.each([4, 7])(
  'thousands of undecided rounds among %i members cost a small multiple of decided ones',
  (n) => {
    const [undecided, usual, recovered] = [Infinity, 1, ROUNDS - n].map((first) => play(n, first));
    expect([undecided.cuts, usual.cuts, recovered.cuts]).toEqual([0, ROUNDS, ROUNDS]);
    expect(undecided.us).toBeLessThan(10 * usual.us);
    expect(recovered.us).toBeLessThan(10 * usual.us);
  },
);

// A liar's late marks can decide the old rounds one by one, and a member takes a checkpoint after each.
test('a checkpoint costs no more if thousands of undecided rounds follow its cut', () => {
  const [behind, usual] = [Infinity, 1].map((first) => {
    const { order } = play(4, first);
    const startedUs = process.cpuUsage().user;
    for (let taken = 0; taken < ROUNDS; taken += 1) order.checkpoint();
    return process.cpuUsage().user - startedUs;
  });
  expect(behind).toBeLessThan(10 * Math.max(usual, 10_000));
});
