import { createHash } from 'node:crypto';
import { expect, onTestFinished, test, vi } from 'vitest';
import { LogComparison } from '../../../../src/clusters/machine/divergence/comparison.ts';

const FIRST_DIFFERING = 40;
const OWN_SIZE = 1_000;

const clock = {
  nowMs: () => Date.now(),
  after(ms, callback) {
    const timer = setTimeout(callback, ms);
    return () => clearTimeout(timer);
  },
};

/** Lets p0 locate the leaf at which peers with logs of these sizes differ from it. `alter` changes or drops each message of the search. */
async function locate(
  f,
  peerSizes,
  alter = (_from, message) => message,
  signal = new AbortController().signal,
) {
  vi.useFakeTimers();
  onTestFinished(() => vi.useRealTimers());
  const members = new Map();
  let isSearching = false;
  let lastId = 0;
  for (const [id, size] of [OWN_SIZE, ...peerSizes].entries()) {
    const name = `p${id}`;
    const rootAt = async (at) =>
      createHash('sha256')
        .update(`${at} ${id === 0 && at > FIRST_DIFFERING}`)
        .digest();
    const network = {
      withLog: () => [...members.keys()].filter((other) => other !== name),
      newId: () => ++lastId,
      send(to, message) {
        const arriving = isSearching ? alter(name, message) : message;
        if (arriving !== undefined) members.get(to).receive(name, arriving);
      },
    };
    members.set(name, new LogComparison({ base: 0, size, rootAt }, network, clock));
  }
  const own = members.get('p0');
  own.tick(1);
  await vi.runAllTimersAsync();
  isSearching = true;
  const leaf = own.locate(own.judge(members.size, f), f, signal);
  await vi.runAllTimersAsync();
  return leaf;
}

const upToDate = (count) => new Array(count).fill(OWN_SIZE);

test.each([1, 2, 3])('f = %i: a peer whose log ends right after the difference still counts', async (f) => {
  expect(await locate(f, [FIRST_DIFFERING + 1, ...upToDate(f)])).toBe(FIRST_DIFFERING);
});

test.each([1, 2, 3])(
  'f = %i: a lost answer is asked for again, although f liars have answered',
  async (f) => {
    let answers = 0;
    const alter = (from, message) => {
      if (from === 'p1' && ++answers === 1) return undefined;
      return Number(from.slice(1)) > f + 1 ? { ...message, roots: [] } : message;
    };
    expect(await locate(f, upToDate(2 * f + 1), alter)).toBe(FIRST_DIFFERING);
  },
);

test('a silent peer is asked three times, and the search ends at a leaf that is known to differ', async () => {
  let asked = 0;
  const alter = (from, message) => (from === 'p1' ? void ++asked : message);
  expect(await locate(1, upToDate(2), alter)).toBe(OWN_SIZE - 1);
  expect(asked).toBe(3);
});

test('an aborted search sends no further probes', async () => {
  const ending = new AbortController();
  const drop = vi.fn(() => ending.abort());
  await locate(1, upToDate(2), drop, ending.signal);
  expect(drop).toHaveBeenCalledTimes(2);
});
