// The rules for floods in docs/design/ask.md. ../../campaigns/group-floods.long.test.ts has them in whole members.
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

  /** The peers in `unlinked` get no link at the start. */
  constructor({ n = 4, unlinked = [], ...limits } = {}) {
    this.unlinked = unlinked;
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
      undeliveredOf: (sender) => this.undelivered[sender] ?? { instances: 0, longBytes: 0 },
      basesOf: (member) => this.bases.map((base) => (this.lagging.includes(member) ? 1 : base)),
    });
    for (const peer of this.committee.ids) if (!this.unlinked.includes(peer)) this.arrears.linked(peer);
    return this;
  }

  /** Delivers messages of 3,000 bytes. */
  send(sender, bytes, rounds = 1, batches = Math.ceil(bytes / 3_000)) {
    this.added[sender].batches += batches;
    this.added[sender].payloadBytes += bytes;
    for (const each of this.added) each.marks += rounds;
    this.bases[sender] += batches;
    return this;
  }

  /** Delivers one message of over 4 KiB. */
  sendLong(sender, bytes) {
    this.added[sender].longBytes += bytes;
    return this.send(sender, bytes, 1, 1);
  }

  /** The last messages were a valid step of hidden cards. */
  checked() {
    this.arrears.endHeavyPlay();
    return this;
  }

  /** A question is over. */
  closed() {
    this.arrears.closed();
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
    this.added = this.committee.ids.map(() => ({ batches: 0, payloadBytes: 0, longBytes: 0, marks: 0 }));
    return added;
  }
}

describe.each([4, 5, 7, 10, 12])('among %i members', (n) => {
  test('a burst of 360 kB buys about what it takes at 128 kbit/s beside junk', () => {
    const seconds = new Script({ n }).send(2, 360_000, 3).overtime();
    expect(seconds).toBe({ 4: 58, 5: 52, 7: 67, 10: 93, 12: 91 }[n]);
  });

  test.each([1, 12])('360 kB in %i long messages buy what they take in one lane', (count) => {
    const script = new Script({ n });
    for (let sent = 0; sent < count; sent += 1) script.sendLong(2, 360_000 / count).pass(250);
    const laneSeconds = 360_000 / (12_800 / n);
    expect(script.overtime() / laneSeconds).toBeCloseTo(1, 0.5);
  });

  test('shuffles in long messages buy nothing', () => {
    const script = new Script({ n });
    const shufflers = n - script.committee.f;
    for (let turn = 0; turn < 20 * shufflers; turn += 1)
      script
        .sendLong(turn % shufflers, 23_000)
        .checked()
        .pass(250);
    expect(script.overtime()).toBe(0);
  });

  test('quick questions buy nothing although one member needs fewer instances', () => {
    const script = new Script({ n });
    for (let turn = 0; turn < 400; turn += 1) {
      for (let sender = script.committee.f; sender < n; sender += 1)
        script.send(sender, sender === n - 1 ? 1_300 : 1_500, 0);
      script.pass(250).closed();
    }
    expect(script.overtime()).toBe(0);
  });

  test('questions that end before their messages are counted buy nothing', () => {
    const script = new Script({ n });
    for (let turn = 0; turn < 3; turn += 1) {
      for (const sender of script.committee.ids) script.send(sender, 1_500, 0);
      script.closed();
    }
    expect(script.pass(5_000).arrears.leftMs(1, 5_000, 0)).toBeLessThanOrEqual(0);
  });

  test('quick moves of two players buy nothing', () => {
    const script = new Script({ n });
    for (let turn = 0; turn < 100; turn += 1) {
      for (const sender of script.committee.ids) script.send(sender, 100, Number(sender === 0));
      script
        .pass(250)
        .send(2 + (turn % 2), 100)
        .pass(250);
    }
    expect([script.overtime(), script.notes.writes]).toEqual([0, 0]);
  });

  test('a trickle of tiny messages buys time for as long as its rounds fill the line', () => {
    const script = new Script({ n });
    const trickle = (second) => second < 60 && script.send(2, 1).pass(500).send(2, 1);
    for (let second = 0; second < 30; second += 1) {
      trickle(second);
      script.pass(500);
    }
    expect(script.overtime(1, trickle)).toBeGreaterThan(45);
    expect(script.arrears.sendersFor(1)).toEqual([2]);
  });

  test('rounds that follow a message count for its sender, and later ones for nobody', () => {
    const roundsAfter = (ms) => new Script({ n }).send(2, 1, 0).pass(ms).send(3, 0, 20).overtime();
    expect([roundsAfter(1_000) > 10, roundsAfter(3_000)]).toEqual([true, 0]);
  });

  test('rivals cannot match what correct members sent long ago', () => {
    const script = new Script({ n });
    const { ids, f } = script.committee;
    for (const sender of ids.slice(0, n - 2 * f)) script.send(sender, 32_000);
    script.lagging = [];
    script.pass(100_000).lagging = [1];
    for (const sender of ids.slice(-f)) script.send(sender, 32_000);
    expect(script.overtime()).toBeGreaterThan(5);
  });

  test('shuffles of 108 cards in turn buy nothing, however many follow each other', () => {
    const script = new Script({ n });
    const shufflers = n - script.committee.f;
    for (let turn = 0; turn < 20 * shufflers; turn += 1)
      script
        .send(turn % shufflers, 23_000)
        .checked()
        .pass(250);
    expect(script.overtime()).toBe(0);
  });

  test.each([250, 1_500, 5_000])('nor does one shuffle in which each takes %i ms', (ms) => {
    const script = new Script({ n });
    for (let sender = script.committee.f; sender < n; sender += 1)
      script.pass(ms).send(sender, 23_000).checked();
    expect(script.overtime()).toBe(0);
  });

  test('quick steps of hidden cards buy nothing, even if f members take no part', () => {
    const script = new Script({ n });
    for (let turn = 0; turn < 100; turn += 1) {
      for (let sender = script.committee.f; sender < n; sender += 1) script.send(sender, 6_000);
      script.checked().pass(250);
    }
    expect(script.overtime()).toBe(0);
  });

  describe('heavy play', () => {
    function played(script = new Script({ n })) {
      for (const sender of script.committee.ids) if (sender !== 1) script.send(sender, 30_000, 0);
      return script;
    }

    test('leaves a peer half of its time, although all senders match each other, and nobody is named', () => {
      const script = played();
      const lineSeconds = ((n - 1) * 30_000) / (12_800 * ((n - script.committee.f - 1) / n));
      expect(15 + script.overtime()).toBeGreaterThan(lineSeconds + 7.5);
      expect([script.arrears.sendersFor(1), script.notes.writes]).toEqual([[], 0]);
    });

    test('buys nothing for a peer that keeps up, in a long question, or once the line has carried it', () => {
      expect(played().overtime(2)).toBe(0);
      expect(played().pass(240_000).arrears.leftMs(1, 240_000, 0)).toBeLessThanOrEqual(0);
      expect(played().pass(120_000).overtime()).toBe(0);
    });

    test('does not name the sender of an earlier flood', () => {
      const script = played(new Script({ n }).send(2, 360_000).pass(300_000));
      expect([script.overtime() > 0, script.arrears.sendersFor(1)]).toEqual([true, []]);
    });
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

describe.each([7, 10])('among %i members, a few payloads', (n) => {
  test('buy the time that they take in a burst', () => {
    const script = new Script({ n }).send(2, 6_000).send(3, 6_000);
    expect([script.overtime(), script.arrears.sendersFor(1)]).toEqual([n === 7 ? 3 : 5, [2, 3]]);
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

  test('buy nothing if they are short and seldom, or for their sender', () => {
    const script = new Script({ n });
    for (let turn = 0; turn < 200; turn += 1) script.send(2 + (turn % 2), 300).pass(4_000);
    expect([script.overtime(), script.notes.writes, script.send(1, 30_000).overtime()]).toEqual([0, 0, 0]);
  });
});

describe('instances that stay undelivered', () => {
  const STUCK = { instances: 100, longBytes: 300_000 };
  const stuck = (undelivered) => Object.assign(new Script(), { undelivered }).send(3, 1);

  test('buy time once, however often the peer begins to lag, and their sender is named', () => {
    const script = stuck({ 2: STUCK });
    expect([script.overtime(), script.arrears.sendersFor(1)]).toEqual([51, [2]]);
    script.lagging = [];
    script.pass(600_000).lagging = [1];
    expect(script.send(3, 1).overtime()).toBe(0);
  });

  test('buy time again for a peer with a new link, once in a spell of lagging', () => {
    const script = stuck({ 2: STUCK }).pass(600_000);
    expect(script.overtime(1, () => script.arrears.linked(1))).toBe(67);
    expect(script.pass(600_000).overtime(1, () => script.arrears.linked(3))).toBe(0);
    expect(script.overtime(1, () => script.arrears.linked(1))).toBe(67);
  });

  test.each([
    ['for their sender', { 1: STUCK }],
    ["if they are this member's own", { 0: STUCK }],
    ['if they are few', { 2: { instances: 4, longBytes: 30_000 } }],
  ])('buy nothing %s', (_, undelivered) => {
    expect(stuck(undelivered).overtime()).toBe(0);
  });
});

test('a flood of rounds keeps its name and its time across a reload, although play has matched its messages', () => {
  const script = new Script().send(2, 1, 40).pass(250);
  for (const sender of [0, 1, 3]) script.send(sender, 3_000, 0);
  expect(script.pass(3_000).arrears.sendersFor(1)).toEqual([2]);
  expect(script.load().overtime()).toBeGreaterThan(10);
});

test("a queue delays a lagging member's votes on the answers of all others, for a bounded time", () => {
  const script = new Script({ n: 7, quotaBytes: Number.POSITIVE_INFINITY }).send(2, 100_000).pass(2_000);
  const delayersOf = (peer, overtimeMs = 0) => script.arrears.delayersOf(peer, TIMEOUT_MS, overtimeMs);
  expect([delayersOf(3), delayersOf(1), delayersOf(2), delayersOf(3, 2 * TIMEOUT_MS)]).toEqual([
    [1],
    [],
    [1],
    [],
  ]);
  script.pass(60_000);
  expect(delayersOf(3)).toEqual([]);
});

test('a trickle that is no flood delays votes only once after a deadline', () => {
  const script = new Script({ n: 7 });
  const delayed = [];
  for (let seconds = -6; seconds < 60; seconds += 1) {
    if (seconds % 6 === 0) script.send(2, 1);
    script.pass(1_000);
    if (seconds >= 0 && script.arrears.delayersOf(2, TIMEOUT_MS, 1_000 * seconds).length > 0)
      delayed.push(seconds);
  }
  expect(script.arrears.sendersFor(1)).toEqual([]);
  expect(delayed).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
});

test('heavy play that is no flood delays votes for at most one more time limit', () => {
  const script = new Script();
  let lastSeconds = 0;
  for (let seconds = -5; seconds < 90; seconds += 1) {
    if (seconds % 5 === 0) script.send(2, 12_000);
    script.pass(1_000);
    if (script.arrears.delayersOf(2, TIMEOUT_MS, 1_000 * seconds).length > 0) lastSeconds = seconds;
  }
  expect(script.arrears.sendersFor(1)).toEqual([]);
  expect(lastSeconds).toBe(8 + 4 + 15 - 1);
});

test('a member that has caught up on a flood delays votes for as long again as it has lagged', () => {
  const script = new Script({ n: 7 }).send(2, 360_000).pass(20_000);
  script.lagging = [];
  expect(script.pass(19_000).arrears.delayersOf(2, TIMEOUT_MS, 0)).toEqual([1]);
  expect(script.pass(4_000).arrears.delayersOf(2, TIMEOUT_MS, 0)).toEqual([]);
});

test('a longer flood buys time at half the rate', () => {
  expect(new Script().send(2, 1_000_000).overtime()).toBe(264);
});

test('rivals that each stay below the rate of the line buy time together', () => {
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

test('a peer that is heard keeps promised time, although a later flood makes its first spell forgotten', () => {
  const script = new Script().send(2, 360_000).pass(20_000);
  const leftMs = (seconds, promisedMs) =>
    script.arrears.leftMs(1, 60_000, 1_000 * (seconds - 60), promisedMs);
  expect(leftMs(20)).toBeCloseTo(60_000, -4);
  script.lagging = [];
  script.pass(30_000).lagging = [1];
  script.send(2, 100_000).pass(2_000);
  expect([leftMs(52) < 15_000, leftMs(52, 28_000)]).toEqual([true, 28_000]);
  script.silent = [1];
  script.pass(8_000);
  expect(leftMs(60, 20_000)).toBe(0);
});

test('a reload neither ends nor renews the wait, and keeps the names', () => {
  const script = new Script().send(2, 1_000_000);
  const seconds = script.overtime(1, (second) => second % 20 === 19 && script.load());
  expect(Math.abs(seconds - 264)).toBeLessThanOrEqual(2);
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

describe('a new link', () => {
  const relinking = (script) =>
    script.overtime(1, (seconds) => seconds % 5 === 4 && script.arrears.linked(1));

  test('buys up to 20 s in a flood, once, also after a reload of this member', () => {
    const flooded = () => new Script().send(2, 180_000).pass(3_000);
    // The waste of a longer queue is less.
    expect(relinking(flooded()) - flooded().overtime()).toBe(17);
    expect(relinking(flooded().load()) - flooded().load().overtime()).toBe(20);
  });

  test('at most doubles a small flood', () => {
    const flooded = () => new Script({ n: 7 }).send(2, 24_000).pass(500);
    const script = flooded();
    script.arrears.linked(1);
    expect(script.overtime() / flooded().overtime()).toBeCloseTo(2, 0);
  });

  test('buys nothing in ordinary play', () => {
    expect(relinking(new Script().send(2, 100))).toBe(0);
  });

  test.each([
    [7_000, 20],
    [20_000, 0],
  ])('that is the first in a new group, after %i ms, gives a lagging peer %i s', (ms, seconds) => {
    const script = new Script({ unlinked: [1] }).send(2, 100);
    expect(script.overtime(1, (now) => 1_000 * now === ms && script.arrears.linked(1))).toBe(seconds);
    expect(script.arrears.sendersFor(1)).toEqual([]);
  });

  test('that is late makes no flooder of a member that plays', () => {
    const script = new Script({ unlinked: [1] }).send(2, 100).pass(2_000);
    script.arrears.linked(1);
    expect(script.send(2, 9_000).pass(500).arrears.sendersFor(1)).toEqual([]);
  });

  test('that is the first since a reload of this member gives nothing', () => {
    const script = new Script({ unlinked: [1] }).send(2, 100).load();
    expect(script.overtime(1, (now) => now === 7 && script.arrears.linked(1))).toBe(0);
  });
});

test('a table takes a peer for flooded only while it is heard and behind, and with a finite quota', () => {
  const isFlooded = (script) =>
    [1, 3].map((peer) => script.send(2, 360_000).pass(9_000).arrears.isFlooded(peer));
  expect(isFlooded(new Script())).toEqual([true, false]);
  expect(isFlooded(Object.assign(new Script(), { silent: [1] }))).toEqual([false, false]);
  expect(isFlooded(new Script({ quotaBytes: Number.POSITIVE_INFINITY }))).toEqual([false, false]);
});
