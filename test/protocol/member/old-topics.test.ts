// The rules of one member for topics that have ended, with the log's real index and archive.
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { Committee } from '../../../src/base/committee/committee.ts';
import { DecisionArchive } from '../../../src/node/log/decision-archive.ts';
import { PAGE_ROWS } from '../../../src/node/log/decision-rows.ts';
import { LogIndex } from '../../../src/node/log/log-index.ts';
import { Agreements } from '../../../src/protocol/member/agreements/agreements.ts';
import { Announcements } from '../../../src/protocol/member/agreements/announcements.ts';
import { decideMessage } from '../../../src/protocol/member/agreements/forms.ts';
import { PredictableCoin } from '../../../src/testing.ts';
import { SURROUNDINGS } from './agreements-cluster.ts';

const committee = new Committee(7, 2);
const proposal = (topic, from) => ({ topic, form: 'bit', body: Uint8Array.of(1, 0, 1, 1, 0, from, 0) });
const decide = (topic, value = 1, form = 'bit', round = 0) => ({
  topic,
  form,
  body: decideMessage(form, { value, round }),
});
const kinds = (effects) => [...new Set(effects.map(({ kind }) => kind))];

/** A member on a log. `turn` writes the effects, as the end of a turn does. */
function start(index = new LogIndex(committee, 0, 1), more = {}) {
  const member = new Agreements({
    committee,
    self: 0,
    toss: () => 0,
    ...SURROUNDINGS,
    archive: index.archive,
    ...more,
  });
  const turn = (effects) => {
    for (const effect of effects) if (['stated', 'settled'].includes(effect.kind)) index.apply(effect);
    return effects;
  };
  turn(member.restore(index.topics.memory()));
  const hear = (peers, message) => peers.flatMap((peer) => member.handle(peer, message));
  const tick = (count) => Array.from({ length: count }, () => turn(member.tick())).flat();
  return { member, index, turn, hear, tick };
}

test('a decision stays in memory until the archive has it', () => {
  const { member, turn, hear } = start(undefined, { settledMax: 1 });
  const effects = ['a', 'b', 'c'].flatMap((topic) => hear([1, 2, 3, 4], decide(topic)));
  expect(hear([1], proposal('a', 1))).toEqual([]);
  turn(effects);
  hear([1, 2, 3, 4], decide('d'));
  expect([member.list().length, hear([1], proposal('a', 1))]).toEqual([1, []]);
});

test('an agreement that an earlier release has opened a second time is not restored', () => {
  const { index, turn, hear } = start();
  turn(hear([1], proposal('a', 1)));
  index.archive.add({ topic: 'a', form: 'bit', decision: { value: 1, round: 1 } });
  expect(start(index).hear([2], proposal('a', 2))).toEqual([]);
});

test('a member that may have forgotten votes in a restored topic only after its call', () => {
  const first = start();
  first.turn(first.hear([1], proposal('a', 1)));
  first.index.archive.hasGap = true;
  const { member, hear, tick } = start(first.index);
  tick(100);
  expect(hear([2], proposal('a', 2))).toEqual([]);
  member.propose('a', 1);
  expect(kinds(hear([2], proposal('a', 2)))).toEqual(['stated']);
});

test('a decision that is adopted without room gets help once there is room', () => {
  const { member, turn, hear, tick } = start(undefined, { peerMax: 1 });
  for (const peer of [1, 2, 3]) hear([peer], proposal(`junk ${peer}`, peer));
  for (const topic of ['a', 'b']) turn(hear([1, 2, 3], decide(topic)));
  expect(member.decision({ topic: 'b', form: 'bit' })).toBeUndefined();
  tick(10);
  expect([member.decision({ topic: 'b', form: 'bit' })?.value, hear([4], proposal('b', 4))]).toEqual([1, []]);
  expect(tick(100).some(({ kind, topic }) => kind === 'stated' && topic === 'b')).toBe(true);
});

test("a peer's word that it has dropped a decision counts as its announcement, and one closes no topic", () => {
  const { member, hear } = start(undefined, { wasDecided: () => false });
  hear([1, 2, 3], decide('a'));
  hear([1], proposal('b', 1));
  expect(kinds(member.countForgotten('a', new Set([4])).effects)).toEqual(['settled']);
  expect(member.countForgotten('b', new Set([1, 2])).closed).toEqual([]);
  expect(member.countForgotten('b', new Set([1, 2, 3])).closed).toEqual([{ topic: 'b', form: 'bit' }]);
  expect([member.isForgotten('b'), hear([2], proposal('b', 2))]).toEqual([true, []]);
});

test('a second DECIDE with a common coin is a fault only if it has another bit', () => {
  const { hear } = start(undefined, { coin: new PredictableCoin({ committee, self: 0, seed: 1 }) });
  hear([1], decide('a', 1, 'common-bit', 1));
  expect(hear([1], decide('a', 1, 'common-bit', 0))).toEqual([]);
  expect(hear([1], decide('a', 0, 'common-bit', 1))).toMatchObject([{ code: 'conflicting-decide' }]);
});

test('the peers take turns in having their announcements followed up', () => {
  const announcements = new Announcements();
  for (const topic of ['a', 'b', 'c']) announcements.add(1, decide(topic));
  announcements.add(2, decide('d'));
  expect([0, 1, 2, 3, 4].map(() => announcements.take()?.topic)).toEqual(['c', 'd', 'b', 'a', undefined]);
});

test('a closed agreement stays in memory until the archive has it, and no longer', () => {
  const { member, index, hear, tick } = start(undefined, { wasDecided: () => false });
  hear([1], proposal('a', 1));
  const [closed] = member.countForgotten('a', new Set([1, 2, 3])).closed;
  tick(1);
  expect(member.isForgotten('a')).toBe(true);
  index.apply({ ...closed, kind: 'closed' });
  tick(1);
  expect(member.isForgotten('a')).toBe(true);
  index.archive.clear();
  expect(member.isForgotten('a')).toBe(false);
});

test('the archive hashes a topic once for all lookups of a proposal', () => {
  let hashes = 0;
  const sha256 = (...parts) => {
    hashes += 1;
    return createHash('sha256').update(Buffer.concat(parts)).digest();
  };
  const archive = new DecisionArchive({ sha256, salt: 1, keepsDecisions: true });
  const decision = { value: 1, round: 1 };
  for (let at = 0; at < PAGE_ROWS; at += 1) archive.add({ topic: `old ${at}`, form: 'bit', decision });
  expect(archive.formsOf('old 0')).toEqual(['bit']);
  hashes = 0;
  start(undefined, { archive }).member.propose('new', 1);
  expect(hashes).toBe(1);
  expect([archive.formsOf('old 1'), archive.read({ topic: 'old 1', form: 'bit' })]).toEqual([
    ['bit'],
    decision,
  ]);
  expect(hashes).toBe(2);
});
