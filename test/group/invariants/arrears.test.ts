// The rules for floods in docs/design/ask.md. ../../lab/virtual/group-floods.long.test.ts has them in whole members.
import { describe, expect, test } from 'vitest';
import { Committee } from '../../../src/base/committee/committee.ts';
import { Arrears } from '../../../src/group/ask/arrears.ts';
import { ForwardClock } from '../../../src/group/ask/forward-clock.ts';

const MIB = 2 ** 20;
const TIMEOUT_MS = 15_000;

/** Member 0, which hears its peers every 250 ms. Those in `lagging` report no progress. */
class Script {
  nowMs = 1_800_000_000_000;
  lagging = [1];
  silent = [];
  /** By sender. */
  undelivered = {};
  notes = { arrears: [], writes: 0, save: () => (this.notes.writes += 1) };

  constructor({ n = 4, ...limits } = {}) {
    this.committee = new Committee(n, Math.floor((n - 1) / 3));
    this.limits = { quotaBytes: 16 * MIB, ...limits };
    this.bases = this.committee.ids.map(() => 1);
    this.#takeAdded();
    this.load();
  }

  load() {
    this.arrears = new Arrears({
      ...this.limits,
      committee: this.committee,
      self: 0,
      time: new ForwardClock({ nowMs: () => this.nowMs, wallMs: () => this.nowMs }),
      notes: this.notes,
      takeAdded: () => this.#takeAdded(),
      undeliveredOf: (sender) => this.undelivered[sender] ?? { instances: 0, bytes: 0 },
      basesOf: (member) => this.bases.map((base) => (this.lagging.includes(member) ? 1 : base)),
    });
    return this;
  }

  /** Delivers messages of 3,000 bytes. */
  send(sender, bytes, rounds = 1) {
    const batches = Math.ceil(bytes / 3_000);
    this.added[sender].batches += batches;
    this.added[sender].payloadBytes += bytes;
    for (const each of this.added) each.marks += rounds;
    this.bases[sender] += batches;
    return this;
  }

  pass(ms) {
    for (let left = ms; left > 0; left -= 250) {
      this.nowMs += 250;
      for (const peer of this.committee.ids) if (!this.silent.includes(peer)) this.arrears.heard(peer);
    }
    return this;
  }

  /** The seconds for which a question that opens now waits for a peer beyond its deadline. `each` runs once a second. */
  overtime(peer = 1, each = (_seconds) => undefined) {
    for (let ms = 0; ; ms += 1_000) {
      if (ms >= TIMEOUT_MS && this.arrears.leftMs(peer, TIMEOUT_MS, ms - TIMEOUT_MS) <= 0)
        return (ms - TIMEOUT_MS) / 1_000;
      each(ms / 1_000);
      this.pass(1_000);
    }
  }

  #takeAdded() {
    const { added } = this;
    this.added = this.committee.ids.map(() => ({ batches: 0, payloadBytes: 0, marks: 0 }));
    return added;
  }
}

describe.each([4, 5, 7, 10, 12])('among %i members', (n) => {
  test('a burst of 360 kB buys more than it takes at 128 kbit/s, and at most 60 s', () => {
    const seconds = new Script({ n }).send(2, 360_000, 3).overtime();
    expect(seconds).toBeGreaterThan(45);
    expect(seconds).toBeLessThanOrEqual(60);
  });

  test('shuffles of 108 cards in turn buy nothing, however many follow each other', () => {
    const script = new Script({ n });
    const shufflers = n - script.committee.f;
    for (let turn = 0; turn < 20 * shufflers; turn += 1) script.send(turn % shufflers, 23_000).pass(250);
    expect(script.overtime()).toBe(0);
  });

  test.each([250, 1_500, 5_000])('nor does one shuffle in which each takes %i ms', (ms) => {
    const script = new Script({ n });
    for (let sender = script.committee.f; sender < n; sender += 1) script.pass(ms).send(sender, 23_000);
    expect(script.overtime()).toBe(0);
  });

  test('quick play buys nothing, even if f members take no part', () => {
    const script = new Script({ n });
    for (let turn = 0; turn < 100; turn += 1) {
      for (let sender = script.committee.f; sender < n; sender += 1) script.send(sender, 6_000);
      script.pass(250);
    }
    expect(script.overtime()).toBe(0);
  });

  test.each([0, 1])('rivals that match the busy member %i buy time all the same', (busy) => {
    const script = new Script({ n });
    const rivals = script.committee.ids.slice(-script.committee.f);
    for (let turn = 0; turn < 20; turn += 1) {
      for (const sender of [busy, ...rivals]) script.send(sender, 15_000);
      script.pass(250);
    }
    expect(script.overtime()).toBeGreaterThan(30);
    expect(script.arrears.sendersFor(1)).toEqual(expect.arrayContaining(rivals));
  });

  test('a byte never buys time for its sender, nor do the rounds that it causes', () => {
    const script = new Script({ n });
    expect(script.overtime(1, () => script.send(1, 300_000, 100))).toBe(0);
  });
});

test('a byte buys time once, and that runs out whether it is used or not', () => {
  const script = new Script().send(2, 360_000);
  expect([script.overtime() > 0, script.overtime()]).toEqual([true, 0]);
  expect(new Script().send(2, 360_000).pass(80_000).overtime()).toBe(0);
});

describe.each([7, 10])('among %i members, payloads within the allowances', (n) => {
  test('buy the time that they take in a burst', () => {
    const script = new Script({ n }).send(2, 24_000).send(3, 24_000);
    expect([script.overtime(), script.arrears.sendersFor(1)]).toEqual([13, [2, 3]]);
  });

  test('buy time for as long as they trickle', () => {
    const script = new Script({ n });
    const trickle = (second) => second % 4 === 0 && second < 120 && script.send(2, 3_000).send(3, 3_000);
    for (let second = 0; second < 120; second += 1) {
      trickle(second);
      script.pass(1_000);
    }
    expect(script.overtime(1, trickle)).toBeGreaterThan(100);
  });

  test('buy nothing in a game of short moves, or for their sender', () => {
    const script = new Script({ n });
    for (let turn = 0; turn < 200; turn += 1) script.send(2 + (turn % 2), 300).pass(2_000);
    expect([script.overtime(), script.notes.writes, script.send(1, 30_000).overtime()]).toEqual([0, 0, 0]);
  });
});

describe('instances that stay undelivered', () => {
  const STUCK = { instances: 100, bytes: 300_000 };
  const stuck = (undelivered) => Object.assign(new Script(), { undelivered });

  test('buy time from whenever the peer begins to lag, once in each spell, and their sender is named', () => {
    const script = stuck({ 2: STUCK }).pass(600_000).send(3, 1);
    expect([script.overtime(), script.arrears.sendersFor(1)]).toEqual([99, [2]]);
    expect(script.pass(600_000).overtime()).toBe(0);
    script.lagging = [];
    script.pass(1_000).lagging = [1];
    expect(script.send(3, 1).overtime()).toBe(99);
  });

  test.each([
    ['for their sender', { 1: STUCK }],
    ["if they are this member's own", { 0: STUCK }],
    ['within the allowance', { 2: { instances: 1, bytes: 30_000 } }],
  ])('buy nothing %s', (_, undelivered) => {
    expect(stuck(undelivered).send(3, 1).overtime()).toBe(0);
  });

  test('buy nothing if each sender has them for less than a second', () => {
    const script = new Script().send(3, 1);
    expect(script.overtime(1, (second) => (script.undelivered = { [2 + (second % 2)]: STUCK }))).toBe(0);
  });
});

test('among seven, 20 kB that stay undelivered buy time', () => {
  const script = Object.assign(new Script({ n: 7 }), { undelivered: { 2: { instances: 7, bytes: 20_000 } } });
  expect(script.send(3, 1).overtime()).toBeGreaterThan(4);
});

test('a longer flood buys time at half the rate', () => {
  expect(new Script().send(2, 1_000_000).overtime()).toBe(261);
});

test('rivals that each stay just above their allowance buy time together', () => {
  const script = new Script({ n: 10 });
  for (let second = 0; second < 60; second += 1)
    script.send(2, 3_000).send(3, 3_000).send(4, 3_000).pass(1_000);
  expect(script.overtime()).toBeGreaterThan(30);
  expect(script.arrears.sendersFor(1)).toEqual([2, 3, 4]);
});

test('a member that has sent little beside the flood is not named', () => {
  const script = new Script().send(2, 1_000_000).pass(1_000).send(3, 100_000).pass(1_000);
  expect(script.arrears.sendersFor(1)).toEqual([2]);
});

test('a peer that does not lag, or has fallen silent, is not awaited', () => {
  expect(new Script().send(2, 1_000_000).overtime(3)).toBe(0);
  const script = new Script().send(2, 1_000_000);
  expect(script.overtime(1, (seconds) => seconds === 30 && script.silent.push(1))).toBe(30 + 8 - 15);
});

test.each([
  [5, 5],
  [10, 10],
  [40, 40],
])('a peer that catches up after %i s gets the time that it has lost, up to the limit', (lost, overtime) => {
  const script = new Script().send(2, 1_000_000);
  const seconds = script.overtime(1, (second) => second === lost && script.lagging.pop());
  expect(seconds).toBe(overtime);
});

test('a reload neither ends nor renews the wait, and keeps the names', () => {
  const script = new Script().send(2, 1_000_000);
  const seconds = script.overtime(1, (second) => second % 20 === 19 && script.load());
  expect(Math.abs(seconds - 261)).toBeLessThanOrEqual(2);
  expect(script.arrears.sendersFor(1)).toEqual([2]);
});

test.each([
  ['a quota: what f quotas take on the line', { quotaBytes: MIB }, 328],
  ['a quota that renews slowly: the same', { quotaBytes: MIB, keepMs: 3_600_000 }, 328],
  [
    'a quota that renews faster than the line carries it: twice the limit',
    { quotaBytes: MIB, keepMs: 60_000 },
    30,
  ],
  ['no quota: twice the limit', { quotaBytes: undefined }, 30],
])('the wait is bounded, with %s', (_, limits, seconds) => {
  const script = new Script(limits);
  expect(script.overtime(1, () => script.send(2, 100_000))).toBe(seconds);
});
