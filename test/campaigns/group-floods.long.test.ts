// A sample of `npm run lab -- groups --only floods`.
import { expect, onTestFinished, test } from 'vitest';
import { MISHAPS, runFloods } from '../../src/campaigns/groups/floods-run.ts';
import { variants } from '../kit/runs.ts';
import { loadPatched } from './patched.ts';

const NARROW = {
  seed: 1,
  n: 4,
  rivals: 'skip the victim',
  kbits: 128,
  hasJunk: false,
  messages: 150,
  thinkMs: 8_000,
  reloads: true,
  trickles: false,
  mishap: 'nothing',
  isMatched: false,
};

test('a bid on 128 kbit/s counts although the others reload, and their status names both sides', async () => {
  const { violations, flood } = await runFloods(NARROW);
  expect(violations).toEqual([]);
  expect(flood).toEqual({ behind: [expect.any(String)], senders: [expect.any(String)] });
  expect(flood.behind).not.toEqual(flood.senders);
});

test.each(MISHAPS.slice(1))("it also counts if one voter's notes meet with this: %s", async (mishap) => {
  const { violations, flood } = await runFloods({ ...NARROW, mishap });
  expect([violations, flood === undefined]).toEqual([[], false]);
});

test.each([
  ['a trickle and a small burst', { trickles: true, messages: 4 }],
  ['junk and a burst', { hasJunk: true, messages: 120 }],
])('among seven, a thoughtful bid counts beside %s', async (_, flood) => {
  const { violations } = await runFloods({ ...NARROW, n: 7, thinkMs: 11_000, reloads: false, ...flood });
  expect(violations).toEqual([]);
});

test.each(variants([4, 7]))(
  'among %i, a bid counts although rivals send just as much as busy members',
  async (n) => {
    const { violations } = await runFloods({ ...NARROW, n, hasJunk: true, messages: 30, isMatched: true });
    expect(violations).toEqual([]);
  },
);

test.each(variants([4, 10]))('among %i, pretenders gain little by a correct burst', async (n) => {
  const { violations, flood } = await runFloods({ seed: 1, n, rivals: 'pretend to lag' });
  expect([violations, flood === undefined]).toEqual([[], false]);
});

test.each(variants([7, 10]))(
  'among %i, the victim does not drown in repeated votes and payloads',
  async (n) => {
    const scenario = { ...NARROW, n, rivals: 'ignore its requests too', thinkMs: 0, reloads: false };
    const { violations, ms } = await runFloods(scenario);
    expect(violations).toEqual([]);
    // The payloads alone take 28 s.
    expect(ms).toBeLessThan(75_000);
  },
);

test('the campaign finds out that members vote while a flood excuses a peer', async () => {
  const mutant = {
    name: 'no peer is excused',
    file: 'group/ask/deadline.js',
    find: 'this.#excusedMs(peer) > 0',
    replace: 'false',
  };
  const patched = await loadPatched('campaigns/groups/floods-run.js', [mutant], onTestFinished);
  expect((await patched.runFloods(NARROW)).violations[0]).toMatch(/lacks the bids/);
});
