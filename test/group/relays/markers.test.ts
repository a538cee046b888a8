// Two flooded connections of one device, of which one may yield, behind the relay's real outboxes on a modelled line.
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { HOLD_MS_MAX, Markers } from '../../../src/group/transports/markers.ts';
import { Outbox, STRANGERS } from '../../../src/relay/lanes/outbox.ts';

const ROUND_TRIP_MS = 50;

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }));
afterEach(() => void vi.useRealTimers());

/** `relayMs` is the relay's clock. */
function lineOf(kbits, relayMs = () => performance.now()) {
  let freeMs = 0;
  const connections = [];
  function connect(yields, share) {
    const self = { bytes: 0, bytesPerMs: 0, owed: 0, share };
    const markers = new Markers((marker) => self.outbox.onProbe(marker), yields);
    self.probe = () =>
      [markers.take(), Uint8Array.of()].forEach((one) => void (one && self.outbox.onProbe(one)));
    self.outbox = new Outbox((message) => {
      const nowMs = performance.now();
      freeMs = Math.max(freeMs, nowMs) + (8 * (message.length + 80)) / kbits;
      function arrive() {
        if (message[0] === 3) markers.receive(message);
        else self.bytes += message.length;
      }
      setTimeout(arrive, Math.ceil(freeMs + ROUND_TRIP_MS - nowMs));
    }, relayMs);
    connections.push(self);
    vi.advanceTimersByTime(100);
    return self;
  }
  /** Returns the share of the line that each connection has got. */
  function pass(ms) {
    const before = connections.map(({ bytes }) => bytes);
    for (let passedMs = 0; passedMs < ms; passedMs += 10) {
      for (const one of connections) {
        for (one.owed += 10 * one.bytesPerMs; one.owed >= 1_000; one.owed -= 1_000)
          one.outbox.add({ share: one.share, lane: 'lane' }, new Uint8Array(1_000).fill(1, 0, 1), 2 ** 18);
        if (passedMs % 5_000 === 4_990) one.probe();
      }
      vi.advanceTimersByTime(10);
    }
    return connections.map(({ bytes }, at) => (8 * (bytes - before[at])) / kbits / ms);
  }
  return { connect, pass };
}

function flooded(kbits, yields, { junkPerMs = kbits / 4, relayMs } = {}) {
  const line = lineOf(kbits, relayMs);
  const [group, door] = [line.connect(undefined, 0), line.connect(yields, STRANGERS)];
  [group.bytesPerMs, door.bytesPerMs] = [kbits / 4, junkPerMs];
  return { ...line, group, door };
}

test.each([1.5, 6, 15, 200])('junk of %d kB/s at a door leaves 128 kbit/s to the group', (junkPerMs) => {
  const [group, door] = flooded(128, () => HOLD_MS_MAX, { junkPerMs }).pass(90_000);
  expect(group).toBeGreaterThan(0.82);
  expect(door).toBeGreaterThan(0.02);
});

test('a door that no longer yields gets its half again', () => {
  let isPlaying = true;
  const { pass } = flooded(128, () => (isPlaying ? HOLD_MS_MAX : 0));
  pass(20_000);
  isPlaying = false;
  pass(500);
  expect(pass(4_000)[1]).toBeGreaterThan(0.35);
});

test.each([
  ['the same', () => performance.now()],
  ['about to wrap around', () => 2 ** 42 - 3_000 + performance.now()],
  ['slow', () => 2 ** 31 - 3_000 + performance.now() * 0.9999],
])('on a fast line a door keeps its rate, if the clock of the relay is %s', (_, relayMs) => {
  const { pass, group } = flooded(2_000, () => HOLD_MS_MAX, { relayMs });
  group.bytesPerMs = 0;
  expect(pass(10_000)[1]).toBeGreaterThan(0.8);
  vi.advanceTimersByTime(8 * 3_600_000);
  expect(pass(10_000)[1]).toBeGreaterThan(0.8);
});
