// Rules with one mistake each. `at` is the member's number, and stands for whatever differs between devices.
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { assertSame } from '../../../src/group.ts';
import { rehearse } from '../../../src/rehearse.ts';
import { ALONE, best, bid, DUEL, failureOf, numberOf, resultOf } from './rules.ts';

const sharedScores = [];

/** Each has its rules, the code of the failure, and what its message must say. */
const MISTAKES = {
  'Math.random in a score': [
    async (group, at) => [best(await bid(group, 'a', at)), Math.random()],
    'results-differ',
    'first in result[1]',
  ],
  'Math.random picks who moves': [
    (group, at) => bid(group, 'a', at, { from: [group.members[at % 3]] }),
    'threw',
    'ben: ask "a" (from: [ben])',
  ],
  'Date.now in a topic': [
    (group, at) => bid(group, `a ${Date.now() + 1e9 * at}`, at),
    'stuck',
    'ben: did not call it, and called ask "a ',
  ],
  'Date.now ends the game': [
    async (group, at) => {
      for (let turn = 0; turn < (at === 3 ? 2 : 1); turn += 1) await bid(group, `a ${turn}`, at);
    },
    'stuck',
    'parted at step 2, ask "a 1"',
  ],
  'a topic twice': [
    async (group, at) => [await bid(group, 'a', at), await bid(group, 'a', -at)],
    'topic-repeated',
    'ask "a" twice',
  ],
  'a topic of random twice': [
    async (group) => [await group.random('a'), await group.random('a')],
    'topic-repeated',
    'random "a" twice',
  ],
  'an old schema': [
    (group, at) =>
      bid(group, 'a', 50 * at, { sealed: true, schema: v.pipe(v.number(), v.maxValue(at ? 200 : 100)) }),
    'parted',
    'schemas read answers differently',
  ],
  'a schema that reads the own hand': [
    (group, at) => bid(group, 'a', at, { schema: v.picklist([at]) }),
    'parted',
    "gave Map(1) { 'ben' => 1 }",
  ],
  'an old rule': [
    async (group, at) => (await bid(group, 'a', at)).answers.size * (at ? 2 : 1),
    'results-differ',
    'anna: 4\n  ben, cleo, dan: 8',
  ],
  'an exception at one member': [
    (group, at) => (at === 3 ? group.hand.length : bid(group, 'a', at)),
    'threw',
    'threw at dan: Cannot read',
  ],
  'no await before ask': [(group, at) => best(bid(group, 'a', at)), 'threw', 'ask "a" was still open'],
  'no await before a turn': [
    (group, at) => void ['a', 'b'].map((lot) => bid(group, lot, at)),
    'open-call',
    'while ask "a" was open',
  ],
  'only the mover calls ask': [
    (group, at) => (at ? 'skipped' : bid(group, 'a', 1, { from: [group.name] })),
    'stuck',
    "ben, cleo, dan: did not call it, and returned 'skipped'",
  ],
  'one member skips ask': [
    async (group, at) => void (at === 3 || (await bid(group, 'a', at))),
    'parted',
    'dan: did not call it',
  ],
  localeCompare: [
    async (group, at) => {
      const { answers } = await bid(group, 'a', ['Aaron', 'Ben', 'Cleo', 'Dan'][at]);
      return [...answers.values()].sort((a, b) => a.localeCompare(b, at === 3 ? 'da' : 'en'))[0];
    },
    'results-differ',
    "dan: 'Ben'",
  ],
  'a state that differs before assertSame': [
    (group, at) => assertSame(group, 'end', at === 3),
    'threw',
    'parted at step 1, assertSame "end"',
  ],
  'a state outside the function': [
    async (group) => {
      sharedScores.push(best(await bid(group, 'a', 1)));
      return sharedScores;
    },
    'results-differ',
    'a variable outside the function',
  ],
  'a state that onChange sets': [
    async (group) => {
      let seen = false;
      await bid(group, 'a', 1, { timeoutMs: 500, onChange: () => (seen = true) });
      return seen;
    },
    'results-differ',
    'anna after reload 1: false',
  ],
  'a secret that was not stored': [
    async (group) => void (await group.sendPrivate('ben', `${Math.random()}`, { idempotencyKey: 'share' })),
    'threw',
    'after the final reload, the rules threw at anna',
  ],
  'an onChange that rejects': [
    (group) => bid(group, 'a', 1, { onChange: async () => group.hand.length }),
    'threw',
    '`onChange` of ask "a" threw',
  ],
  'an answer that the own schema refuses': [
    (group) => bid(group, 'a', '1', { schema: v.number() }),
    'answer-invalid',
    `ask "a" with '1'`,
  ],
  'a Set as an answer': [(group) => bid(group, 'a', new Set([1])), 'answer-invalid', 'Set'],
  'a pattern with the flag g': [
    (group) => bid(group, 'a', 'e4', { schema: v.pipe(v.string(), v.regex(/^e4$/g)) }),
    'schema-unstable',
    'schema',
  ],
};

test.each(Object.entries(MISTAKES))('finds %s', async (_, [rules, code, text]) => {
  const failure = await failureOf((group) => rules(group, numberOf(group)));
  expect([failure.code, failure.message]).toEqual([code, expect.stringContaining(text)]);
});

test('a repeated topic can be allowed, and is then a warning', async () => {
  const twice = async ({ gather }) => [(await gather('a', '')).index, (await gather('a', '')).index];
  const { warnings } = await rehearse(twice, {
    ...ALONE,
    allow: ['topic-repeated'],
  });
  expect(warnings[0]).toMatchObject({ member: 'anna', code: 'topic-repeated' });
});

test('calls of different kinds may share a topic, and parallel ones may come in any order', async () => {
  async function rules(group) {
    const calls = [
      () => bid(group, 'a', 1),
      () => group.random('a'),
      () => group.gather('a', 'x'),
      () => group.agree('a', 1),
      () => assertSame(group, 'a', 1),
    ];
    return (await Promise.all((group.name === 'ben' ? calls.reverse() : calls).map((call) => call()))).length;
  }
  expect(await resultOf(rules)).toBe(5);
});

test.each([
  ['ask for ever', (group, _, turn) => bid(group, `${turn}`, 1), { withinSteps: 20 }, 'raise `withinSteps`'],
  ['repeat an allowed topic', (group) => group.random('a'), { allow: ['topic-repeated'] }, 'over 1000 steps'],
  ['pause for ever', (_, player) => player.after(1_000), { withinMs: 9_000 }, 'raise `withinMs`'],
  ['spin', (group) => group.whenReady(), {}, 'no time passes'],
  ['reload at every start', (_, player) => player.reload(), {}, '`player.reloads`'],
])('stops rules that %s, even if they catch errors', async (_, step, options, text) => {
  async function rules(group, player) {
    for (let turn = 0; ; turn += 1) await step(group, player, turn).catch(() => {});
  }
  const { code, message } = await failureOf(rules, { ...DUEL, ...options });
  expect([code, message]).toEqual(['endless', expect.stringContaining(text)]);
});

test('names a member that awaits something outside the group', async () => {
  const { code, message } = await failureOf(
    (group) => (group.name === 'ben' ? new Promise(() => {}) : bid(group, 'a', 1)),
    DUEL,
  );
  expect([code, message]).toEqual(['outside', expect.stringContaining('ben: waits for something outside')]);
});
