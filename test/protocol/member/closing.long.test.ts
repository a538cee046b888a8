import { describe, expect, test } from 'vitest';
import { batchBytesMax } from '../../../src/base/codec/batch.ts';
import type { MemberMessage } from '../../../src/base/codec/message.ts';
import { Timed, type TimedOptions } from './timed.ts';

const NEXT = new Uint8Array(32).fill(7);
const LIMITS = { window: 8, payloadBytes: 1_024, bytesPerSender: 4_096, ordered: true };
const KEEPS = 4;
const long = () => new Uint8Array(1_000);

/** The last `f` members run the code of correct ones, so a test makes them lie by what it calls and by `bend`. */
function cluster(n: number, options: Partial<TimedOptions> = {}) {
  const member = () => ({ defersEnds: true, endsTogether: true });
  const timed = new Timed({ n, limits: LIMITS, keeps: KEEPS, delayMs: () => 1, member, ...options });
  const { ids, f } = timed.committee;
  timed.advance(10);
  return { timed, f, ids, correct: ids.slice(0, n - f), liars: ids.slice(n - f) };
}

function end(timed: Timed, ids, givenUp = []) {
  for (const id of ids) {
    const { disk } = timed.host(id);
    timed.call(id, (member) =>
      member.end(NEXT, givenUp, (sender, at) => disk.entry(sender, at)?.delivered.digest),
    );
  }
}

const stream = (timed: Timed, id: number, sender: number) => timed.host(id).member.streams()[sender];
const hasEnded = (timed: Timed, ids) => ids.map((id) => timed.host(id).member.isEnding);
const allEnded = (timed: Timed, ids) =>
  ids.every((id) => ids.every((sender) => stream(timed, id, sender).ended));

function say(timed: Timed, liars, to, kind, instance = 1) {
  for (const sender of liars)
    for (const id of to) timed.say(sender, id, { kind: 'closing', sender, instance, body: { kind } });
}

/** Sends marks one by one, as fast as the window takes them. */
function sendMarks(timed: Timed, sender, count: number) {
  for (let round = 1; round <= count; round += 1) {
    timed.call(sender, (member) => {
      member.mark({ round, seen: timed.committee.ids.map(() => 0), decided: 0, ordered: 0 });
      return [];
    });
    timed.advance(5);
  }
}

describe.each([4, 5, 6, 7, 10])('n = %i', (n) => {
  test('while liars neither close nor end, nobody ends, and logs go on shrinking', () => {
    const { timed, correct, liars } = cluster(n);
    end(timed, correct);
    for (let i = 0; i < 40; i += 1) timed.submit(liars[0], long());
    timed.advance(1_000);
    expect(hasEnded(timed, correct)).not.toContain(true);
    for (const id of correct) {
      expect(timed.delivered(id, liars[0])).toBe(40);
      expect(timed.host(id).disk.firstInstance(liars[0])).toBeGreaterThan(40 - LIMITS.window - KEEPS);
      const awaited = timed
        .host(id)
        .member.streams()
        .filter(({ holdsUpEnd }) => holdsUpEnd);
      expect(awaited.map(({ sender }) => sender)).toEqual(liars);
    }
  });

  test('liars that close towards just enough members make all of them end', () => {
    const { timed, f, correct, liars } = cluster(n);
    end(timed, correct);
    say(timed, liars, [correct[0]], 'closed');
    say(timed, liars, [correct[0]], 'all-closed');
    timed.advance(200);
    expect(hasEnded(timed, correct)).not.toContain(true);
    say(timed, liars, correct.slice(0, f + 1), 'closed');
    timed.advance(200);
    expect(allEnded(timed, correct)).toBe(true);
  });

  test('a liar that closes and goes on gets one allowance of bytes, also with a far END', () => {
    const { timed, correct, liars } = cluster(n, { limits: { ...LIMITS, window: 64 } });
    end(timed, correct);
    say(timed, liars, correct, 'closed');
    say(timed, liars, correct, 'ending', 1_000);
    timed.advance(200);
    for (let i = 0; i < 40; i += 1) timed.submit(liars[0], long());
    timed.advance(2_000);
    const allowance = LIMITS.bytesPerSender + 2 * batchBytesMax(timed.limits);
    expect(timed.delivered(0, liars[0])).toBeGreaterThan(0);
    expect(timed.delivered(0, liars[0]) * 1_000).toBeLessThanOrEqual(allowance);
  });

  test('a slow member delivers a long stream first, whatever liars say', () => {
    const { timed, ids, correct, liars } = cluster(n);
    const [slow, ...quick] = correct;
    end(timed, [...quick, ...liars]);
    say(timed, liars, correct, 'all-closed');
    for (let i = 0; i < 40; i += 1) timed.submit(slow, long());
    end(timed, [slow]);
    expect(() => timed.submit(slow, long())).toThrow('next epoch');
    timed.advance(1_000);
    expect(ids.map((id) => timed.delivered(id, slow))).toEqual(ids.map(() => 40));
    expect(allEnded(timed, ids)).toBe(true);
    expect(timed.faults).toEqual([]);
  });

  test('members that are given up are not waited for, and stop only with the ENDs', () => {
    const { timed, correct, liars } = cluster(n);
    const [slow, ...quick] = correct;
    end(timed, quick, liars);
    timed.submit(liars[0], long());
    timed.advance(200);
    expect(timed.delivered(quick[0], liars[0])).toBe(1);
    end(timed, [slow], liars);
    timed.advance(300);
    expect(allEnded(timed, correct)).toBe(true);
    timed.submit(liars[0], long());
    timed.advance(200);
    expect(timed.delivered(quick[0], liars[0])).toBe(1);
  });
});

test('a liar that closes and goes on with marks gets a window, another by announcing its END, and one by correcting that', () => {
  const { timed, correct, liars } = cluster(4);
  end(timed, correct);
  say(timed, liars, correct, 'closed');
  timed.advance(200);
  sendMarks(timed, liars[0], 40);
  expect(stream(timed, 0, liars[0]).base).toBe(1 + LIMITS.window);
  for (const windows of [2, 3, 4]) {
    say(timed, liars, correct, 'ending', windows * LIMITS.window);
    timed.advance(4_000);
    sendMarks(timed, liars[0], 40);
    expect(stream(timed, 0, liars[0]).base).toBe(1 + Math.min(windows, 3) * LIMITS.window);
  }
});

test('a correct member that used up the window with marks before it could end still ends', () => {
  let isDeaf = true;
  const isOfOthers = (message: MemberMessage) => message.kind !== 'status' && message.sender !== 0;
  const { timed, ids } = cluster(4, {
    bend: (message, _, to) => (isDeaf && to === 0 && isOfOthers(message) ? [] : [message]),
  });
  end(timed, ids);
  timed.advance(200);
  expect(hasEnded(timed, ids)).toEqual([false, true, true, true]);
  sendMarks(timed, ids[0], 40);
  expect(stream(timed, 1, 0).base).toBe(1 + LIMITS.window);
  isDeaf = false;
  for (const id of ids.slice(1)) timed.relink(ids[0], id);
  timed.advance(5_000);
  expect(allEnded(timed, ids)).toBe(true);
});

test('a correct member that restarts between its ENDING and its END, and sends further marks, still ends', () => {
  const isOwn = (message: MemberMessage) => message.kind === 'status' || message.sender === 0;
  let hears = isOwn;
  const { timed, ids } = cluster(4, {
    bend: (message, _, to) => (to > 0 || hears(message) ? [message] : []),
  });
  const hearOnly = (wanted) => {
    hears = wanted;
    for (const id of ids.slice(1)) timed.relink(ids[0], id);
    timed.advance(200);
  };
  end(timed, ids);
  timed.advance(200);
  sendMarks(timed, ids[0], 40);
  // It announces its END, for which its window has no room.
  hearOnly(({ kind }) => kind === 'status' || kind === 'closing');
  expect(hasEnded(timed, [ids[0]])).toEqual([true]);
  timed.stop(ids[0]);
  timed.start(ids[0]);
  expect(hasEnded(timed, [ids[0]])).toEqual([false]);
  end(timed, [ids[0]]);
  hearOnly(isOwn);
  sendMarks(timed, ids[0], 40);
  hearOnly(() => true);
  timed.advance(10_000);
  expect(allEnded(timed, ids)).toBe(true);
});

test('a restart before the END repeats the closing, and one after it keeps the limit', () => {
  const { timed, correct, liars } = cluster(4);
  const restart = () => {
    for (const id of correct) {
      timed.stop(id);
      timed.start(id);
    }
    end(timed, correct);
    timed.advance(200);
  };
  end(timed, correct);
  timed.advance(200);
  restart();
  say(timed, liars, correct, 'closed');
  timed.advance(200);
  expect(allEnded(timed, correct)).toBe(true);
  restart();
  sendMarks(timed, liars[0], 40);
  expect(stream(timed, 0, liars[0]).base).toBe(1 + LIMITS.window);
});

test('a member cannot close in the name of another', () => {
  const { timed, ids } = cluster(4);
  timed.say(ids[3], ids[0], { kind: 'closing', sender: ids[2], instance: 1, body: { kind: 'closed' } });
  expect(timed.faults).toEqual(['p0 accuses p3: not-the-sender']);
});
