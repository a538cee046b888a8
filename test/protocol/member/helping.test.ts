import { expect, test } from 'vitest';
import { Committee } from '../../../src/base/committee/committee.ts';
import { Agreements } from '../../../src/protocol/member/agreements/agreements.ts';
import { SURROUNDINGS } from './agreements-cluster.ts';

// Member 6 of seven hears of a decision before it has proposed. The agreement does not end: only four have decided.

const committee = new Committee(7, 2);
const DECIDE_ONE = Uint8Array.of(4, 1);
const OWN_INITIAL_ONE = Uint8Array.of(1, 0, 1, 1, 0, 6, 1);

const make = (options = {}) =>
  new Agreements({ committee, self: committee.member(6), toss: () => 0, ...SURROUNDINGS, ...options });
const tell = (member, topic, senders = [0, 1, 2]) =>
  senders.flatMap((from) => member.handle(from, { topic, form: 'bit', body: DECIDE_ONE }));
const pass = (member, ticks) => Array.from({ length: ticks }, () => member.tick()).flat();
const statements = (effects) =>
  effects.flatMap(({ kind, statement }) => (kind === 'stated' ? [statement] : []));

function restarted(stated, options = {}) {
  const member = make(options);
  member.restore({ open: [{ topic: 'a', form: 'bit', stated }], settled: [] });
  return member;
}

test('a member that adopts a bit takes steps with it, although it never proposes', () => {
  const member = make();
  tell(member, 'a');
  expect(statements(pass(member, 20))).toContainEqual(OWN_INITIAL_ONE);
  expect(statements(pass(member, 200))).toEqual([]);
});

test('it sends no help if the agreement ends by itself', () => {
  const member = make();
  tell(member, 'a');
  const early = pass(member, 19);
  tell(member, 'a', [3]);
  expect(statements([...early, ...pass(member, 200)])).toEqual([]);
});

test('it helps after a crash that left only its decision', () => {
  expect(statements(pass(restarted([DECIDE_ONE]), 20))).toContainEqual(OWN_INITIAL_ONE);
});

test('help takes no room from the application, also after a restart', () => {
  const member = make({ ownMax: 1 });
  const stated = statements([...tell(member, 'a'), ...pass(member, 20)]);
  for (const one of [member, restarted(stated, { ownMax: 1 })]) {
    expect(statements(one.propose('b', 1))).toContainEqual(OWN_INITIAL_ONE);
    expect(one.propose('a', 0)).toEqual([]);
    expect(one.inspect({ topic: 'a', form: 'bit' })).toMatchObject({
      proposal: undefined,
      decision: { value: 1 },
    });
    expect(statements(pass(one, 200))).toEqual([]);
  }
});

test('a member whose application has no room left still helps', () => {
  const member = make({ ownMax: 1 });
  member.propose('b', 0);
  tell(member, 'a');
  expect(statements(pass(member, 20))).toContainEqual(OWN_INITIAL_ONE);
});

test.each([32, 50])(
  'it helps in as many topics as it may propose in, %d, and in the next when one ends',
  (ownMax) => {
    const member = make({ peerMax: 100, ownMax });
    const helped = (effects) =>
      new Set(effects.filter(({ kind }) => kind === 'stated').map(({ topic }) => topic));
    for (let at = 0; at <= ownMax; at += 1) tell(member, `t${at}`);
    expect(helped(pass(member, 100)).size).toBe(ownMax);
    tell(member, 't0', [3]);
    expect([...helped(pass(member, 20))]).toEqual([`t${ownMax}`]);
  },
);

test('a liar cannot keep a stalled member from requesting lost messages', () => {
  const member = make();
  member.linkUp(committee.member(1));
  member.propose('a', 1);
  tell(member, 'a', [0]);
  const requests = Array.from({ length: 40 }, () => {
    member.handle(committee.member(0), { topic: 'a', form: 'bit', body: Uint8Array.of(4, 0) });
    return member.tick();
  }).flat();
  expect(requests).toMatchObject([{ kind: 'send', to: 1, body: Uint8Array.of(0) }]);
});

// Liars tell two slow members the decisions in opposite order. With less room than the proposers, each would help only where the other does not.
test.each([
  [7, 2, 32],
  [8, 2, 160],
  [10, 3, 160],
  [12, 3, 160],
])(
  'among %i with f = %i, it has room to help in %i topics that it hears of only as decided',
  (n, f, ownMax) => {
    const options = { committee: new Committee(n, f), ownMax };
    const topics = Array.from({ length: ownMax + 20 }, (_, at) => `t${at}`);
    const helped = (effects) =>
      new Set(
        effects.filter(({ statement }) => statement?.[0] === OWN_INITIAL_ONE[0]).map(({ topic }) => topic),
      );

    const member = make(options);
    const effects = topics.flatMap((topic) => [
      ...tell(member, topic, [...Array(f + 1).keys()]),
      ...pass(member, 10),
    ]);
    expect(helped([...effects, ...pass(member, 200)]).size).toBe(ownMax);

    const again = make(options);
    again.restore({
      open: topics.map((topic) => ({ topic, form: 'bit', stated: [DECIDE_ONE] })),
      settled: [],
    });
    expect(helped(pass(again, 200)).size).toBe(ownMax);
  },
);
