// The send windows of one member on a simulated uplink, without keys and without an engine.
import { describe, expect, test } from 'vitest';
import { Prng } from '../../src/base/prng.ts';
import { SEALED_OVERHEAD_BYTES } from '../../src/group/links/packet.ts';
import { SendWindow } from '../../src/group/links/send-window.ts';
import { Uplink } from '../../src/group/links/uplink.ts';
import { variants } from '../kit/runs.ts';

const KIB = 1_024;
const NOTHING_HELD = new Uint8Array(16);

/** A queue that is served at a fixed rate. `pass` returns when a packet has left it, or undefined if it was dropped. */
function queueOf(kbits, queueBytes = Number.POSITIVE_INFINITY) {
  let freeMs = 0;
  return (bytes, nowMs) => {
    if (((freeMs - nowMs) * kbits) / 8 > queueBytes) return undefined;
    freeMs = Math.max(freeMs, nowMs) + (8 * bytes) / kbits;
    return freeMs;
  };
}

/**
 * One member with a link to each of `peers`. A peer is a function from a packet, as `{ bytes, sentMs, leftMs }`, to the time at
 * which its acknowledgement is back, or to undefined if the packet is lost.
 */
function memberWith(peers, line) {
  const uplink = new Uplink({ n: peers.length + 1, f: Math.floor(peers.length / 3) });
  const member = { nowMs: 0, queueMsMax: 0 };
  const links = peers.map((peer) => {
    const link = { window: new SendWindow(16 * KIB, uplink), sentBytes: 0, coming: [], doneMs: undefined };
    const held = new Set();
    let [counter, unread] = [0, 0];
    link.send = (segment) => {
      counter += 1;
      const [bytes, sentMs] = [segment.bytes + SEALED_OVERHEAD_BYTES, member.nowMs];
      link.sentBytes += bytes;
      const leftMs = line(bytes, sentMs);
      member.queueMsMax = Math.max(member.queueMsMax, (leftMs ?? 0) - sentMs);
      const backMs = leftMs === undefined ? undefined : peer({ bytes, sentMs, leftMs });
      if (backMs === undefined) return counter;
      held.add(segment.number);
      while (held.has(unread)) unread += 1;
      const bits = new Uint8Array(16);
      for (const number of held) {
        if (number < unread) held.delete(number);
        else bits[(number - unread) >> 3] |= 1 << ((number - unread) & 7);
      }
      link.coming.push({ backMs, unread, newest: counter, held: bits });
      return counter;
    };
    return link;
  });
  const windows = links.map(({ window }) => window);
  /** Runs until `isDone`, or for at most `withinMs`. Returns the time that has passed. */
  const run = (isDone, withinMs) => {
    const startMs = member.nowMs;
    while (!isDone() && member.nowMs < startMs + withinMs) {
      const { nowMs } = member;
      for (const { window, coming } of links)
        while (coming[0]?.backMs <= nowMs) window.acknowledge(coming.shift(), nowMs);
      uplink.update(windows, nowMs);
      const dueMs = links.map(({ window, send }) => window.flush(nowMs, false, send));
      const backMs = links.map(({ coming }) => coming[0]?.backMs ?? Number.POSITIVE_INFINITY);
      if (!isDone()) member.nowMs = Math.max(nowMs + 1, Math.min(startMs + withinMs, ...dueMs, ...backMs));
    }
    return member.nowMs - startMs;
  };
  /** Gives every link this many bytes. Returns the time until the peers from the number `first` on have them. */
  const send = (bytes, first = 0) => {
    for (const window of windows) window.push(new Uint8Array(bytes));
    return run(() => windows.slice(first).every(({ queuedBytes }) => queuedBytes === 0), 3_000_000);
  };
  send(100);
  return Object.assign(member, { links, send, pause: (ms) => run(() => false, ms) });
}

const after =
  (ms) =>
  ({ leftMs }) =>
    leftMs + ms;
const correct = (count, roundTripMs = 300) => Array.from({ length: count }, () => after(roundTripMs));
const needMs = (bytes, kbits) => (8 * bytes) / kbits;

test.each([
  [4, 128, 4_096],
  [5, 1_000, 64],
  [7, 500, 4_096],
  [16, 128, 4_096],
  [16, 128, 64],
  [16, 1_000, 16],
])(
  '%i members fill an uplink of %i kbit/s that holds %i KiB, and its queue stays short',
  (n, kbits, queueKib) => {
    const member = memberWith(correct(n - 1), queueOf(kbits, queueKib * KIB));
    expect(member.send(256 * KIB) / needMs((n - 1) * 256 * KIB, kbits)).toBeLessThan(1.2);
    expect(member.queueMsMax).toBeLessThan(8_000);
  },
);

describe.each(variants([4, 6, 7, 10], 2))('on the busy uplink of one of %i members', (n) => {
  const f = Math.floor((n - 1) / 3);
  /** Each of these behaves from the second packet on. The first measures the round trip. */
  const FAULTY = {
    'are absent': () => () => undefined,
    'have narrow downlinks': () => {
      const downlink = queueOf(32);
      return ({ bytes, leftMs }) => downlink(bytes, leftMs) + 300;
    },
    'claim losses': () => {
      const prng = new Prng(n);
      return ({ leftMs }) => (prng.chance(1, 3) ? undefined : leftMs + 300);
    },
    'claim long queues': () => after(6_000),
    'acknowledge what has not left yet':
      () =>
      ({ sentMs }) =>
        sentMs + 1,
    'hide the queue behind a constant round trip':
      () =>
      ({ sentMs }) =>
        sentMs + 300,
  };

  test.each(Object.keys(FAULTY))('f peers that %s get at most an equal share', (kind) => {
    const faulty = Array.from({ length: f }, () => {
      const peer = FAULTY[kind]();
      return (packet) => (packet.sentMs === 0 ? packet.leftMs + 300 : peer(packet));
    });
    const member = memberWith([...faulty, ...correct(n - 1 - f)], queueOf(1_000));
    // They would take much more than the others, as after requests for old messages.
    for (const { window } of member.links.slice(0, f)) window.push(new Uint8Array(2_048 * KIB));
    expect(member.send(512 * KIB, f) / needMs((n - 1) * 512 * KIB, 1_000)).toBeLessThan(1.2);
  });

  test.each([
    [128, 50],
    [1_000, 300],
  ])('f liars cannot fill its queue at %i kbit/s while the other links idle', (kbits, roundTripMs) => {
    const liar = ({ sentMs, leftMs }) => (sentMs === 0 ? leftMs + roundTripMs : sentMs + 1);
    const peers = [...new Array(f).fill(liar), ...correct(n - 1 - f, roundTripMs)];
    const member = memberWith(peers, queueOf(kbits));
    for (const { window } of member.links.slice(0, f)) window.push(new Uint8Array(16_384 * KIB));
    member.pause(60_000);
    expect(member.queueMsMax).toBeLessThan(6_000);
    expect(member.send(100, f)).toBeLessThan(2_000);
  });
});

test('a download that keeps the queue full does not starve a member', () => {
  let otherMs = 0;
  const line = queueOf(8_000);
  const member = memberWith(correct(3, 50), (bytes, nowMs) => line(bytes, nowMs) + otherMs);
  otherMs = 500;
  expect(member.send(256 * KIB)).toBeLessThan(30_000);
  // Moves on a quiet line show that the longer round trip is not of this member's making.
  for (const _ of [1, 2, 3]) {
    member.pause(3_000);
    member.send(100);
  }
  expect(member.send(256 * KIB)).toBeLessThan(7_000);
});

test.each(['before', 'during'])('a route that gets longer %s a transfer is not taken for a queue', (when) => {
  let roundTripMs = 20;
  const route = (packet) => packet.leftMs + roundTripMs;
  const member = memberWith([route, route, route], queueOf(1e5));
  if (when === 'during') {
    for (const { window } of member.links) window.push(new Uint8Array(1_024 * KIB));
    member.pause(100);
  }
  roundTripMs = 180;
  const usualMs = memberWith(correct(3, 180), queueOf(1e5)).send(8_192 * KIB);
  expect(member.send(8_192 * KIB)).toBeLessThan(3 * usualMs);
});

test.each([
  [3, 1_000],
  [15, 1_000],
  [15, 8_000],
])("%i senders do not take each other's queue on a downlink of %i kbit/s for a route", (count, kbits) => {
  const downlink = queueOf(kbits);
  let [isShared, waits] = [false, []];
  const narrow = ({ bytes, leftMs }) => {
    const waitMs = isShared ? downlink(bytes, leftMs) - leftMs : 0;
    waits.push(waitMs);
    return leftMs + waitMs + 50;
  };
  const senders = Array.from({ length: count }, () =>
    memberWith([narrow, ...correct(count - 1, 50)], (_, nowMs) => nowMs),
  );
  isShared = true;
  for (const { links } of senders) links[0].window.push(new Uint8Array((kbits * 60_000) / 8));
  for (let nowMs = 1_000; nowMs < 60_000; nowMs += 4) {
    if (nowMs === 30_000) waits = [];
    for (const sender of senders) sender.pause(nowMs - sender.nowMs);
  }
  // The target, and the bytes that the links keep queued on top of it.
  const aimedMs = 80 + needMs(16 * KIB, kbits);
  expect(waits.reduce((sum, ms) => sum + ms) / waits.length).toBeLessThan(1.25 * aimedMs);
});

test('a wide line is filled within a few round trips', () => {
  expect(memberWith(correct(3, 100), queueOf(1e6)).send(1_024 * KIB)).toBeLessThan(700);
});

test('after a pause the large windows of a wide line do not flood a narrow one', () => {
  let line = queueOf(1e6);
  const member = memberWith(correct(3), (bytes, nowMs) => line(bytes, nowMs));
  member.send(4_096 * KIB);
  member.pause(20_000);
  line = queueOf(128);
  member.send(256 * KIB);
  expect(member.queueMsMax).toBeLessThan(8_000);
});

test('packets shrink on a line that loses a whole packet with any of its datagrams', () => {
  const prng = new Prng(1);
  const lossy = ({ bytes, leftMs }) => {
    for (let left = bytes; left > 0; left -= 1_150) if (prng.chance(1, 10)) return undefined;
    return leftMs + 40;
  };
  const member = memberWith([lossy], queueOf(1e5));
  expect(member.send(1_024 * KIB)).toBeLessThan(8_000);
  expect(member.links[0].sentBytes / (1_024 * KIB)).toBeLessThan(1.6);
});

describe('one window', () => {
  const newWindow = () => new SendWindow(16 * KIB, new Uplink({ n: 4, f: 1 }));

  test.each([
    [9_000, 9_000],
    [600_000, undefined],
  ])('takes an acknowledgement after %i ms for a round trip of %s, and is not slow afterwards', (ms, rtt) => {
    const window = newWindow();
    let counter = 0;
    window.push(new Uint8Array(1));
    window.flush(0, false, () => ++counter);
    window.acknowledge({ unread: 1, newest: 1, held: NOTHING_HELD }, ms);
    window.push(new Uint8Array(1));
    expect(window.roundTripMs).toBe(rtt);
    expect(window.flush(ms, false, () => ++counter) - ms).toBeLessThanOrEqual(8_000);
  });

  test('measures the copy that has arrived, also if a later one was sent', () => {
    const window = newWindow();
    let counter = 0;
    window.push(new Uint8Array(1));
    for (const nowMs of [0, 1_000]) window.flush(nowMs, false, () => ++counter);
    window.acknowledge({ unread: 1, newest: 1, held: NOTHING_HELD }, 1_500);
    expect([counter, window.roundTripMs]).toEqual([2, 1_500]);
  });

  test('does not repeat a long segment before an acknowledgement shows that it is lost', () => {
    const window = newWindow();
    const lengths = [];
    const flush = (nowMs) => window.flush(nowMs, false, ({ bytes }) => lengths.push(bytes));
    window.push(new Uint8Array(10));
    flush(0);
    window.acknowledge({ unread: 1, newest: 1, held: NOTHING_HELD }, 100);
    window.push(new Uint8Array(3_000));
    for (const nowMs of [200, 1_000, 2_000]) flush(nowMs);
    window.acknowledge({ unread: 1, newest: 4, held: NOTHING_HELD }, 2_100);
    flush(2_100);
    expect(lengths).toEqual([10, 3_000, 1, 1, 3_000]);
  });

  test('queues a long frame again only once the receiver has read the first', () => {
    const window = newWindow();
    for (const byte of [1, 2, 1]) window.push(new Uint8Array(5_000).fill(byte));
    expect(window.queuedBytes).toBe(10_000);
    window.flush(0, false, () => 1);
    window.acknowledge({ unread: 9, newest: 1, held: NOTHING_HELD }, 10);
    window.push(new Uint8Array(5_000).fill(1));
    expect(window.queuedBytes).toBe(5_000);
  });
});
