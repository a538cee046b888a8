// When a member of a group requests a payload that it lacks, and from whom. Member 0 sends, and the last member is its victim.
import { describe, expect, test } from 'vitest';
import { encodeBatch } from '../../../src/base/codec/batch.ts';
import { Committee } from '../../../src/base/committee/committee.ts';
import { LIMITS_DEFAULT } from '../../../src/base/committee/limits.ts';
import { faultyMax } from '../../../src/base/committee/quorum.ts';
import { PayloadHasher, portableSha256 } from '../../../src/base/crypto/digest.ts';
import { ErasureCode } from '../../../src/base/crypto/erasure/code.ts';
import { codingOf } from '../../../src/protocol/broadcast/code-word.ts';
import { rulesOf } from '../../../src/protocol/broadcast/rules.ts';
import { ListedStream } from './listed.ts';

const hasher = new PayloadHasher(portableSha256, new Uint8Array(32));
const SHORT = encodeBatch([new Uint8Array(1)]);
const MEDIUM = encodeBatch([new Uint8Array(4_096)]);
const LONG = encodeBatch([new Uint8Array(65_536)]);
/** At 19 seconds for each MiB, in ticks of 50 ms. */
const LONG_TICKS = 24;

const range = (from: number, until: number) => Array.from({ length: until - from }, (_, i) => from + i);

/** By default a frame that looks like the payload is arriving for ever, and all members state lengths. */
function victimAmong(n: number, options = {}) {
  const f = faultyMax(n);
  const committee = new Committee(n, f);
  const code = new ErasureCode(committee.quorums.dataShards, n);
  const stream = new ListedStream({
    committee,
    self: n - 1,
    sender: 0,
    rules: rulesOf(committee, 'early'),
    limits: LIMITS_DEFAULT,
    hasher,
    ...(n >= 7 && { coding: { code, bytesMin: 65_536 } }),
    isArriving: () => true,
    statesLengths: () => true,
    ...options,
  });
  /** All requests so far. */
  const pulls = [];
  const note = (effects) => {
    for (const { kind, to, message } of effects)
      if (kind === 'send' && message.body.kind === 'pull')
        pulls.push({ to, instance: message.instance, tick: stream.tick });
    return effects;
  };
  const handle = (from, body, instance = 1) => note(stream.handle(from, instance, body));
  /** All other members vote. `lengthBy` gives the length that each states, if any. */
  function decide(digest, lengthBy = () => undefined, instance = 1) {
    for (const from of range(0, n - 1)) {
      const length = from === 0 ? undefined : lengthBy(from);
      if (length !== undefined) handle(from, { kind: 'dispersal', digest, length }, instance);
      handle(from, { kind: 'echo', digest }, instance);
    }
    for (const from of range(0, n - 1)) handle(from, { kind: 'ready', digest }, instance);
  }
  function pass(ticks) {
    for (const _ of range(0, ticks)) {
      stream.tick += 1;
      note(stream.requestDue());
      if (stream.tick % 4 === 0) note(stream.retry());
    }
  }
  const wordOf = (payload) => codingOf(hasher, code, 0, 1).encode(payload);
  return {
    f,
    committee,
    stream,
    pulls,
    asked: () => pulls.map(({ to }) => to),
    handle,
    decide,
    pass,
    wordOf,
  };
}

const digestOf = (payload, instance = 1) => hasher.digest(0, instance, payload);

describe.each([4, 5, 6, 7, 8, 9, 10, 11, 12])('among %i members', (n) => {
  test('f holders other than the sender are asked for a short payload at once, whatever is arriving', () => {
    const { f, stream, asked, handle, decide, pass } = victimAmong(n);
    decide(digestOf(SHORT));
    expect(asked()).toEqual(range(1, f + 1));
    pass(100);
    expect(asked()).toHaveLength(f);
    handle(f, { kind: 'payload', payload: SHORT });
    expect(stream.base).toBe(2);
  });

  test('nobody is asked while a correct peer is still sending, and f holders as soon as that ends', () => {
    let isLineSlow = true;
    const { f, asked, decide, pass } = victimAmong(n, { isLineSlow: () => isLineSlow });
    decide(digestOf(LONG), () => LONG.length);
    pass(1_000);
    expect(asked()).toEqual([]);
    isLineSlow = false;
    pass(1);
    expect(asked()).toEqual(range(1, f + 1));
  });

  test('liars that call a short payload long, or pose as an older version, are passed over', () => {
    const f = faultyMax(n);
    const { asked, decide } = victimAmong(n, { statesLengths: (peer) => peer !== 1 });
    decide(digestOf(SHORT), (from) => (from <= f ? 1_000_000 : undefined));
    expect(asked()).toEqual(range(f + 1, 2 * f + 1));
  });

  test('a long payload is awaited for the time that its length allows, and no longer', () => {
    const { f, pulls, decide, pass } = victimAmong(n);
    decide(digestOf(LONG), () => LONG.length);
    pass(100);
    expect(pulls.map(({ tick }) => tick)).toEqual(Array(f).fill(LONG_TICKS));
  });

  test('liars that call a long payload short cost no correct member a copy', () => {
    const { f, asked, decide, pass } = victimAmong(n);
    decide(digestOf(LONG), (from) => (from <= f ? undefined : LONG.length));
    pass(LONG_TICKS - 1);
    expect(asked()).toEqual(range(1, f + 1));
  });

  test("after the sender's DONE no INITIAL will come, so one more holder is asked", () => {
    const { f, asked, handle, decide } = victimAmong(n);
    decide(digestOf(SHORT));
    handle(0, { kind: 'done', digest: digestOf(SHORT) });
    expect(asked()).toEqual(range(1, f + 2));
  });
});

test('a length that was stated for another payload does not count', () => {
  const { asked, handle, decide } = victimAmong(4);
  for (const from of [1, 2]) handle(from, { kind: 'dispersal', digest: digestOf(LONG), length: LONG.length });
  decide(digestOf(SHORT));
  expect(asked()).toEqual([1]);
});

test('a long payload also gets the time of the missing ones before it, and a short one does not', () => {
  const { pulls, decide, pass } = victimAmong(4);
  for (const instance of [1, 2]) decide(digestOf(LONG, instance), () => LONG.length, instance);
  decide(digestOf(SHORT, 3), undefined, 3);
  pass(100);
  expect(pulls.map(({ instance, tick }) => [instance, tick])).toEqual([
    [3, 0],
    [1, LONG_TICKS],
    [2, 2 * LONG_TICKS],
  ]);
});

test('a long payload gets only the time that the missing ones before it have left', () => {
  const { pulls, decide, pass } = victimAmong(4);
  decide(digestOf(LONG, 1), () => LONG.length, 1);
  pass(LONG_TICKS - 1);
  decide(digestOf(MEDIUM, 2), () => MEDIUM.length, 2);
  pass(100);
  expect(pulls.map(({ instance, tick }) => [instance, tick])).toEqual([
    [1, LONG_TICKS],
    [2, LONG_TICKS + 2],
  ]);
});

test('a whole window of short payloads is requested at once, also with a full budget and while catching up', () => {
  const { stream, pulls, decide } = victimAmong(4);
  stream.book(stream.room);
  stream.catchUp(true);
  const instances = range(1, 1 + LIMITS_DEFAULT.window);
  for (const instance of instances) decide(digestOf(SHORT, instance), undefined, instance);
  expect(pulls.map(({ instance }) => instance)).toEqual(instances);
});

describe.each([4, 7, 10])('among %i members, a window of missing payloads', (n) => {
  const instances = range(1, 1 + LIMITS_DEFAULT.window);

  /** `isAnswered` says whether a request gets its response in the present tick. */
  function fetched(isAnswered, options = {}) {
    const victim = victimAmong(n, { isArriving: () => false, ...options });
    const { stream, pulls, handle, decide, pass } = victim;
    for (const instance of instances) decide(digestOf(SHORT, instance), undefined, instance);
    const answered = new Set();
    while (stream.base <= instances.length && stream.tick < 5_000) {
      pass(1);
      for (const pull of pulls.filter((each) => !answered.has(each) && isAnswered(each, stream.tick))) {
        answered.add(pull);
        stream.responded(pull.to, pull.instance);
        if (pull.instance >= stream.base) handle(pull.to, { kind: 'payload', payload: SHORT }, pull.instance);
      }
    }
    expect(stream.base).toBe(instances.length + 1);
    return victim;
  }

  test('is requested about once on a narrow line, from all holders alike', () => {
    // One response in each tick.
    const usedTicks = new Set();
    const { pulls, asked } = fetched((_, tick) => !usedTicks.has(tick) && usedTicks.add(tick));
    expect(pulls.length).toBeLessThan(1.25 * instances.length);
    for (const holder of range(1, n - 1))
      expect(asked().filter((id) => id === holder).length).toBeGreaterThan(instances.length / (n - 2) / 2);
  });

  test('is requested exactly once, but for its first payloads, if the links know of the queue', () => {
    const usedTicks = new Set();
    const { pulls } = fetched((_, tick) => !usedTicks.has(tick) && usedTicks.add(tick), {
      isQueued: () => true,
    });
    expect(pulls.length).toBeLessThan(instances.length + n);
  });

  test('arrives within two round trips if the sender and f−1 holders ignore all requests', () => {
    expect(fetched(({ to }) => to >= faultyMax(n)).stream.tick).toBeLessThanOrEqual(n === 4 ? 1 : 2);
  });
});

test.each([4, 7])(
  'among %i, few payloads are requested behind an undecided instance, and all once it is decided',
  (n) => {
    const { pulls, decide, pass } = victimAmong(n, { isArriving: () => false });
    const requested = () => [...new Set(pulls.map(({ instance }) => instance))].sort((a, b) => a - b);
    for (const instance of range(2, 20)) decide(digestOf(SHORT, instance), undefined, instance);
    pass(200);
    expect(requested()).toEqual([2, 3]);
    decide(digestOf(SHORT));
    pass(1);
    expect(requested()).toEqual(range(1, 20));
  },
);

test('on a line with a queue, more than f holders are asked only after a silence', () => {
  const { f, asked, decide, pass } = victimAmong(7, { isArriving: () => false, isQueued: () => true });
  decide(digestOf(SHORT));
  pass(59);
  expect(asked()).toHaveLength(f);
  pass(10);
  expect(asked().length).toBeGreaterThan(f);
});

test('a long payload that was passed off as short cannot exceed the budget', () => {
  const { stream, asked, handle, decide } = victimAmong(4);
  stream.book(stream.room);
  decide(digestOf(LONG, 2), (from) => (from === 1 ? undefined : LONG.length), 2);
  expect(asked()).toEqual([1]);
  handle(1, { kind: 'payload', payload: LONG }, 2);
  expect(stream.bytesHeld).toBe(0);
});

test('a response counts although the request was not repeated while it arrived', () => {
  let isArriving = false;
  const { stream, asked, handle, decide, pass } = victimAmong(4, { isArriving: () => isArriving });
  decide(digestOf(LONG), () => LONG.length);
  pass(30);
  expect(new Set(asked())).toEqual(new Set([0, 1, 2]));
  isArriving = true;
  pass(30);
  for (const from of [0, 1, 2]) if (stream.base === 1) handle(from, { kind: 'payload', payload: LONG });
  expect(stream.base).toBe(2);
});

describe.each([4, 5, 6, 7, 8, 9, 10, 11, 12])('with its READY, one of %i members', (n) => {
  const others = range(0, n - 1);

  /** The first instance is completed by `first`. The second has all ECHOs, and no READY but this member's. */
  function readied({ first = 'payload', payload = SHORT, lengthBy = () => undefined } = {}) {
    const victim = victimAmong(n);
    const { handle, decide, pulls } = victim;
    decide(digestOf(SHORT));
    handle(first === 'payload' ? 1 : 0, { kind: first, payload: SHORT });
    pulls.length = 0;
    const digest = digestOf(payload, 2);
    for (const from of others) {
      const length = lengthBy(from);
      if (length !== undefined) handle(from, { kind: 'dispersal', digest, length }, 2);
      handle(from, { kind: 'echo', digest }, 2);
    }
    function finish() {
      for (const from of others) if (victim.stream.base === 2) handle(from, { kind: 'ready', digest }, 2);
    }
    return { ...victim, finish };
  }

  test('asks f holders if the sender has withheld a payload before, and no more at the decision', () => {
    const { f, stream, asked, handle, finish } = readied();
    expect(asked()).toEqual(range(1, f + 1));
    finish();
    handle(f, { kind: 'payload', payload: SHORT }, 2);
    expect([asked().length, stream.base]).toEqual([f, 3]);
  });

  test("asks nobody if the sender's copies have always come first", () => {
    expect(readied({ first: 'initial' }).asked()).toEqual([]);
  });

  test('asks nobody for a long payload that liars call short', () => {
    const lengthBy = (from) => (from <= faultyMax(n) ? undefined : LONG.length);
    expect(readied({ payload: LONG, lengthBy }).asked()).toEqual([]);
  });

  test('also keeps a response that is offered, as all payloads are during catch-up', () => {
    const { stream, finish } = readied();
    stream.offerPayload(1, 2, SHORT);
    finish();
    expect(stream.base).toBe(3);
  });

  test('keeps the true response until the decision, after a false one and across a new link', () => {
    const { f, stream, handle, finish } = readied();
    handle(1, { kind: 'payload', payload: encodeBatch([new Uint8Array(2)]) }, 2);
    handle(f, { kind: 'payload', payload: SHORT }, 2);
    stream.linkReset(f);
    expect(stream.base).toBe(2);
    finish();
    expect(stream.base).toBe(3);
  });
});

test('a holder is asked again on a new link', () => {
  const { stream, asked, decide, pass } = victimAmong(4);
  decide(digestOf(SHORT));
  stream.linkReset(1);
  pass(1);
  expect(asked()).toEqual([1, 1]);
});

test.each([7, 8, 9, 10])(
  'among %i members, enough shards are requested although f−1 holders are silent',
  (n) => {
    const { f, stream, asked, handle, decide, pass, wordOf } = victimAmong(n);
    const { digest, shardOf } = wordOf(LONG);
    handle(0, shardOf(n - 1));
    decide(digest, () => LONG.length);
    pass(LONG_TICKS - 1);
    expect(asked()).toEqual([]);
    pass(1);
    for (const from of asked().slice(f - 1)) handle(from, shardOf(from));
    expect(stream.base).toBe(2);
  },
);

describe('before its ECHO a member states the length', () => {
  const said = (effects) =>
    effects.flatMap(({ kind, message }) => (kind === 'broadcast' ? message.body : []));

  test('of a long payload, also when it repeats the vote', () => {
    const { stream, handle } = victimAmong(4);
    const digest = digestOf(LONG);
    const expected = [
      { kind: 'dispersal', digest, length: LONG.length },
      { kind: 'echo', digest },
    ];
    expect(said(handle(0, { kind: 'initial', payload: LONG }))).toEqual(expected);
    expect(stream.owedTo(1, 1, 2).map(({ body }) => body)).toEqual(expected);
  });

  test('of the whole payload, if it has a shard', () => {
    const { handle, wordOf } = victimAmong(7);
    const { digest, shardOf } = wordOf(LONG);
    expect(said(handle(0, shardOf(6)))[0]).toEqual({ kind: 'dispersal', digest, length: LONG.length });
  });

  test('but not of a short payload, and it votes for none in shards', () => {
    const { handle, wordOf } = victimAmong(7);
    expect(said(handle(0, wordOf(SHORT).shardOf(6)))).toEqual([]);
    expect(said(handle(0, { kind: 'initial', payload: SHORT })).map(({ kind }) => kind)).toEqual(['echo']);
  });
});
