import { expect, test } from 'vitest';
import { Committee } from '../../src/base/committee/committee.ts';
import { LIMITS_DEFAULT } from '../../src/base/committee/limits.ts';
import { portableSha256 } from '../../src/base/crypto/digest.ts';
import { Checkpoints } from '../../src/node/engine/ordering/checkpoints.ts';
import { TotalOrder } from '../../src/protocol/order/total-order.ts';
import { TestCluster } from '../kit/node.ts';

test('of each peer only the last answer counts, however many it sends', () => {
  const { cluster } = new TestCluster({ ordered: true });
  const checkpoints = new Checkpoints(cluster, portableSha256);
  const heard = (id: number, ...said: readonly string[]): readonly unknown[] => {
    const body = new TextEncoder().encode(said.map((one) => JSON.stringify(one)).join('\n'));
    return checkpoints.receive(cluster.committee.member(id), body, 1, () => undefined);
  };
  expect(heard(1, 'a', 'b')).toEqual([]);
  expect(heard(1, 'c', 'd')).toEqual([]);
  expect(heard(2, 'b')).toEqual([]);
  expect(heard(3, 'b', 'd')).toEqual(['b', 'd']);
});

test('checkpoints that do not fit into one frame are left out, the earliest first', () => {
  const { cluster } = new TestCluster({ ordered: true });
  const { committee } = cluster;
  const limits = { ...cluster.limits, payloadBytes: 4_096 };
  const offered = (lengths: readonly number[]): number[] => {
    let text = '';
    const send = (_, frame) => (text = new TextDecoder().decode(frame));
    const checkpoints = new Checkpoints({ committee, limits }, portableSha256, send);
    const all = lengths.map((length, ordered) => ({ ordered, checkpoint: 'x'.repeat(length) }));
    for (const checkpoint of all.slice(0, -1)) checkpoints.remember(checkpoint);
    checkpoints.receive(committee.member(1), new TextEncoder().encode('?'), 1, () => all.at(-1));
    return Array.from(text.matchAll(/"ordered":(\d)/g), ([, ordered]) => Number(ordered));
  };
  expect(offered([10, 10, 10, 10])).toEqual([0, 1, 2, 3]);
  expect(offered([10, 70_000, 10, 70_000])).toEqual([0, 2]);
  expect(offered([10, 30_000, 30_000, 30_000])).toEqual([0, 2, 3]);
});

/**
 * The checkpoint after a liar has proposed for the first of `rounds` rounds without a cut, having seen them all. Rounds and instances
 * have seven digits, and all liars fill `expected` with the longest numbers. `next` is named by the correct members' later marks.
 */
function lateCheckpoint(committee: Committee, rounds: number, next?: string) {
  const { ids, f } = committee;
  const start = 1_000_000;
  const all = (instance: number): number[] => ids.map(() => instance);
  const marks = ids.map((member) => ({ round: start, member, vote: { at: start, seen: all(start) } }));
  const from = { round: start, cut: all(start), resting: [], marks };
  let checkpoint = from;
  const onCut = () => {
    if (order.decided.round === start + 1) checkpoint = order.checkpoint();
  };
  const order = new TotalOrder({ committee, self: ids[0], from, onCut });
  const late = order.leader(start + 1);
  const others = ids.filter((id) => id !== late);
  const say = (id, mark) => order.deliver(id, order.next(id), mark, false);
  const seen = () => ids.map((id) => order.next(id) - 1);
  for (let round = start + 1; round <= start + rounds; round += 1)
    for (const [at, id] of others.entries()) {
      const extra =
        at < f - 1 ? { expected: all(Number.MAX_SAFE_INTEGER) } : round > start + 1 && next && { next };
      say(id, { round, seen: all(start), ...extra });
    }
  // The liar also expects its own later marks.
  say(late, { round: start + 1, seen: seen(), expected: all(start + rounds) });
  for (let round = start + 2; round <= start + rounds; round += 1)
    say(late, { round, seen: all(start), expected: all(Number.MAX_SAFE_INTEGER) });
  // A correct leader's round is decided, and its proposal has seen the late one.
  const round = start + rounds + 1;
  for (const id of new Set([order.leader(round), ...ids])) say(id, { round, seen: seen() });
  return checkpoint;
}

// The table under "Checkpoints" in docs/design/order.md.
test.each([
  [4, 65_536, 130],
  [7, 65_536, 55],
  [16, 65_536, 13],
  [16, LIMITS_DEFAULT.payloadBytes, 220],
])(
  'among %i members, a frame for %i bytes holds the checkpoint of %i rounds without a cut',
  (n, payloadBytes, rounds) => {
    const committee = new Committee(n, Math.floor((n - 1) / 3));
    const isOffered = (checkpoint): boolean => {
      let isSent = false;
      const cluster = { committee, limits: { ...LIMITS_DEFAULT, payloadBytes } };
      const checkpoints = new Checkpoints(cluster, portableSha256, () => (isSent = true));
      checkpoints.receive(committee.ids[0], new TextEncoder().encode('?'), 1, () => ({
        ordered: 1,
        checkpoint,
      }));
      return isSent;
    };
    const [fitting, naming, tooLong] = [
      lateCheckpoint(committee, rounds),
      lateCheckpoint(committee, rounds, 'a'.repeat(64)),
      lateCheckpoint(committee, 2 * rounds),
    ];
    expect(fitting.marks).toHaveLength(rounds * n);
    expect(JSON.stringify(fitting).length).toBeLessThanOrEqual(rounds * n * (70 + 14 * n));
    expect(JSON.stringify(naming).length).toBeLessThanOrEqual(rounds * n * (145 + 14 * n));
    expect([isOffered(fitting), isOffered(tooLong)]).toEqual([true, false]);
  },
);
