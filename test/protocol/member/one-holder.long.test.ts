import { describe, expect, test } from 'vitest';
import { WIRE_VERSION, WIRE_VERSION_MAX } from '../../../src/base/codec/frame.ts';
import type { MemberMessage } from '../../../src/base/codec/message.ts';
import { HOLDER_TICKS } from '../../../src/protocol/member/skip-ahead.ts';
import {
  ALL,
  broadcast,
  digests,
  flipped,
  isHash,
  isPayload,
  LIMITS,
  returning,
  stream,
  withBody,
} from './one-holder.ts';

describe.each([
  [4, 1],
  [5, 1],
  [6, 1],
  [7, 2],
  [10, 3],
])('n = %i, f = %i', (n, f) => {
  test.each([7, 70])(
    'a member gets %i instances from the one peer that has them, while f are silent',
    (count) => {
      const { timed, sender, back } = returning(n, count, { silent: f });
      expect(timed.host(sender).disk.firstInstance(sender)).toBeGreaterThan(1);
      timed.advance(1_500);
      expect(digests(timed, back)).toEqual(digests(timed, 0));
      expect(timed.faults).toEqual([]);
    },
  );
});

test('a chain of several pieces is walked back, and then delivered in order', () => {
  const asked: number[] = [];
  const bend = (message: MemberMessage) => {
    if (message.body?.kind === 'fetch-hash' && message.body.count > 0) asked.push(message.instance);
    return [message];
  };
  const { timed, back } = returning(4, 4_100, { bend, limits: { ...LIMITS, window: 256 } });
  timed.advance(2_000);
  expect(asked).toEqual([3_969, 1_985, 1, 1_985, 3_969]);
  expect(digests(timed, back)).toEqual(digests(timed, 0));
});

test('a member prefers the one holder to skipping, although all other peers have dropped the messages', () => {
  const { timed, sender, back } = returning(4, 70, { silent: 0 });
  timed.advance(5_000);
  expect(timed.delivered(back, sender)).toBe(70);
});

describe('of two holders the first one lies', () => {
  test.each([
    [
      'digests',
      'wrong-hash',
      (m) =>
        isHash(m) && m.body.digests.length > 0 ? [withBody(m, { digests: flipped(m.body.digests) })] : [m],
    ],
    [
      'its running hash',
      'wrong-hash',
      (m) => (isHash(m) && m.body.hash.length > 0 ? [withBody(m, { hash: flipped(m.body.hash) })] : [m]),
    ],
    [
      'payloads',
      'wrong-payload',
      (m) => (isPayload(m) ? [withBody(m, { payload: flipped(m.body.payload) })] : [m]),
    ],
    ['having digests', undefined, (m) => (isHash(m) && m.body.digests.length > 0 ? [] : [m])],
    ['having payloads', undefined, (m) => (isPayload(m) ? [] : [m])],
  ])('about %s', (_, code, lie) => {
    let lies = 0;
    const bend = (message: MemberMessage, from: number, to: number) => {
      const said = from === 0 && to === 6 ? lie(message) : [message];
      if (said[0] !== message) lies += 1;
      return said;
    };
    const { timed, back } = returning(7, 70, { holders: 2, silent: 0, bend });
    timed.advance(10_000);
    expect(lies).toBeGreaterThan(0);
    expect(digests(timed, back)).toEqual(digests(timed, 1));
    expect([...new Set(timed.faults)]).toEqual(code === undefined ? [] : [`p6 accuses p0: ${code}`]);
  });
});

test('nothing is delivered on the word of the holder alone: a peer without hashes cannot vouch, and an operator is asked', () => {
  const wireVersion = (a: number, b: number) => (a === 1 || b === 1 ? WIRE_VERSION : WIRE_VERSION_MAX);
  const bend = (message: MemberMessage, _, to: number) => {
    if (to === 1) expect(message.body?.kind).not.toBe('fetch-hash');
    return [message];
  };
  const { timed, sender, back } = returning(4, 70, { wireVersion, bend });
  timed.advance(15_000);
  expect(timed.delivered(back, sender)).toBe(0);
  expect(stream(timed, back, sender).canSkipTo).toBeGreaterThan(1);
});

test('a holder whose hash differs from that of the only other peer is not believed', () => {
  const bend = (m: MemberMessage, from: number) =>
    from === 1 && isHash(m) && m.body.hash.length > 0 ? [withBody(m, { hash: flipped(m.body.hash) })] : [m];
  const { timed, sender, back } = returning(4, 70, { bend });
  timed.advance(5_000);
  expect([timed.delivered(back, sender), timed.faults]).toEqual([0, []]);
});

test('a member that skipped learns the hash, and is the second voucher for the next one that returns', () => {
  // The holder is away while the other two drop what member 3 lacks.
  let isHidden = true;
  const bend = (m: MemberMessage, from: number, to: number) =>
    isHidden && from === 0 && to === 3 && m.kind !== 'status' ? [] : [m];
  const { timed, ids, back } = returning(4, 70, { silent: 0, bend });
  timed.advance(10_000);
  expect(stream(timed, back, 1).base).toBe(71);
  expect(timed.delivered(back, 1)).toBeLessThan(70);
  isHidden = false;
  timed.stop(ids[2]);
  broadcast(timed, ids[1], 70);
  timed.stop(ids[1]);
  timed.start(ids[2]);
  timed.advance(1_500);
  expect(digests(timed, 2)).toEqual(digests(timed, 0));
});

test('a liar that claims to be far ahead cannot leave a slower voucher out of the poll', () => {
  const status = (base: number) => ({ kind: 'status', bases: [1, base, 1, 1], resync: false }) as const;
  const bend = (m: MemberMessage, from: number, to: number) => {
    if (to !== 3 || from === 0) return [m];
    if (m.kind === 'status') return [status(from === 1 ? 70 : 1_000)];
    return from === 1 ? [m] : [];
  };
  const { timed, sender, back } = returning(4, 70, { silent: 0, bend });
  timed.advance(700);
  expect(timed.delivered(back, sender)).toBe(0);
  timed.say(sender, back, status(71));
  timed.advance(500);
  expect(timed.delivered(back, sender)).toBe(70);
});

test('a member that restarts in the middle goes on', () => {
  let payloads = 30;
  const bend = (m: MemberMessage, _, to: number) => (to === 3 && isPayload(m) && payloads-- <= 0 ? [] : [m]);
  const { timed, sender, back } = returning(4, 70, { bend });
  timed.advance(1_000);
  expect(timed.delivered(back, sender)).toBeLessThan(70);
  payloads = ALL;
  timed.stop(back);
  timed.start(back);
  timed.advance(1_500);
  expect(digests(timed, back)).toEqual(digests(timed, 0));
});

test('a holder that sends one payload a second cannot keep a member from skipping', () => {
  const held: MemberMessage[] = [];
  let isReleased = false;
  const bend = (m: MemberMessage, from: number, to: number) => {
    if (from !== 0 || to !== 3 || !isPayload(m) || isReleased) return [m];
    held[m.instance] = m;
    return [];
  };
  const { timed, ids, sender, back } = returning(4, 400, { silent: 0, bend });
  const advance = (seconds: number) => {
    for (let left = seconds; left > 0; left -= 1) {
      timed.advance(1_000);
      const next = held[stream(timed, back, sender).base];
      isReleased = true;
      if (next !== undefined) timed.say(ids[0], back, next);
      isReleased = false;
    }
  };
  advance(HOLDER_TICKS / 20 + 10);
  expect(timed.delivered(back, sender)).toBeGreaterThan(250);
  expect(stream(timed, back, sender).base).toBeGreaterThan(390);
});
