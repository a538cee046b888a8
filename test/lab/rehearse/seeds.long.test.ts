import * as v from 'valibot';
import { expect, test } from 'vitest';
import { assertSame } from '../../../src/group.ts';
import { rehearse } from '../../../src/rehearse.ts';
import { runs } from '../../kit/runs.ts';
import { best, bid, DUEL, failureOf, namesOf, numberOf } from './rules.ts';

const valuesOf = async (...call) => [...(await bid(...call)).answers.values()];

/** Rules that pass an undisturbed run, with what the failure must say, and options. */
const HIDDEN = {
  'no schema': [
    async (group) => (await valuesOf(group, 'a', 'x')).map((text) => text.trim()),
    /the liar \w+ answers/,
  ],
  'a schema that lets a negative bid pass': [
    async (group) => {
      for (const { coins } of await valuesOf(
        group,
        'a',
        { coins: 5 },
        { schema: v.object({ coins: v.number() }) },
      ))
        expect(coins).not.toBeLessThan(0);
    },
    /with { coins: -/,
    DUEL,
  ],
  'a commitment that can be copied': [
    async (group) => {
      const hashes = await valuesOf(group, 'a', `hash of ${group.name}`);
      expect(new Set(hashes).size).toBe(hashes.length);
    },
    /answers ask "a" with 'hash of/,
  ],
  'no plan for a round without answers': [
    async (group) => best(await bid(group, 'a', 1)),
    /is missed by anna, ben, cleo, dan/,
    { liars: {} },
  ],
  'a contribution that is trusted': [
    async (group) => (await group.gather('a', '[1]')).contributions.map((one) => [...one.json()]),
    /contributes/,
    DUEL,
  ],
  'the order of deliveries': [
    async (group, player) => {
      await player.after(2_000 + 20 * numberOf(group));
      await group.broadcast('me', { idempotencyKey: 'me' });
      return (await group.deliveries().next()).value.senderName;
    },
    /different results/,
    { liars: {} },
  ],
  'a message that a reload sends again': [
    async (group, player) => {
      await group.broadcast('one point');
      await player.after(5_000);
      const { index } = await group.gather('end', '');
      expect(index).toBe(4);
    },
    /s: \w+ reloads/,
    { ...DUEL, liars: {} },
  ],
};

test.each([false, true].flatMap((spread) => Object.entries(HIDDEN).map((entry) => [spread, ...entry])))(
  'seeds with spread: %s find %s, and one of them repeats it',
  async (spread, _, [rules, text, options]) => {
    await rehearse(rules, options);
    const { message, seed } = await failureOf(rules, { ...options, seeds: 200, spread });
    expect(message).toMatch(text);
    expect(message).toContain(`{ seed: ${seed}, seeds: 1${spread ? '' : ', spread: false'} }`);
    expect((await failureOf(rules, { ...options, seed, seeds: 1, spread })).message).toBe(message);
  },
);

test.each(['does not answer', 'at the deadline', 'leaves', 'also broadcasts'])(
  'there is a liar of which a failure says: %s',
  async (deed) => {
    async function rules(group) {
      await group.broadcast('1');
      await bid(group, 'a', 1, { timeoutMs: 1_000 });
      throw new Error('the end');
    }
    let message = '';
    for (let seed = 1; seed <= 100 && !message.includes(deed); seed += 1)
      ({ message } = await failureOf(rules, { seed, seeds: 1, spread: false }));
    expect(message).toContain(deed);
  },
);

test('the liar cannot copy a sealed answer', () =>
  rehearse(
    async (group) => {
      const [first, second] = await valuesOf(group, 'a', `secret of ${group.name}`, { sealed: true });
      expect(second ?? 'none').not.toBe(first);
    },
    { ...DUEL, seeds: 20 },
  ));

async function rightRules(group, player) {
  const state = [await bid(group, 'a', 1, { sealed: true }), await group.random('a')];
  if (group.name === 'leaver') await player.leave();
  state.push(await bid(group, 'b', { cards: [1, 2] }, { from: group.members.slice(-1) }));
  await assertSame(group, 'end', state);
  return state;
}

test.each([
  ...[1, 2, 4, 5, 6, 7, 10].map((n) => ({ members: namesOf(n) })),
  ...[2, 3, 4].map((n) => ({ members: namesOf(n), group: { unanimous: true } })),
  ...[4, 5, 6, 7, 10].map((n) => ({ members: namesOf(n), spread: true })),
  { ...DUEL, spread: true },
  { members: [...namesOf(3), 'leaver'], spread: true },
  { absent: ['ben'] },
  { members: [...namesOf(3), 'leaver'] },
  { members: namesOf(7), absent: ['m0'] },
])('right rules pass with %j', async (options) => {
  const { result } = await rehearse(rightRules, {
    ...options,
    seeds: runs(options.members?.length > 4 ? 5 : 25),
  });
  expect(result).toHaveLength(3);
});

test('right rules pass if the only member that stays was made a liar', async () => {
  const rules = (group, player) => (group.name === 'ben' ? player.leave() : 'stayed');
  expect((await rehearse(rules, { ...DUEL, seeds: 5 })).result).toBe('stayed');
});

test('right rules pass if the others would close before a slow member has connected', async () => {
  async function rules(group) {
    await group.broadcast('done', { idempotencyKey: 'done' });
    const done = new Set();
    for await (const { senderName } of group.ordered()) if (done.add(senderName).size === 3) break;
    await group.drain();
    await group.close();
    return done;
  }
  expect((await rehearse(rules, { seeds: runs(20) })).result.size).toBe(3);
});
