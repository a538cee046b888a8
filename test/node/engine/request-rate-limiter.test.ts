import assert from 'node:assert';
import { describe, expect, test } from 'vitest';
import { encodeBatch } from '../../../src/base/codec/batch.ts';
import type { MemberMessage } from '../../../src/base/codec/message.ts';
import { encodedBytes } from '../../../src/base/codec/message-codec.ts';
import { Committee, type NodeId } from '../../../src/base/committee/committee.ts';
import { LIMITS_DEFAULT } from '../../../src/base/committee/limits.ts';
import { faultyMax } from '../../../src/base/committee/quorum.ts';
import { PayloadHasher, portableSha256 } from '../../../src/base/crypto/digest.ts';
import { CLOCK } from '../../../src/host/platform/clock.ts';
import { CatchUpServer } from '../../../src/node/engine/catch-up-server.ts';
import { RequestRateLimiter } from '../../../src/node/engine/request-rate-limiter.ts';
import type { Store } from '../../../src/node/log/store.ts';

const HASHER = new PayloadHasher(portableSha256, new Uint8Array(32));
const DIGEST = HASHER.digest(0, 1, new Uint8Array(0));
const LIMITS = { ...LIMITS_DEFAULT, window: 64, payloadBytes: 1_000, bytesPerSender: 10_000 };
const SECOND = 1_000;

/** What is granted of answers that were given before, a second: S, and the votes of a whole window. */
function again(n: number): number {
  return LIMITS.bytesPerSender + n * LIMITS.window * 96;
}

interface World {
  readonly limiter: RequestRateLimiter;
  readonly ids: readonly NodeId[];
  readonly peer: NodeId;
  /** Of whom it was told, each time. */
  readonly told: NodeId[];
}

function world(n: number): World {
  const committee = new Committee(n, faultyMax(n));
  const told: NodeId[] = [];
  const limiter = new RequestRateLimiter({ committee, limits: LIMITS, onLimited: (peer) => told.push(peer) });
  return { limiter, ids: committee.ids, peer: committee.member(n - 1), told };
}

const status = (ids: readonly NodeId[], base: number, resync = true): MemberMessage => ({
  kind: 'status',
  bases: ids.map(() => base),
  resync,
});

describe.each([4, 5, 6])('among %i members, one that sends requests', (n) => {
  test('for the same instance repeatedly is throttled to the rate limit', () => {
    const { limiter, ids, peer, told } = world(n);
    let handled = 0;
    const storm = (nowMs: number): number => {
      const before = handled;
      while (!limiter.isOver(peer, nowMs) && handled < 1e6) {
        limiter.heard(peer, status(ids, 1), [], nowMs);
        handled += 1;
      }
      return handled - before;
    };
    const perSecond = n * LIMITS.window + 64;
    expect(storm(0)).toBe(4 * perSecond + 1);
    expect(storm(0)).toBe(0);
    for (let s = 1; s <= 5; s += 1) expect(storm(s * SECOND)).toBe(perSecond);
    // Each time is told, and of nobody else.
    expect(told).toEqual(Array.from({ length: 6 }, () => peer));
    for (const other of ids.slice(0, -1)) expect(limiter.isOver(other, 5 * SECOND)).toBe(false);
    // At rest for long enough, it has all of it again.
    expect(storm(60 * SECOND)).toBe(4 * perSecond + 1);
  });

  test('for missing payloads or unknown instances is throttled as well', () => {
    const { limiter, peer } = world(n);
    const pull: MemberMessage = {
      kind: 'instance',
      sender: peer,
      instance: 1,
      body: { kind: 'pull', digest: DIGEST },
    };
    const ask: MemberMessage = { kind: 'history', sender: peer, instance: 9, body: { kind: 'ask' } };
    for (const question of [pull, ask]) {
      let count = 0;
      const nowMs = question === pull ? 0 : 600 * SECOND;
      for (; !limiter.isOver(peer, nowMs); count += 1) limiter.heard(peer, question, [], nowMs);
      expect(count).toBe(4 * (n * LIMITS.window + 64) + 1);
    }
  });

  test('for ten thousand missed deliveries is not throttled, however fast it takes them', () => {
    const { limiter, ids, peer, told } = world(n);
    const body = { kind: 'payload', payload: new Uint8Array(LIMITS.payloadBytes) } as const;
    let held = 0;
    for (let instance = 1; instance <= 10_000; instance += 1) {
      for (const sender of ids) {
        // Told three times since its link breaks, and asks the second holder too.
        for (let time = 0; time < 3; time += 1) if (!limiter.isFreeRange(peer, sender, instance)) held += 1;
        const message: MemberMessage = { kind: 'instance', sender, instance, body };
        const pull: MemberMessage = { ...message, body: { kind: 'pull', digest: DIGEST } };
        limiter.heard(peer, pull, [{ kind: 'send', to: peer, message }], 0);
      }
      // It says so as often as it may: every quarter of a window.
      if (instance % (LIMITS.window / 4) === 0) limiter.heard(peer, status(ids, instance, false), [], 0);
      // A millisecond for sixteen instances of everybody.
      if (limiter.isOver(peer, instance >> 4)) held += 1;
    }
    expect(held).toBe(0);
    expect(told).toEqual([]);
  });

  test('for the same payload more than eight times is charged by the byte', () => {
    const { limiter, ids, peer } = world(n);
    const [sender = assert.fail()] = ids;
    const body = { kind: 'payload', payload: new Uint8Array(LIMITS.payloadBytes) } as const;
    const message: MemberMessage = { kind: 'instance', sender, instance: 1, body };
    const pull: MemberMessage = { ...message, body: { kind: 'pull', digest: DIGEST } };
    let times = 0;
    for (; !limiter.isOver(peer, 0); times += 1)
      limiter.heard(peer, pull, [{ kind: 'send', to: peer, message }], 0);
    expect(times).toBe(8 + Math.ceil((4 * again(n)) / encodedBytes(message)));
    // Whoever went on from an instance does not come back to it for free.
    expect(limiter.isFreePull(peer, sender, 1 + LIMITS.window)).toBe(true);
    expect(limiter.isFreePull(peer, sender, 1)).toBe(false);
  });
});

test.each([4, 7, 8, 64])(
  'a busy member with a window of %i reports its progress as fast as it delivers',
  (window) => {
    const committee = new Committee(4, 1);
    const told: NodeId[] = [];
    const limits = { ...LIMITS, window };
    const limiter = new RequestRateLimiter({ committee, limits, onLimited: (peer) => told.push(peer) });
    const [peer = assert.fail()] = committee.ids;
    const step = Math.max(1, Math.floor(window / 4));
    for (let base = 1; base <= 20_000; base += step)
      limiter.heard(peer, status(committee.ids, base, false), [], base / 20);
    expect(told).toEqual([]);
  },
);

test('a late member may request one range after another, but not the same again and again', () => {
  const { limiter, peer, told } = world(4);
  const request = (from: number, until: number): void => {
    const body = { kind: 'fetch', count: 4, bytes: 0 } as const;
    const range = { kind: 'recall-range', to: peer, sender: peer, from, until, bytes: 0 } as const;
    limiter.heard(peer, { kind: 'catch-up', sender: peer, instance: from, body }, [range], 0);
  };
  for (let from = 1; from < 10_000; from += 4) request(from, from + 4);
  expect(told).toEqual([]);
  // Of what is not delivered yet there is nothing to be had.
  for (let again = 0; again < 1_000; again += 1) request(10_001, 10_001);
  for (let again = 0; again < 1_000; again += 1) request(9_997, 10_001);
  expect(told).toEqual([peer]);
});

test('a peer whose link breaks is answered at once where payloads are shorter than votes', () => {
  const committee = new Committee(6, 1);
  const limits = { ...LIMITS, payloadBytes: 64, window: 4, bytesPerSender: 70 };
  const told: NodeId[] = [];
  const limiter = new RequestRateLimiter({ committee, limits, onLimited: (peer) => told.push(peer) });
  const [self = assert.fail(), peer = assert.fail()] = committee.ids;
  const votes = committee.ids.flatMap((sender) =>
    [1, 2, 3, 4].flatMap((instance) =>
      (['echo', 'ready'] as const).map((kind) => {
        const message = { kind: 'instance', sender, instance, body: { kind, digest: DIGEST } } as const;
        return { kind: 'send', to: peer, message } as const;
      }),
    ),
  );
  for (let link = 0; link < 4; link += 1)
    limiter.heard(peer, { kind: 'status', bases: committee.ids.map(() => 1), resync: true }, votes, 0);
  expect(told).toEqual([]);
  expect(limiter.isOver(self, 0)).toBe(false);
});

test('a range request is free for a peer that has not requested these instances before', () => {
  const { limiter, ids, peer } = world(4);
  const [one = assert.fail(), other = assert.fail()] = ids;
  const asked = [20, 40, 40, 39, 41].map((last) => limiter.isNew(peer, one, last));
  expect(asked).toEqual([true, true, false, false, true]);
  expect(limiter.isNew(peer, other, 20)).toBe(true);
});

test('reconnecting repeatedly gives everything eight times, and is then throttled to the rate limit', async () => {
  const { limiter, ids, peer, told } = world(4);
  const [self = assert.fail()] = ids;
  const payload = encodeBatch([new Uint8Array(900)]);
  const digests = Array.from({ length: LIMITS.window }, (_, i) => HASHER.digest(self, i + 1, payload));
  const store = {
    firstInstance: () => 1,
    entry: (_: NodeId, instance: number) => ({ digest: digests[instance - 1], echo: digests[instance - 1] }),
    payload: () => Promise.resolve(payload),
    payloadBytes: () => payload.length,
  } as unknown as Store;
  let [clockMs, sent] = [0, 0];
  const catchUpServer = new CatchUpServer({
    clock: CLOCK,
    peer,
    self,
    store,
    reading: store,
    links: { queuedBytes: () => 0 },
    stored: {
      beginning: () => [{ kind: 'initial', payload }],
      standsFor: () => false,
      vouched: () => undefined,
    },
    send: (_, message) => {
      sent += encodedBytes(message);
    },
    onError: (error) => assert.fail(String(error)),
    onBeyond: () => undefined,
    onOverflow: () => undefined,
    queueMax: 10_000,
    limiter: {
      isFreePull: (...about) => limiter.isFreePull(...about),
      isFreeRange: (...about) => limiter.isFreeRange(...about),
      isNew: (...about) => limiter.isNew(...about),
      isOver: (of) => limiter.isOver(of, clockMs),
      told: (to, bytes) => limiter.told(to, bytes, clockMs),
    },
  });
  const settle = async (): Promise<void> => {
    for (let before = -1; before !== sent; ) {
      before = sent;
      for (let i = 0; i < 10; i += 1) await new Promise((resolve) => setImmediate(resolve));
    }
  };
  const relink = async (): Promise<void> => {
    catchUpServer.reset();
    catchUpServer.add({
      kind: 'recall',
      to: peer,
      sender: self,
      from: 1,
      until: LIMITS.window + 1,
      full: true,
    });
    await settle();
  };
  await relink();
  const once = sent;
  for (let time = 2; time <= 8; time += 1) await relink();
  expect(sent).toBe(8 * once);
  for (let time = 0; time < 50; time += 1) await relink();
  const one = once / LIMITS.window;
  expect(sent - 8 * once).toBeGreaterThan(4 * again(4));
  expect(sent - 8 * once).toBeLessThanOrEqual(4 * again(4) + one);
  expect(told).toEqual([peer]);
  // It waits rather than being refused: with time the rest comes.
  const before = sent;
  for (let tick = 1; tick <= 40; tick += 1) {
    clockMs += 50;
    catchUpServer.drained();
    await settle();
  }
  expect(sent - before).toBeGreaterThan(2 * again(4) - 2 * one);
  expect(sent - before).toBeLessThanOrEqual(2 * again(4) + one);
});

test('digests in HASH answers are free up to eight times the length of the stream', () => {
  const committee = new Committee(4, 1);
  const limiter = new RequestRateLimiter({ committee, limits: LIMITS_DEFAULT, onLimited: () => undefined });
  const answers = Array.from({ length: 10 }, () => limiter.isFreeHash(1, 0, 1, 1_001));
  expect(answers.lastIndexOf(true)).toBe(7);
  expect([limiter.isFreeHash(1, 0, 1_001, 1_001), limiter.isFreeHash(2, 0, 1, 1_001)]).toEqual([true, true]);
});
