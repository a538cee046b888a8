import { createHash } from 'node:crypto';
import { expect, onTestFinished, test, vi } from 'vitest';
import { LogComparison } from '../../src/machine/comparison.ts';

const FIRST_DIFFERING = 40;
const OWN_SIZE = 43;

const clock = {
  nowMs: () => Date.now(),
  after(ms, callback) {
    const timer = setTimeout(callback, ms);
    return () => clearTimeout(timer);
  },
};

/** Lets p0 locate the leaf at which peers with logs of these sizes differ from it. `isLost` sees each message of the search. */
async function locate(f, peerSizes, isLost = (_from) => false) {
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
      send: (to, message) => (isSearching && isLost(name)) || members.get(to).receive(name, message),
    };
    members.set(name, new LogComparison({ base: 0, size, rootAt }, network, clock));
  }
  const own = members.get('p0');
  own.tick(1);
  await vi.runAllTimersAsync();
  isSearching = true;
  const leaf = own.locate(own.judge(members.size, f), f);
  await vi.runAllTimersAsync();
  return leaf;
}

const upToDate = (count) => new Array(count).fill(OWN_SIZE);

test.each([1, 2, 3])('f = %i: a peer whose log ends right after the difference still counts', async (f) => {
  expect(await locate(f, [FIRST_DIFFERING + 1, ...upToDate(f)])).toBe(FIRST_DIFFERING);
});

test.each([1, 2, 3])('f = %i: a lost answer is asked for again', async (f) => {
  let answers = 0;
  expect(await locate(f, upToDate(f + 1), (from) => from === 'p1' && ++answers === 1)).toBe(FIRST_DIFFERING);
});

test('if a needed peer stays silent, the search ends with a leaf at which the logs are known to differ', async () => {
  expect(await locate(1, upToDate(2), (from) => from === 'p1')).toBe(OWN_SIZE - 1);
});
