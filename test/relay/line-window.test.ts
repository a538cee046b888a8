// The window of a reader that keeps the markers which are not urgent.
import { expect, test } from 'vitest';
import { LineWindow } from '../../src/relay/lanes/line-window.ts';

const isUrgent = (marker) => Buffer.from(marker).readUInt32BE(9) > 0;

/** `returnAll` lets time pass, and returns the markers that are under way, or the first `count`. */
function measured(roundTripMs) {
  let nowMs = 0;
  const markers = [];
  const window = new LineWindow(
    (message) => message[0] === 3 && markers.push(message),
    () => nowMs,
  );
  function returnAll(afterMs, count = markers.length) {
    nowMs += afterMs;
    for (const marker of markers.splice(0, count)) window.onMarker(marker);
  }
  returnAll(roundTripMs);
  return { window, markers, returnAll, write: (bytes) => window.write(new Uint8Array(bytes)) };
}

test('a window that the first burst makes full has an urgent marker under way', () => {
  const { window, markers, write } = measured(10);
  write(22_000);
  window.offer(20_000);
  expect([window.hasRoom, markers.map(isUrgent)]).toEqual([false, [false, true]]);
});

test('a window that shrinks behind a marker that waits gets an urgent one', () => {
  const { window, markers, write, returnAll } = measured(300);
  for (const bytes of [33_000, 7_000]) write(bytes);
  returnAll(300, 1);
  write(33_000);
  expect(markers.map(isUrgent)).toEqual([true, false]);
  returnAll(4_000, 1);
  expect([window.hasRoom, markers.map(isUrgent)]).toEqual([false, [false, true]]);
});

test('a marker that has waited is not taken for the start of a long queue', () => {
  const { window, write, returnAll } = measured(10);
  write(22_000);
  returnAll(1_000);
  returnAll(6_000);
  write(40_000);
  returnAll(100);
  expect(window.hasRoom).toBe(true);
});

test.each([
  [false, true],
  [true, false],
])('after 20 kB that come slowly, and from strangers: %s, the window has room: %s', (isStranger, hasRoom) => {
  const { window, write, returnAll } = measured(10);
  for (let count = 0; count < 20; count += 1) {
    window.offer(1_000, isStranger);
    write(1_000);
    returnAll(500, 0);
  }
  expect(window.hasRoom).toBe(hasRoom);
});
