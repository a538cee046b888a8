// The rules for deadlines in docs/design/ask.md, step by step. ../ask-deadlines.long.test.ts has them in whole members.
import { describe, expect, test } from 'vitest';
import { Deadline } from '../../../src/group/ask/deadline.ts';
import { ForwardClock } from '../../../src/group/ask/forward-clock.ts';
import { Hearing } from '../../../src/group/ask/hearing.ts';

const SIZES = [4, 5, 6, 7, 10].map((n) => ({ n, f: Math.floor((n - 1) / 3) }));

/** Member 0 in a round that opens at time 0. Every 10 ms it gets a packet from each peer in `audible`. */
class Script {
  wallMs = 0;
  monotonicMs = 0;
  sent = [];
  /** The connected, asked peers that have not answered. */
  awaited = [];
  isAnswering = false;
  isOrdered = true;
  mayVote = true;
  excusedMs = () => 0;
  heldUp = () => [];
  delayersOf = () => [];
  processedAnswer = () => undefined;

  constructor({ n = 4, f = 1, timeoutMs = 30_000 } = {}) {
    const peers = Array.from({ length: n - 1 }, (_, at) => at + 1);
    Object.assign(this, { peers, audible: peers, quorum: n - f, timeoutMs });
    this.load();
  }

  load() {
    const time = new ForwardClock({ nowMs: () => this.monotonicMs, wallMs: () => this.wallMs });
    this.hearing = new Hearing(this.quorum, time);
    for (const peer of this.audible) this.hearing.heard(peer);
    const ports = {
      time,
      after: (ms, run) => {
        this.timer = { dueMs: this.monotonicMs + ms, run };
        return () => Object.assign(this, { timer: undefined });
      },
      peers: this.peers,
      quorum: this.quorum,
      hasQuorum: () => this.hearing.hasQuorum,
      isAnswering: () => this.isAnswering,
      awaitedPeers: () => this.awaited,
      unansweredPeers: () => this.awaited,
      excusedMs: (...values) => this.excusedMs(...values),
      delayersOf: (peer) => this.delayersOf(peer),
      heldUp: (peer) => this.heldUp(peer),
      processedAnswer: (peer) => this.processedAnswer(peer),
      watchDelivered: () => () => this.isOrdered,
      send: (peer, message) => this.sent.push({ peer, ...message }),
      store: (stored) => Object.assign(this, { stored }),
      mayVote: () => this.mayVote,
      vote: () => Object.assign(this, { votedAt: this.wallMs }),
      wake: () => Object.assign(this, { isWoken: true }),
    };
    this.deadline = new Deadline(ports, this.timeoutMs, this.stored, this.votedAt !== undefined);
    return this;
  }

  /** Runs until this time of the wall clock. */
  until(wallMs, audible = this.peers) {
    this.audible = audible;
    while (this.wallMs < wallMs) {
      this.wallMs += 10;
      this.monotonicMs += 10;
      for (const peer of audible) this.deadline.heard(peer, this.hearing.heard(peer));
      if (this.timer?.dueMs <= this.monotonicMs) this.timer.run();
      if (this.isWoken) this.deadline.advance();
      this.isWoken = false;
    }
    return this;
  }

  /** A sleep, or a change of the wall clock. */
  jump(ms) {
    this.wallMs += ms;
    return this;
  }

  reply(peer, leftMs, serial = this.sent.findLast((one) => one.peer === peer).serial) {
    this.deadline.receive(peer, { serial, leftMs });
    return this;
  }

  /** Returns the time that the member reports; undefined if it does not reply. */
  query() {
    this.deadline.receive(1, { serial: 99 });
    return this.sent.at(-1).leftMs;
  }

  get dueAt() {
    return this.deadline.dueAt;
  }
}

describe('1: the deadline is on the wall clock', () => {
  test.each([3_000, 15_000])('it runs during a sleep of %i ms', (ms) => {
    expect(new Script().until(1_000).jump(ms).until(60_000)).toMatchObject({
      dueAt: 30_000,
      votedAt: 30_010,
    });
  });

  test('a jump backwards delays no vote, and the countdown stays true, also after a reload', () => {
    const script = new Script().until(10_000).jump(-5_000).until(6_000);
    expect(script.dueAt).toBe(25_000);
    expect(script.load().until(60_000).votedAt).toBe(25_010);
  });

  test('a clock that is set back between two processes gives at most the whole time', () => {
    expect(new Script().until(10_000).jump(-100_000).load().dueAt).toBe(-60_000);
  });

  test('a jump beyond the deadline leaves the grace', () => {
    expect(new Script().until(1_000).jump(99_000).until(120_000).votedAt).toBe(108_010);
  });

  test('a quick round causes no write and no query', () => {
    const { stored, sent } = new Script().until(240);
    expect([stored, sent]).toEqual([undefined, []]);
  });
});

describe('2: a member hears a quorum before it votes', () => {
  test.each(SIZES)('that is n-f of $n members, after the deadline', ({ n, f }) => {
    const script = new Script({ n, f }).until(30_000);
    expect(script.until(31_000, script.peers.slice(f + 1)).votedAt).toBeUndefined();
    expect(script.until(32_000, script.peers.slice(f)).votedAt).toBe(31_010);
  });

  test('they need not be heard at one time, and a long wait counts as a return', () => {
    const script = new Script().until(29_000).until(31_000, [1]).until(40_000, []).until(60_000, [2]);
    expect(script.votedAt).toBe(48_010);
  });
});

describe('3: a return gives a grace', () => {
  test('it is shown only once it is fixed', () => {
    const script = new Script().until(20_000).until(28_000, []).until(29_000);
    expect(script.dueAt).toBe(30_000);
    expect(script.until(60_000)).toMatchObject({ dueAt: 36_010, votedAt: 36_010 });
  });

  test('a reload is a return', () => {
    expect(new Script().until(28_000).load().until(60_000).votedAt).toBe(36_000);
  });

  test('it is no longer than the time-out', () => {
    expect(new Script({ timeoutMs: 1_000 }).until(9_000, []).until(20_000).votedAt).toBe(10_010);
  });

  test('neither a later return nor a reload renews it', () => {
    const script = new Script().until(40_000, []).until(41_000).until(46_000, []).until(47_000);
    expect(script.query()).toBe(1_010);
    expect(script.load().until(60_000).votedAt).toBe(48_010);
  });

  test('a member that has voted gets none, even if its notes are lost', () => {
    const script = new Script().until(32_000);
    script.stored = undefined;
    expect(script.load().until(33_000).dueAt).toBe(32_000);
  });

  test.each(SIZES)('while all correct members of $n are heard, no liar can cause a return', ({ n, f }) => {
    const script = new Script({ n, f });
    expect(script.until(28_000, script.peers.slice(f)).until(60_000).votedAt).toBe(30_010);
  });
});

describe("4: a member shows its peers' time", () => {
  test.each(SIZES)('it takes n-2f of $n replies to move dueAt, and none moves the vote', ({ n, f }) => {
    const script = new Script({ n, f }).until(500);
    for (let peer = 1; peer < n - 2 * f; peer += 1) script.reply(peer, 0);
    expect(script.dueAt).toBe(30_000);
    expect(script.reply(n - 1, 5_500).until(60_000)).toMatchObject({ dueAt: 6_000, votedAt: 30_010 });
  });

  test.each([29_300, 2 ** 32 - 1])('replies of %i ms are not early enough to show', (leftMs) => {
    expect(new Script().until(500).reply(1, leftMs).reply(2, leftMs).dueAt).toBe(30_000);
  });

  test('a peer has one reply, and a new link repeats only an unanswered query', () => {
    const script = new Script().until(500).reply(1, 5_500).reply(2, 5_500);
    for (const peer of script.peers) script.deadline.linked(peer);
    expect(script.sent.map(({ peer }) => peer)).toEqual([1, 2, 3, 3]);
    expect(script.reply(1, 20_000).dueAt).toBe(6_000);
  });

  test('it asks again after a return, and keeps the old time until the replies come', () => {
    const script = new Script().until(500).reply(1, 9_500).reply(2, 9_500).until(8_000, []).until(8_500);
    expect(script.dueAt).toBe(10_000);
    expect(script.reply(1, 7_500).reply(2, 7_500).dueAt).toBe(16_000);
  });

  test('a slow reply shows no time that has passed on its way, and the member asks that peer again', () => {
    const script = new Script().until(5_250).reply(1, 20_000).reply(2, 20_000);
    expect([script.dueAt, script.sent.map(({ peer }) => peer)]).toEqual([20_500, [1, 2, 3, 1, 2]]);
    expect(script.until(5_500).reply(1, 19_000).reply(2, 19_000).dueAt).toBe(24_500);
  });

  test('its first query gives way to its own answer', () => {
    const script = Object.assign(new Script(), { isAnswering: true });
    expect(script.until(1_000).sent).toEqual([]);
    script.isAnswering = false;
    expect(script.until(3_000).sent).toHaveLength(3);
  });

  test('its own reply includes the grace that is to come', () => {
    const script = new Script().until(20_000);
    const times = [script.query(), script.until(28_000, []).query(), script.until(29_000).query()];
    expect(times).toEqual([10_000, 8_000, 7_010]);
  });
});

describe('5: a member waits for answers that are under way', () => {
  const awaiting = (fields = { awaited: [3] }) => Object.assign(new Script(), fields);

  test('it neither replies nor votes until its own is ordered', () => {
    const script = awaiting({ isAnswering: true }).until(40_000);
    expect([script.query(), script.votedAt]).toEqual([undefined, undefined]);
    script.isAnswering = false;
    script.deadline.advance();
    expect([script.sent.at(-1), script.votedAt]).toEqual([{ peer: 1, serial: 99, leftMs: 0 }, 40_000]);
  });

  test("the player's reply ends the wait, but not one to an earlier query", () => {
    const script = awaiting().until(30_500);
    script.reply(3, 0, script.sent[0].serial).until(31_000);
    expect(script.reply(3, 0).until(60_000).votedAt).toBe(31_010);
  });

  test.each([{ awaited: [3] }, { isOrdered: false }, { awaited: [3], isOrdered: false }])(
    'with %o it waits for two seconds',
    (fields) => {
      expect(awaiting(fields).until(60_000).votedAt).toBe(32_010);
    },
  );

  test.each([
    { from: 27_000, to: 37_000, votedAt: 37_500 },
    { from: 30_900, to: 35_000, votedAt: 35_500 },
    { from: 30_000, to: 99_000, votedAt: 60_500 },
    { from: 30_500, to: 31_400, votedAt: 32_000 },
    { from: 31_100, to: 99_000, votedAt: 32_000 },
    { from: 0, to: 29_000, votedAt: 32_000 },
  ])(
    'an instance that is held up from $from to $to puts off the vote until $votedAt',
    ({ from, to, votedAt }) => {
      const script = awaiting();
      script.heldUp = () => (script.wallMs >= from && script.wallMs < to ? [7] : []);
      expect(script.until(99_000).votedAt).toBeCloseTo(votedAt, -2);
    },
  );

  test('later instances do not, nor does one of a player that has replied', () => {
    const [passing, replied] = [awaiting(), awaiting()];
    passing.heldUp = () => [Math.floor(passing.wallMs / 1_500)];
    replied.heldUp = () => [7];
    expect(passing.until(60_000).votedAt).toBe(32_010);
    expect(replied.until(30_500).reply(3, 0).until(60_000).votedAt).toBe(30_510);
  });

  test('an answer that is sure to be ordered puts off the vote until it is, but the next one of that player does not', () => {
    const [script, first, next] = [awaiting(), {}, {}];
    script.processedAnswer = () =>
      script.wallMs < 31_500 ? undefined : script.wallMs < 45_000 ? first : next;
    expect(script.until(99_000).votedAt).toBeCloseTo(45_000, -2);
  });

  test('a queue of another member puts off the vote, until it ends or the player replies', () => {
    const [silent, replied] = [awaiting(), awaiting()];
    for (const script of [silent, replied]) script.delayersOf = () => (script.wallMs < 45_000 ? [2] : []);
    expect(silent.until(40_000).deadline.excusedPeers).toEqual([2]);
    expect(silent.until(99_000).votedAt).toBeCloseTo(45_000, -2);
    expect(replied.until(35_000).reply(3, 0).until(99_000).votedAt).toBe(35_010);
  });

  test('a reply during the grace does not count at its end', () => {
    const script = awaiting().until(40_000, []).until(41_000);
    expect(script.reply(3, 7_000).until(60_000).votedAt).toBe(50_010);
  });

  test('reloads do not renew the wait for a reply', () => {
    const script = awaiting();
    for (let ms = 30_500; ms < 40_000; ms += 1_000) script.until(ms).load();
    expect(script.votedAt).toBe(32_010);
  });
});

test.each([1, 2, 4])('6: if none of %i members may be absent, there is no query and no grace', (n) => {
  const script = new Script({ n, f: 0 }).until(10_000, []).jump(10_000).until(28_000, []).load();
  script.awaited = script.peers;
  for (const peer of script.peers) script.reply(peer, 0, 0);
  expect(script.until(60_000, [])).toMatchObject({ dueAt: 30_000, votedAt: 30_000, sent: [] });
});

test('no vote comes before `mayVote`, however long that takes', () => {
  const script = Object.assign(new Script({ timeoutMs: 1_000 }), { mayVote: false });
  expect(script.until(60_000).votedAt).toBeUndefined();
  script.mayVote = true;
  expect(script.until(61_000).votedAt).toBeLessThan(60_100);
});

describe('no vote comes while a flood excuses an asked peer', () => {
  const flooded = () =>
    Object.assign(new Script(), {
      awaited: [3],
      excusedMs: (peer, overtimeMs) => (peer === 3 || peer === 1 ? 20_000 - overtimeMs : 0),
    });

  test('the member names that peer, and votes once the excuse has ended', () => {
    const script = flooded().until(49_000);
    expect([script.votedAt, script.deadline.excusedPeers]).toEqual([undefined, [3]]);
    script.reply(3, 0).until(50_300).reply(3, 0).until(60_000);
    expect(script.votedAt).toBe(50_310);
  });

  test('an answer that the peer gives at the end of its excuse is awaited', () => {
    expect(flooded().until(31_000).reply(3, 19_000).until(60_000).votedAt).toBeGreaterThan(52_000);
  });

  test('that holds for a flood that begins while the member waits for answers', () => {
    const script = Object.assign(new Script(), { awaited: [3] }).until(31_000);
    script.excusedMs = flooded().excusedMs;
    expect(script.until(60_000).votedAt).toBeGreaterThan(50_000);
  });

  test('a peer keeps the time that a reply has promised it', () => {
    const script = Object.assign(flooded(), { awaited: [1] }).until(1_000);
    expect(script.query()).toBe(49_000);
    script.excusedMs = (_peer, _overtimeMs, promisedMs) => promisedMs;
    expect(script.until(60_000).votedAt).toBeGreaterThan(50_000);
  });

  test.each([0, -5_000])('it keeps that time across a reload, after the clock was set by %i ms', (ms) => {
    const script = Object.assign(flooded(), { awaited: [1] }).until(10_000);
    expect(script.jump(ms).query()).toBe(40_000);
    script.excusedMs = (_peer, _overtimeMs, promisedMs) => promisedMs;
    expect(script.load().until(60_000).votedAt - ms).toBeGreaterThan(50_000);
    expect(script.votedAt - ms).toBeLessThan(52_500);
  });

  test('a reload does not renew its limit', () => {
    expect(flooded().until(45_000).load().until(90_000).votedAt).toBeLessThan(50_300);
  });

  test('a peer that has answered is not awaited', () => {
    expect(Object.assign(flooded(), { awaited: [] }).until(60_000).votedAt).toBe(30_010);
  });

  test('an excused peer is told the time that it has left', () => {
    expect(flooded().until(40_000).query()).toBe(10_000);
  });
});

test('a second reply to an old query is not taken for the reply to its repetition', () => {
  const script = new Script().until(5_250);
  const { serial } = script.sent[0];
  for (const peer of [1, 2]) script.reply(peer, 20_000, serial).reply(peer, 20_000, serial);
  expect(script.dueAt).toBe(20_500);
});
