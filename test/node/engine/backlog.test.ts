import { expect, test } from 'vitest';
import { WIRE_VERSION_MAX } from '../../../src/base/codec/frame.ts';
import { Committee } from '../../../src/base/committee/committee.ts';
import { LIMITS_DEFAULT } from '../../../src/base/committee/limits.ts';
import { PayloadHasher, portableSha256 } from '../../../src/base/crypto/digest.ts';
import { encodeUtf8 } from '../../../src/base/utf8.ts';
import { openMemoryStore } from '../../../src/clusters/host/storage/memory-store.ts';
import { framesIn } from '../../../src/clusters/lab/virtual-ports/links.ts';
import { BacklogLimiter } from '../../../src/node/engine/backlog/backlog-limiter.ts';
import { backlogLimits } from '../../../src/node/engine/backlog/limits.ts';
import { OwnBacklog } from '../../../src/node/engine/backlog/own-backlog.ts';
import { PeerReports } from '../../../src/node/engine/ordering/peer-reports.ts';
import { Member } from '../../../src/protocol/member/member.ts';

const committee = new Committee(4, 1);
const limits = { ...LIMITS_DEFAULT, ordered: true };
const { closing, vouching } = backlogLimits(committee, limits);
const SHORT = { kind: 'initial', payload: new Uint8Array(1) };
const FAR = vouching.instances + 1;

/** Member 0, which has delivered the stream of member 3 up to `FAR`. */
function limiterOf() {
  const hasher = new PayloadHasher(portableSha256, new Uint8Array(32));
  const streams = committee.ids.map((id) => ({ base: id === 3 ? FAR : 1, nextSeq: 1 }));
  const memory = { streams, own: { nextInstance: 1, nextSeq: 1 }, open: [] };
  const member = new Member({ committee, self: 0, form: 'early', limits, hasher }, memory);
  const store = openMemoryStore({ committee, self: 0, backlog: { messages: Infinity, bytes: Infinity } });
  for (let instance = 1; instance < FAR; instance += 1) {
    const digest = hasher.digest(3, instance, SHORT.payload);
    store.append({ kind: 'keep', digest, payload: SHORT.payload });
    store.append({ kind: 'delivered', sender: 3, instance, digest, firstSeq: instance, count: 1 });
  }
  const report = (peer, base) => {
    member.linkUp(peer, WIRE_VERSION_MAX);
    member.handle(peer, { kind: 'status', bases: [1, 1, 1, base], resync: true });
  };
  return {
    member,
    report,
    limiter: new BacklogLimiter({ committee, limits, store, member, ordered: () => Infinity }),
  };
}

test('a sender is asked once to repeat what was dropped, as soon as there is room', () => {
  const { limiter, report } = limiterOf();
  report(3, FAR);
  expect(limiter.admits(3, FAR, SHORT)).toBe(false);
  expect(limiter.admits(3, FAR, { kind: 'ready', digest: new Uint8Array(32) })).toBe(true);
  expect(limiter.tick()).toEqual([]);
  report(1, FAR);
  expect(limiter.tick()).toMatchObject([{ to: 3, message: { kind: 'status', resync: true } }]);
  expect(limiter.tick()).toEqual([]);
  expect(limiter.admits(3, FAR, SHORT)).toBe(true);
});

test('a peer cannot take back the report by which its payloads were admitted', () => {
  const { limiter, member, report } = limiterOf();
  for (const peer of [1, 3]) report(peer, FAR);
  expect(limiter.admits(3, FAR, SHORT)).toBe(true);
  report(3, 1);
  expect([member.settled(3), limiter.settled(3)]).toEqual([1, FAR]);
});

test('own marks slow down long before peers would refuse them, and speed up once they are ordered', () => {
  const backlog = new OwnBacklog(committee, limits);
  backlog.bytes.add(closing.instances, 1);
  expect(backlog.markPauseTicks(0)).toBe(0);
  backlog.bytes.add(vouching.instances - 64, 1);
  const TICKS_A_YEAR = 365 * 86_400 * 20;
  expect(backlog.markPauseTicks(0)).toBeGreaterThan(TICKS_A_YEAR);
  expect(backlog.markPauseTicks(vouching.instances - closing.instances)).toBe(0);
});

test('a cut counts once f+1 members report it, stream by stream, and a damaged report does not', () => {
  const reportsOf = (send) =>
    new PeerReports({
      cluster: { committee, limits },
      sha256: portableSha256,
      send,
      subject: 'cut',
      length: 4,
      step: 1,
    });
  const heard = reportsOf(() => undefined);
  const say = (from, cut, bend = (body) => body) => {
    const speaker = reportsOf((_, frame) => {
      for (const { body } of framesIn(frame)) expect(heard.receive(from, bend(body))).toBe(true);
    });
    speaker.linkUp(0);
    speaker.tick(20, cut);
    return committee.ids.map((id) => heard.reached(id));
  };
  expect(
    say(
      3,
      committee.ids.map(() => Number.MAX_SAFE_INTEGER),
    ),
  ).toEqual([0, 0, 0, 0]);
  expect(say(1, [5, 0, 7, 8], (body) => body.with(6, 0x39))).toEqual([0, 0, 0, 0]);
  expect(say(1, [5, 0, 7, 8])).toEqual([5, 0, 7, 8]);
  expect(say(2, [6, 1, 2, 3])).toEqual([6, 1, 7, 8]);
  expect(heard.receive(1, encodeUtf8('?'))).toBe(false);
});
