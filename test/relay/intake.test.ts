// The timers of a connection's intake, in virtual time. invariants.test.ts has the rest, with real sockets.
import { EventEmitter } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Intake } from '../../src/relay/intake.ts';
import { Turns } from '../../src/relay/turns.ts';

/** Costs a tenth of a second. */
const MESSAGE = Buffer.alloc(744);

function start() {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setImmediate', 'performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const seen = { taken: 0, isPaused: false };
  const socket = Object.assign(new EventEmitter(), {
    _receiver: {},
    pause: () => Object.assign(seen, { isPaused: true }),
    resume: () => Object.assign(seen, { isPaused: false }),
  });
  const turns = new Turns();
  const intake = new Intake(socket, turns.laneOf('address', 'room'), 10_000, {
    split: (message) => [message],
    take() {
      seen.taken += 1;
      return 1;
    },
    onDebt() {},
    onGone: () => Object.assign(seen, { isGone: true }),
  });
  function add(count: number): void {
    for (let added = 0; added < count; added += 1) intake.add(MESSAGE);
  }
  return { intake, socket, seen, add, turns };
}

test('the socket is not read until all that waits is handled and paid for', () => {
  const { seen, add } = start();
  add(30);
  vi.advanceTimersByTime(1_950);
  expect(seen).toEqual({ taken: 30, isPaused: true });
  vi.advanceTimersByTime(100);
  expect(seen.isPaused).toBe(false);
});

test('what a closed connection has sent waits for one second at most', () => {
  const { socket, seen, add } = start();
  add(100);
  vi.advanceTimersByTime(50);
  socket.emit('close');
  vi.advanceTimersByTime(1_000);
  expect([seen.taken, vi.getTimerCount()]).toEqual([21, 0]);
});

test('waiting for a turn loses nothing, even if the connection closes meanwhile', () => {
  const { socket, seen, add, turns } = start();
  const turnsDue = [];
  vi.stubGlobal('setImmediate', (run) => turnsDue.push(run));
  onTestFinished(() => void vi.unstubAllGlobals());
  turns.laneOf('other', 'room').run({ isReady: true, step: () => 1 });
  add(5);
  socket.emit('close');
  vi.advanceTimersByTime(60_000);
  // The first message claims a name, and does not wait.
  expect(seen).toEqual({ taken: 1, isPaused: false });
  turnsDue.shift()();
  expect(seen).toEqual({ taken: 5, isPaused: false, isGone: true });
});

test('a refused sender is still held to its rate', () => {
  const { intake, seen, add } = start();
  intake.discard();
  add(11);
  expect(seen).toEqual({ taken: 0, isPaused: true });
});
