// How the relay shares its work, in turns of the event loop that the test begins.
import { expect, onTestFinished, test, vi } from 'vitest';
import { Turns } from '../../src/relay/turns.ts';

/** Each connection is an address, a room, and the steps of each of its endless envelopes. Returns their shares of the steps, in percent. */
function sharesOf(connections) {
  const turnsDue = [];
  vi.stubGlobal('setImmediate', (run) => turnsDue.push(run));
  onTestFinished(() => void vi.unstubAllGlobals());
  const turns = new Turns();
  const done = connections.map(() => 0);
  for (const [at, [address, room, steps]] of connections.entries()) {
    const step = () => {
      done[at] += steps;
      return steps;
    };
    turns.laneOf(address, room).run({ isReady: true, step });
  }
  done.fill(0);
  for (let turn = 0; turn < 100; turn += 1) turnsDue.shift()();
  const total = done.reduce((sum, steps) => sum + steps);
  return done.map((steps) => Math.round((100 * steps) / total));
}

test('addresses that wait get equal shares, and so do their rooms and connections, whatever an envelope costs', () => {
  const crowd = Array(5).fill(['b', 'crowd', 127]);
  expect(sharesOf([['a', 'crowd', 1], ['b', 'quiet', 1], ...crowd])).toEqual([50, 25, 5, 5, 5, 5, 5]);
});
