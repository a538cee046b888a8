// The lanes and the window of one reader, on a modelled line.
import { expect, test } from 'vitest';
import { Pieces } from '../../src/group/transports/pieces.ts';
import { Outbox } from '../../src/relay/lanes/outbox.ts';
import { hex } from './lanes.ts';

const BYTES_MAX = 2 ** 20;
const sourceOf = (share, lane = 0) => ({ share, lane: `${share} ${lane}` });

/** A reader behind a line with a deep buffer, which sends nothing but markers, as late as it may. `got` has the second byte of each envelope, its length, and when it came. */
function lineOf(kbits, roundTripMs) {
  const line = { nowMs: 1_000, kbits, roundTripMs, freeMs: 0, got: [], losesMarkers: false };
  const [underWay, pieces] = [[], new Pieces()];
  function send(message) {
    line.freeMs = Math.max(line.freeMs, line.nowMs) + (8 * (message.length + 80)) / line.kbits;
    underWay.push({ atMs: line.freeMs + line.roundTripMs, message });
  }
  const outbox = new Outbox(send, () => line.nowMs);
  let kept = [];
  function returnMarker(marker) {
    if (Buffer.from(marker).readUInt32BE(9) === 0) kept = [marker];
    else for (const one of [...kept.splice(0), marker]) outbox.onProbe(one);
  }
  function pass(ms, eachMs = () => {}) {
    for (const endMs = line.nowMs + ms; line.nowMs < endMs; line.nowMs += 1) {
      eachMs();
      while (underWay[0]?.atMs <= line.nowMs) {
        const { message } = underWay.shift();
        const whole = message[0] === 4 ? pieces.add(message) : message;
        if (whole?.[0] === 1) line.got.push({ mark: whole[1], bytes: whole.length, atMs: line.nowMs });
        if (message[0] === 3 && !line.losesMarkers) returnMarker(message);
      }
    }
  }
  const add = (source, bytes, mark = 0) =>
    outbox.add(source, new Uint8Array(bytes).fill(1, 0, 1).fill(mark, 1, 2), BYTES_MAX);
  const flood = (ms, bytes = 16_000) =>
    pass(ms, () => {
      while (outbox.bytes < BYTES_MAX / 2) add(sourceOf(0), bytes);
    });
  const bytesOf = (mark, sinceMs = 0) =>
    line.got.reduce((sum, one) => sum + (one.mark === mark && one.atMs >= sinceMs ? one.bytes : 0), 0);
  return Object.assign(line, { outbox, underWay, pass, add, flood, bytesOf });
}

test('the first marker and a last piece are those of the specification', () => {
  const { underWay, add, pass } = lineOf(1_000, 50);
  const first = underWay[0].message;
  add(sourceOf(0), 16_385);
  pass(150);
  const last = underWay.findLast(({ message }) => message[0] === 4).message;
  expect([Buffer.from(first), Buffer.from(last)]).toEqual([
    hex('03 00000000000003e8 00000001'),
    hex('04 00 02 0000'),
  ]);
});

test.each([
  [128, 65_000, 900],
  [128, 20, 900],
  [1_000, 65_000, 250],
  [20_000, 65_000, 200],
])('on %i kbit/s, junk of %i bytes delays a packet by less than %i ms', (kbits, junkBytes, ms) => {
  const line = lineOf(kbits, 50);
  line.flood(8_000, junkBytes);
  for (let mark = 1; mark <= 20; mark += 1) {
    line.add(sourceOf(1), 200, mark);
    line.flood(ms, junkBytes);
    expect(line.bytesOf(mark)).toBe(200);
  }
});

test.each([
  [65_000, 0],
  [20, 0],
  [65_000, 20],
  [20, 20],
])(
  'a first burst of junk of %i bytes, after %i calm seconds, holds 128 kbit/s for less than 1.5 s',
  (bytes, seconds) => {
    const line = lineOf(128, 50);
    line.pass(1_000 * seconds, () => line.nowMs % 1_000 === 0 && line.add(sourceOf(1), 900));
    for (let count = 0; count < 400; count += 1) {
      line.flood(10, bytes);
      expect(line.freeMs - line.nowMs).toBeLessThan(1_500);
    }
  },
);

test('a marker that waits does not widen the window, so junk below the rate of the line prepares no burst', () => {
  const line = lineOf(1_000, 50);
  line.pass(60_000, () => line.nowMs % 20 === 0 && line.add(sourceOf(0), 2_000));
  line.flood(1);
  expect(line.freeMs - line.nowMs).toBeLessThan(700);
});

test('shares that wait get equal parts of the line, however many lanes each has, and so do the lanes of a share', () => {
  const line = lineOf(10_000, 20);
  for (let count = 0; count < 200; count += 1) line.add(sourceOf(1), 2_000, 1);
  for (let count = 0; count < 1_000; count += 1) line.add(sourceOf(2, count % 10), 300, 10 + (count % 10));
  line.got.length = 0;
  line.pass(100);
  const sinceMs = line.nowMs;
  line.pass(400);
  const lanes = Array.from({ length: 10 }, (_, at) => (line.bytesOf(10 + at, sinceMs) * 380) / 300);
  expect(Math.min(...lanes) / Math.max(...lanes)).toBeGreaterThan(0.9);
  expect((10 * lanes[0]) / line.bytesOf(1, sinceMs)).toBeCloseTo(1, 0.5);
});

test('a packet that waits keeps no view of the buffer in which it arrived', () => {
  const line = lineOf(1_000, 20);
  const arrived = new Uint8Array(60_000).fill(7).fill(1, 0, 1);
  line.add(sourceOf(0), 60_000);
  line.outbox.add(sourceOf(0), arrived.subarray(0, 100), BYTES_MAX);
  arrived.fill(0);
  line.pass(2_000);
  expect(line.bytesOf(7)).toBe(100);
});

test('the packets of a lane keep their order', () => {
  const line = lineOf(1_000, 20);
  for (let mark = 0; mark < 30; mark += 1) line.add(sourceOf(mark % 2), mark % 3 ? 10 : 30_000, mark);
  line.pass(5_000);
  const marks = line.got.map(({ mark }) => mark).filter((mark) => mark % 2 === 0);
  expect([marks, line.outbox.bytes]).toEqual([Array.from({ length: 15 }, (_, at) => 2 * at), 0]);
});

test.each([
  ['one lane', 1, 60_000],
  ['many short lanes', 200, 1_000],
  ['more lanes than pieces can name', 2_000, 10],
])('when too much waits, the largest share loses its packets, even in %s', (_, lanes, bytes) => {
  const line = lineOf(100_000, 20);
  for (let count = 0; count < 8; count += 1) line.add(sourceOf(1), 50_000, 1);
  const kept = Array.from({ length: 2_000 }, (_, at) => line.add(sourceOf(2, at % lanes), bytes));
  expect([kept.includes(false), line.outbox.bytes <= BYTES_MAX]).toEqual([true, true]);
  line.pass(2_000);
  expect([line.bytesOf(1), line.outbox.bytes]).toEqual([400_000, 0]);
});

test('when too much waits, the longest lane of the largest share loses its newest packet', () => {
  const line = lineOf(100_000, 20);
  for (let count = 0; count < 5; count += 1) line.add(sourceOf(0), 3_300);
  const marks = (first, count) => Array.from({ length: count }, (_, at) => first + at);
  // The longest lane of all is in the smaller share, and that share's packets come last.
  const lanes = [
    [sourceOf(1, 0), marks(10, 5)],
    [sourceOf(1, 1), marks(20, 9)],
    [sourceOf(2), marks(30, 10)],
  ];
  const kept = lanes.flatMap(([source, all]) => all.map((mark) => line.add(source, 47_000, mark)));
  line.pass(2_000);
  expect(kept.slice(-3)).toEqual([true, false, false]);
  const got = line.got.map(({ mark }) => mark).filter((mark) => mark > 0);
  expect(got.sort()).toEqual([...marks(10, 5), ...marks(20, 7), ...marks(30, 10)]);
});

test.each([62, 70, 80, 350])('a window that a route of %i ms more has shrunk grows again', (moreMs) => {
  const line = lineOf(8_000, 10);
  line.flood(3_000);
  line.roundTripMs += moreMs;
  line.flood(25_000);
  expect(line.bytesOf(0, line.nowMs - 5_000)).toBeGreaterThan(4_500_000);
});

test('a route of 80 ms more is measured within a few round trips', () => {
  const line = lineOf(8_000, 10);
  line.flood(3_000);
  line.roundTripMs += 80;
  line.flood(4_000);
  expect(line.bytesOf(0, line.nowMs - 1_000)).toBeGreaterThan(800_000);
});

test('while the window is full, an urgent marker is under way, even after the window has shrunk', () => {
  const line = lineOf(100_000, 10);
  line.flood(500, 100);
  line.kbits = 1_000;
  line.flood(20_000, 100);
  expect(line.got.at(-1).atMs).toBeGreaterThan(line.nowMs - 200);
});

test('after lost markers, a probe lets the packets flow again', () => {
  const line = lineOf(8_000, 10);
  line.losesMarkers = true;
  line.flood(1_000);
  line.losesMarkers = false;
  expect(line.outbox.onProbe(new Uint8Array(0))).toBe(false);
  line.flood(1_000);
  expect(line.bytesOf(0, 2_000)).toBeGreaterThan(500_000);
});

test('a marker for more than was sent opens no window', () => {
  const line = lineOf(8_000, 10);
  line.flood(1);
  const before = line.underWay.length;
  line.outbox.onProbe(hex('03 7fffffff000003e800000000'));
  expect(line.underWay).toHaveLength(before);
});
