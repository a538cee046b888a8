// src/group/links/uplink.ts and congestion.ts
import { expect, test } from 'vitest';
import { Congestion } from '../../../src/group/links/congestion.ts';
import { SendWindow } from '../../../src/group/links/send-window.ts';
import { Uplink } from '../../../src/group/links/uplink.ts';

const SIZES = [1, 2, 3].flatMap((f) => [1, 2, 3].map((extra) => [3 * f + extra, f]));

function uplinkOf(n, f, paths) {
  const uplink = new Uplink({ n, f });
  uplink.update(
    paths.map((path) => ({ delays: () => path })),
    0,
  );
  return uplink;
}

/** The least number of bytes in flight that fills a link's window. */
function windowOf(congestion) {
  let bytes = 0;
  while (!congestion.isFull(bytes)) bytes += 1;
  return bytes;
}

test('the delays of the uplink are the (f+1)th lowest, so f peers can neither raise nor lower them', () => {
  for (const [n, f] of SIZES) {
    const correct = Array.from({ length: n - 1 - f }, (_, at) => ({
      roundTripMs: 200 - at,
      queueMs: 100 - at,
    }));
    const withLiars = (ms) =>
      uplinkOf(n, f, [...Array(f).fill({ roundTripMs: ms, queueMs: ms }), ...correct]);
    expect(withLiars(0)).toMatchObject(correct.at(-1));
    expect(withLiars(9_000)).toMatchObject(correct.at(-1 - f));
  }
});

test('nothing is known of the uplink while at most f peers have measured it', () => {
  for (const [n, f] of SIZES) {
    const paths = Array(f).fill({ roundTripMs: 9_000, queueMs: 9_000 });
    expect(uplinkOf(n, f, [...paths, undefined])).toMatchObject({
      isKnown: false,
      roundTripMs: 0,
      queueMs: 0,
    });
    expect(uplinkOf(n, f, [...paths, paths[0]]).isKnown).toBe(true);
  }
});

test("an early acknowledgement frees no room before the uplink's round trip has passed", () => {
  const link = new Congestion(uplinkOf(4, 1, Array(3).fill({ roundTripMs: 300, queueMs: 0 })));
  link.onRoundTrip(1, false, 1);
  link.onReceived(windowOf(link), 0, 1);
  expect([link.roomMs(0, 1), link.roomMs(0, 299), link.roomMs(0, 300)]).toEqual([300, 300, 300]);
});

test("a link counts the uplink's queue, although its own peer reports none", () => {
  const growthWith = (queueMs) => {
    const link = new Congestion(uplinkOf(4, 1, Array(3).fill({ roundTripMs: 1_000, queueMs })));
    const before = windowOf(link);
    link.roomMs(before, 0);
    link.onRoundTrip(1, false, 1_000);
    link.onReceived(before, 0, 1_000);
    return Math.sign(windowOf(link) - before);
  };
  expect([0, 900].map(growthWith)).toEqual([1, -1]);
});

test.each([
  ['without a queue', 0, 5_000, 500, 500],
  ['behind a queue that this member cannot have caused', 200, 0, 500, 500],
  ['behind its own queue, if it is very short', 200, 5_000, 20, 20],
  ['only as one byte behind its own queue', 200, 5_000, 500, 1],
])('a timeout repeats a segment %s', (_, queueMs, othersBytes, bytes, repeatedBytes) => {
  const uplink = uplinkOf(4, 1, Array(3).fill({ roundTripMs: 250, queueMs }));
  const [window, sent] = [new SendWindow(16_384, uplink), []];
  const flush = (nowMs) => window.flush(nowMs, true, (segment) => sent.push(segment.bytes));
  window.push(new Uint8Array(10));
  flush(0);
  window.acknowledge({ unread: 1, newest: 1, held: [] }, 50);
  uplink.onSent(othersBytes, 50);
  window.push(new Uint8Array(bytes));
  flush(flush(50));
  expect(sent).toEqual([10, bytes, repeatedBytes]);
});

test("losses shrink only their link's window, once for the packets that were in flight together", () => {
  const uplink = new Uplink({ n: 5, f: 1 });
  const [lossy, other] = [new Congestion(uplink), new Congestion(uplink)];
  for (const sentMs of [1, 2, 3]) lossy.onLost(1_000, sentMs, 100);
  expect([lossy, other, new Congestion(uplink)].map(windowOf)).toEqual([
    Math.ceil(0.7 * 16_384),
    16_384,
    16_384,
  ]);
  for (let sentMs = 200; sentMs < 300; sentMs += 1) lossy.onLost(1_000, sentMs, sentMs);
  expect(windowOf(lossy)).toBe(uplink.queuedShareBytes);
});
