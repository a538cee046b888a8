import { expect, test } from 'vitest';
import { Committee } from '../../../src/base/committee/committee.ts';
import { type Mark, type OrderCut, TotalOrder } from '../../../src/protocol/order/total-order.ts';
import { ORDER_VERSION, quirksOf } from '../../../src/protocol/order/versions.ts';
import { runs } from '../../kit/runs.ts';
import { playOrder } from './ideal-streams.ts';
import { isOneOrder, isReleased, isWholeAfterCheckpoint, LEADER_PLOTS, WITNESS_PLOTS } from './plots.ts';

const SEEDS = runs(1_000);

// Version 4 makes the same cuts as 3, and versions 5 and 6 the same as today's.
test.each([
  { version: ORDER_VERSION, seeds: SEEDS },
  { version: 3, seeds: SEEDS },
  { version: 2, seeds: Math.ceil(SEEDS / 2) },
  { version: 1, seeds: Math.ceil(SEEDS / 2) },
] as const)(
  'all correct members compute the same order, whatever f members send (version $version)',
  ({ version, seeds }) => {
    const wrong: string[] = [];
    let cuts = 0;
    for (let seed = 1; seed <= seeds; seed += 1) {
      const verdict = playOrder(seed, { version });
      cuts += verdict.cuts;
      if (verdict.wrong !== undefined) wrong.push(`seed ${seed}: ${verdict.wrong}; ${verdict.story}`);
    }
    expect(wrong).toEqual([]);
    expect(cuts).toBeGreaterThan(seeds);
  },
);

test("released versions keep their differences, and today's has none", () => {
  const versions = Array.from({ length: ORDER_VERSION }, (_, at) => at + 1);
  const versionsByFlag = Object.keys(quirksOf(ORDER_VERSION)).map((flag) => [
    flag,
    versions.filter((version) => quirksOf(version)[flag]).join(''),
  ]);
  expect(Object.fromEntries(versionsByFlag)).toEqual({
    expectsNothing: '1',
    hasFixedTimeouts: '12',
    reportsNoRounds: '12',
    shiftsAllTurns: '12',
    cutsWithoutBasis: '12',
    awaitsDecidedLeader: '12',
    limitsOnlyOwnBacklog: '123',
    ordersWitnessedFirst: '34',
    doubtsOnHearsay: '1234',
    expectsAfterFailedRound: '1234',
    leavesDecidedRoundOpen: '1234',
    neverLingers: '1234',
    ordersFirstEnd: '12345',
    keepsMachineRevision: '12345',
    mayKeepExpiredHistory: '12345',
    hasLessMemoryForIds: '123456',
    forgetsKeys: '1234567',
    undoesNoThrow: '1234567',
    savesLossily: '12345678',
  });
});

test.each(Object.keys(WITNESS_PLOTS))('version 3: %s', (name) => {
  expect(WITNESS_PLOTS[name]()).toBe(true);
});

test.each(Object.keys(LEADER_PLOTS))('%s', (name) => {
  expect(LEADER_PLOTS[name]()).toBe(true);
});

test('a leader that forgets what its marks have seen cannot make two orders', () => {
  expect(isOneOrder()).toBe(true);
});

/** Four members, of which p0 looks; `say` delivers one instance of a stream with a mark and a message. */
function four() {
  const committee = new Committee(4, 1);
  const order = new TotalOrder({ committee, self: committee.member(0), early: false });
  const next = [1, 1, 1, 1];
  const say = (sender: number, mark?: Mark, message = true): readonly OrderCut[] => {
    const instance = next[sender] ?? 1;
    next[sender] = instance + 1;
    return order.deliver(committee.member(sender), instance, mark, message);
  };
  return { committee, order, say };
}

test("f+1 marks that include the leader's mark decide the order of what it has seen", () => {
  const { order, say } = four();
  expect(order.leader(1)).toBe(1);
  expect(say(2)).toEqual([]);
  expect(order.pending).toBe(true);
  expect(say(1, { round: 1, seen: [0, 0, 1, 0] })).toEqual([]);
  expect(say(3, { round: 1, seen: [0, 0, 0, 0] })).toEqual([]);
  // Stream by stream from the member after the leader on, the leader's own last.
  const segments = [
    { sender: 2, from: 1, until: 2 },
    { sender: 1, from: 1, until: 2 },
  ];
  expect(say(2, { round: 1, seen: [0, 1, 1, 0] }, false)).toEqual([{ round: 1, segments }]);
  expect(order.decided).toMatchObject({ round: 1, cut: [0, 1, 1, 0] });
});

test('a leader proposes messages that are still on their way', () => {
  const committee = new Committee(4, 1);
  const [p0, p1, p2] = [committee.member(0), committee.member(1), committee.member(2)];
  const [first, leader] = [1, ORDER_VERSION].map(
    (version) => new TotalOrder({ committee, self: p1, version }),
  );
  for (const order of [first, leader]) order.hear(p2, 1, undefined, true);
  expect(first.awaits()).toBeUndefined();
  expect(leader.awaits()).toBe(p1);
  expect(leader.mark()).toEqual({ round: 1, seen: [0, 0, 0, 0], expected: [0, 0, 1, 0] });
  expect(leader.awaits()).toBeUndefined();

  const other = new TotalOrder({ committee, self: p0 });
  other.deliver(p1, 1, { round: 1, seen: [0, 0, 0, 0], expected: [0, 0, 1, 0] }, false);
  expect(other.awaits(true)).toBe(p2);
  other.deliver(p2, 1, undefined, true);
  expect(other.awaits(true)).toBe(p0);
});

test.each([
  ['that f+1 marks have seen', 1, [0, 1, 1, 0]],
  ['that they have not seen', 0, [0, 0, 0, 0]],
])('what a leader expects, and %s', (_, seen, cut) => {
  const { order, say } = four();
  say(1, { round: 1, seen: [0, 0, 0, 0], expected: [0, 0, 1, 0] });
  say(2);
  say(0, { round: 1, seen: [0, 1, seen, 0] });
  say(3, { round: 1, seen: [0, 1, seen, 0] });
  expect(order.decided.cut).toEqual(cut);
});

test('no member has to send a mark while everything is ordered', () => {
  const { order, say } = four();
  expect(order.awaits()).toBeUndefined();
  expect(order.awaits(true)).toBe(1);
  say(1, undefined, false);
  expect(order.awaits()).toBeUndefined();
  say(1);
  expect(order.awaits()).toBe(1);
  say(1, { round: 1, seen: [0, 2, 0, 0] });
  expect(order.awaits()).toBe(0);
  expect(order.mark()).toEqual({ round: 1, seen: [0, 3, 0, 0] });
  expect(order.awaits()).toBeUndefined();
});

test('a mark that names missing instances delays only the stream of its member, and only for a while', () => {
  const { committee, order, say } = four();
  const liar = committee.member(3);
  say(3, { round: 1, seen: [0, 0, 99, 0] });
  expect(order.isBlocked(liar)).toBe(true);
  expect(order.blockedBy(liar)).toEqual({ sender: 2, instance: 99 });
  expect(order.next(liar)).toBe(1);
  expect(isReleased()).toBe(true);
});

test.each([
  ['the INITIAL of a mark', false],
  ['a message that the leader expects', true],
])('%s can decide the round that ends the wait of a stream', (_, expects) => {
  const committee = new Committee(4, 1);
  const [p0, p1, p2, p3] = [0, 1, 2, 3].map((id) => committee.member(id));
  if (p0 === undefined || p1 === undefined || p2 === undefined || p3 === undefined) throw new Error('four');
  const order = new TotalOrder({ committee, self: p0 });
  order.deliver(p3, 1, { round: 1, seen: [0, 0, 99, 0] }, true);
  order.deliver(p1, 1, { round: 1, seen: [0, 0, 0, 0] }, true);
  for (const id of [p0, p2]) order.deliver(id, 1, { round: 1, seen: [0, 1, 0, 0] }, true);
  const lead = { round: 2, seen: [1, 1, 0, 0] };
  order.deliver(p2, 2, expects ? { ...lead, expected: [0, 2, 0, 0] } : lead, false);
  const vote = { round: 2, seen: [1, 2, 2, 0] };
  order.hear(p0, 2, vote, false);
  if (expects) order.hear(p3, 2, vote, false);
  expect(order.isBlocked(p3)).toBe(true);
  order.hear(p1, 3, vote, false);
  if (expects) order.deliver(p1, 2, undefined, true);
  expect(order.decided.round).toBe(2);
  expect(order.isBlocked(p3)).toBe(false);
});

test.each([
  ['leaves out what its marks have seen decides nothing', 0],
  ['names all that they have seen decides it', 1],
])('a leader that %s', (_, named) => {
  const { order, say } = four();
  say(3);
  say(1, { round: 1, seen: [0, 0, 0, 0] });
  say(0, { round: 1, seen: [0, 1, 0, 1] });
  say(2, { round: 1, seen: [0, 1, 0, 1] });
  expect(order.decided).toMatchObject({ round: 1, cut: [0, 1, 0, 0] });
  expect(order.leader(2)).toBe(2);
  say(2, { round: 2, seen: [1, 1, 1, named] });
  const cuts = [0, 1].flatMap((member) => say(member, { round: 2, seen: [1, 1, 2, 1] }));
  expect(cuts).toHaveLength(named);
  expect(order.decided.cut[3]).toBe(named);
});

test('at most f leaders are suspended at a time, and they lead again later', () => {
  const { committee, order } = four();
  const checkpoint = { ...order.checkpoint(), resting: [{ member: 1, until: 40 }] };
  const later = new TotalOrder({ committee, self: committee.member(0), from: checkpoint });
  expect(new Set([1, 2, 3, 4, 5, 6].map((round) => later.leader(round)))).toEqual(new Set([0, 2, 3]));
});

test('a member that resumes from a checkpoint decides like the others', () => {
  const { committee, order, say } = four();
  say(1, { round: 1, seen: [0, 0, 0, 0] });
  say(2, { round: 1, seen: [0, 1, 0, 0] });
  say(3, { round: 1, seen: [0, 1, 0, 0] });
  const from = order.checkpoint();
  expect(from).toMatchObject({ round: 1, cut: [0, 1, 0, 0] });
  const joined = new TotalOrder({ committee, self: committee.member(0), early: false, from });
  const lead = { round: 2, seen: [0, 1, 1, 1] };
  const vote = { round: 2, seen: [0, 1, 2, 1] };
  joined.deliver(committee.member(2), 1, { round: 1, seen: [0, 1, 0, 0] }, true);
  joined.deliver(committee.member(3), 1, { round: 1, seen: [0, 1, 0, 0] }, true);
  joined.deliver(committee.member(2), 2, lead, true);
  expect([...say(2, lead), ...say(3, vote)]).toEqual(joined.deliver(committee.member(3), 2, vote, true));
  expect(joined.decided.round).toBe(2);
});

test('a member that resumes from a checkpoint decides nothing before it has what the marks in it name', () => {
  expect(isWholeAfterCheckpoint()).toBe(true);
});
