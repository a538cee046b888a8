import { describe, expect, test } from 'vitest';
import { WIRE_VERSION, WIRE_VERSION_MAX } from '../../../src/base/codec/frame.ts';
import type { MemberMessage } from '../../../src/base/codec/message.ts';
import type { NodeId } from '../../../src/base/committee/committee.ts';
import { variants } from '../../kit/runs.ts';
import { Timed, type TimedOptions } from './timed.ts';

const ROUND_TRIP_MS = 200;
/** Small windows: what is missing is many of them, without taking long to make. */
const LIMITS = { window: 8, payloadBytes: 100, bytesPerSender: 1_000_000, messagesPerInstance: 1 };

/** A cluster whose last member is a long way off, and was away while each other one said `missed` messages. */
function away(n: number, missed: number, options: Partial<TimedOptions> = {}, bytes = 20): Timed {
  const late = n - 1;
  const delayMs = (a: number, b: number): number => (a === late || b === late ? ROUND_TRIP_MS / 2 : 0);
  const world = new Timed({ n, limits: LIMITS, delayMs, ...options });
  world.advance(500);
  world.stop(world.committee.member(late));
  for (let said = 0; said < missed; said += 1) {
    for (const id of speakers(world)) world.submit(id, new Uint8Array(bytes).fill(said));
    world.advance(1);
  }
  world.advance(100);
  return world;
}

/** All but the one that was away; with many members two of them will do. */
function speakers({ committee }: Timed) {
  return committee.ids.slice(0, Math.min(committee.n - 1, 2));
}

/** Round trips until the last member has everything; `each`: called every millisecond. */
function roundTrips(world: Timed, most = 100, each?: (now: number) => void): number {
  const late = world.committee.member(world.committee.n - 1);
  world.start(late);
  const before = world.now;
  const behind = (): boolean =>
    speakers(world).some((sender) => world.delivered(late, sender) < world.delivered(sender, sender));
  while (behind() && world.now - before < most * ROUND_TRIP_MS) world.advance(10, each);
  return (world.now - before) / ROUND_TRIP_MS;
}

describe.each(variants([4, 5, 6, 7, 10], 4))('n=%d: a member that was away, 200 ms from all others', (n) => {
  test('catches up in as many round trips whether it missed 100 messages or 500', () => {
    const [few, many] = [roundTrips(away(n, 100)), roundTrips(away(n, 500))];
    expect(few).toBeLessThan(4);
    expect(many).toBeCloseTo(few, 0);
  });
});

test.each(variants([4, 5, 6, 7, 10], 4))(
  'n=%d: answers to PULLs count, although their sender was asked for a range since',
  (n) => {
    const arrivedMs = new Map<number, number>();
    const limits = { ...LIMITS, window: 256, payloadBytes: 1_000, bytesPerSender: 16_000 };
    const bend = (message: MemberMessage): MemberMessage[] => {
      const isAnswer = message.kind === 'instance' && message.body.kind === 'payload' && message.sender === 0;
      if (isAnswer && !arrivedMs.has(message.instance)) arrivedMs.set(message.instance, world.now);
      return [message];
    };
    const world = away(n, 30, { limits, bend }, 1_000);
    roundTrips(world);
    expect(world.delivered(n - 1, 0)).toBe(30);
    expect(world.deliveredMs[n - 1]?.[0]?.slice(0, 10)).toEqual([...arrivedMs.values()].slice(0, 10));
  },
);

test('without range requests it takes more than a round trip for each window', () => {
  expect(roundTrips(away(4, 100, { wireVersion: () => WIRE_VERSION }))).toBeGreaterThan(100 / LIMITS.window);
});

test('the number of round trips grows with the bytes if these exceed many budgets', () => {
  const limits = { ...LIMITS, payloadBytes: 1_000, bytesPerSender: 40_000 };
  const [one = 0, four = 0] = [40, 160].map((missed) => roundTrips(away(4, missed, { limits }, 1_000)));
  expect(one).toBeLessThan(6);
  expect(four).toBeLessThan(4 * one);
});

describe('with any limits, while three members broadcast a hundred messages a second each', () => {
  /** How many messages of one of them the late member lacks, so long after it came back from five seconds away. */
  const lag = (afterMs: number, wireVersion = WIRE_VERSION_MAX): number => {
    const world = new Timed({
      n: 4,
      delayMs: (a, b) => (a === 3 || b === 3 ? ROUND_TRIP_MS / 2 : 0),
      wireVersion: () => wireVersion,
    });
    const late = world.committee.member(3);
    const speak = (now: number): void => {
      if (now % 10 > 0) return;
      for (const id of world.committee.ids.slice(0, 3)) world.submit(id, new Uint8Array(200));
    };
    world.advance(500, speak);
    world.stop(late);
    world.advance(5_000, speak);
    world.start(late);
    world.advance(afterMs, speak);
    return world.delivered(0, 0) - world.delivered(late, 0);
  };

  test('a member has caught up after seven round trips, except for messages in flight', () => {
    expect(lag(7 * ROUND_TRIP_MS)).toBeLessThanOrEqual(12);
  });

  test('without range requests it never catches up', () => {
    expect(lag(3_000, WIRE_VERSION)).toBeGreaterThan(500);
  });
});

test('payloads that were sent in shards are fetched too, also badly encoded ones', () => {
  const world = away(7, 200, { coding: { bytesMin: 10 } });
  expect(roundTrips(world)).toBeLessThan(4);
  expect(world.faults).toEqual([]);
});

describe('a peer that was asked for a range of instances', () => {
  /** What p0 says of spans and ranges is changed. */
  const bent = (change: (message: MemberMessage) => readonly MemberMessage[]): Timed =>
    away(4, 200, { bend: (message, from, to) => (from === 0 && to === 3 ? change(message) : [message]) });
  const isPayload = (message: MemberMessage): boolean =>
    message.kind === 'instance' && message.body.kind === 'payload';

  test('and does not send it delays the others for two seconds only', () => {
    const world = bent((message) => (isPayload(message) ? [] : [message]));
    expect(roundTrips(world)).toBeLessThan(4 + 2_000 / ROUND_TRIP_MS);
  });

  test.each([300, 1_900])(
    'and does not send it does so once, even if it connects anew every %i ms',
    (everyMs) => {
      const limits = { ...LIMITS, payloadBytes: 1_000, bytesPerSender: 40_000 };
      const long = (bend?: TimedOptions['bend']): Timed =>
        away(4, 300, bend ? { limits, bend } : { limits }, 1_000);
      const world = long((message, from, to) =>
        from === 0 && to === 3 && isPayload(message) ? [] : [message],
      );
      const [liar, , , late] = world.committee.ids as [NodeId, NodeId, NodeId, NodeId];
      const taken = roundTrips(world, 400, (now) => {
        if (now % everyMs === 0) world.relink(liar, late);
      });
      // It is asked once for each sender at a time, and what was asked of others with it is asked again.
      expect(taken).toBeLessThan(2 * roundTrips(long()) + 2_000 / ROUND_TRIP_MS);
    },
  );

  test('and sends something else is accused, and another peer is asked', () => {
    const world = bent((message) => {
      if (message.kind !== 'instance' || message.body.kind !== 'payload') return [message];
      return [{ ...message, body: { kind: 'payload', payload: new Uint8Array(30) } }];
    });
    expect(roundTrips(world)).toBeLessThan(6);
    expect(new Set(world.faults)).toEqual(new Set(['p3 accuses p0: wrong-payload']));
  });

  test('and names other digests than before is accused', () => {
    const world = bent((message) => {
      if (message.kind !== 'catch-up' || message.body.kind !== 'digests') return [message];
      return [
        { ...message, body: { ...message.body, digests: new Uint8Array(message.body.digests.length) } },
      ];
    });
    expect(roundTrips(world)).toBeLessThan(6);
    expect(new Set(world.faults)).toEqual(new Set(['p3 accuses p0: wrong-payload']));
  });

  test('and answers with one instance at a time is soon not asked any more', () => {
    const world = bent((message) => {
      if (message.kind !== 'catch-up' || message.body.kind !== 'digests') return [message];
      return [{ ...message, body: { ...message.body, digests: message.body.digests.subarray(0, 32) } }];
    });
    expect(roundTrips(world)).toBeLessThan(6);
  });

  test('and claims to be far ahead delays no one', () => {
    const world = bent((message) =>
      message.kind === 'status' ? [{ ...message, bases: message.bases.map(() => 1_000_000) }] : [message],
    );
    expect(roundTrips(world)).toBeLessThan(4);
  });
});

test('a range can be confirmed by members that reach it later, instead of silent ones', () => {
  let isEarly = true;
  const world = away(4, 200, {
    bend: (message, from, to) => {
      if (to !== 3) return [message];
      const confirms = message.kind === 'catch-up' && message.body.bytes === 0;
      if (confirms && from !== 1) return [];
      if (from !== 1 || message.kind !== 'status' || !isEarly) return [message];
      return [{ ...message, bases: message.bases.map(() => 1) }];
    },
  });
  // Members say how far they are when they have got further.
  const speak = (now: number): void => {
    if (now % 100 === 0) world.submit(world.committee.member(0), new Uint8Array(20));
  };
  const late = world.committee.member(3);
  world.start(late);
  world.advance(700, speak);
  isEarly = false;
  expect(world.delivered(late, 1)).toBe(0);
  world.advance(700, speak);
  expect(world.delivered(late, 1)).toBe(200);
});

test('messages that peers have trimmed are skipped, and the rest is fetched', () => {
  const world = away(4, 200, { keeps: 100 });
  const late = world.committee.member(3);
  world.start(late);
  world.advance(10_000);
  for (const id of speakers(world)) {
    const [own, there] = [id, late].map((at) => world.host(at).member.streams()[id]);
    expect(there?.base).toBe(own?.base);
  }
});

describe('members that answer no requests for ranges', () => {
  test('get only requests that they support, and still help', () => {
    const heard = new Set<string>();
    const world = away(4, 100, {
      wireVersion: (a, b) => (a === 0 || b === 0 ? WIRE_VERSION : WIRE_VERSION_MAX),
      bend: (message, from, to) => {
        if (from === 0 || to === 0) heard.add(message.kind);
        return [message];
      },
    });
    expect(roundTrips(world)).toBeLessThan(4);
    expect([...heard].sort()).toEqual(['instance', 'status']);
  });

  test('are too many: the member catches up without range requests', () => {
    const world = away(4, 100, {
      wireVersion: (a, b) => (a <= 1 || b <= 1 ? WIRE_VERSION : WIRE_VERSION_MAX),
    });
    expect(roundTrips(world)).toBeLessThan(100);
  });
});

test('a member that restarts while it catches up continues where it was', () => {
  const world = away(4, 500);
  const late = world.committee.member(3);
  world.start(late);
  world.advance(450);
  world.stop(late);
  world.advance(100);
  expect(roundTrips(world)).toBeLessThan(4);
});
