// What a failure must say to lead to its cause.
import { expect, onTestFinished, test, vi } from 'vitest';
import { assertSame } from '../../../src/group.ts';
import { ALONE, bid, DUEL, failureOf, LONGEST_TIMEOUT_MS, numberOf, resultOf } from './rules.ts';

test('shows where the states of assertSame differ, as they were at the call', async () => {
  const { message } = await failureOf(async (group) => {
    const state = { board: new Array(500).fill(0), gold: new Map([['anna', 7 + numberOf(group)]]) };
    const checked = assertSame(group, 'end', state);
    state.gold.clear();
    await checked;
  }, DUEL);
  expect(message).toContain("first in state.gold.get('anna'):\n  anna: 7\n  ben: 8");
});

test('a state that is too deep to show is still compared', async () => {
  const deep = (leaf) => JSON.parse(`${'['.repeat(50_000)}${leaf}${']'.repeat(50_000)}`);
  await resultOf((group) => assertSame(group, 'end', deep(1)), DUEL);
  const { message } = await failureOf((group) => assertSame(group, 'end', deep(numberOf(group))), DUEL);
  expect(message).toContain('parted at step 1, assertSame "end"');
});

test('the cause leads to the rules, also if the group has made the error', async () => {
  const { cause } = await failureOf((group) => bid(group, 'a', 1, { from: [group.name] }), DUEL);
  expect(cause.stack).toContain('messages.long.test.ts');
  expect(cause.cause.code).toBe('ERR_IDEMPOTENCY_CONFLICT');
});

test('an odd answer cannot reorder the text', async () => {
  const { message } = await failureOf(async (group) => {
    throw new Error((await bid(group, 'a', 'x\u202ey')).answers.get('anna'));
  }, ALONE);
  expect(message).toContain('x\\u202ey');
  expect(message).not.toContain('\u202e');
});

test('a reader in the background is not taken for the only suspect', async () => {
  const rules = (group) => Promise.all([group.deliveries().next(), new Promise(() => {})]);
  expect((await failureOf(rules, ALONE)).message).toContain('something outside the group');
});

test.each([{ unanimous: true }, { payloadBytes: 3_000 }])(
  'says that %j belongs into `group`',
  async (options) => {
    expect((await failureOf(() => 1, options)).message).toContain('belongs in the option `group`');
  },
);

const standingQuestion = (group, more = {}) =>
  bid(group, 'resign', true, { timeoutMs: LONGEST_TIMEOUT_MS, onChange() {}, ...more });

test.each([
  ['threw', () => JSON.parse('{')],
  ['open-call', () => 'the end'],
])(
  '%s suggests a missing await for a step that was just begun, and not for the loser of a race',
  async (code, end) => {
    const rules = (forgets) => async (group) => {
      await Promise.race([standingQuestion(group), bid(group, 'move', 1)]);
      if (forgets) void group.random('die');
      return end();
    };
    expect(await failureOf(rules(false), DUEL)).toMatchObject({
      code,
      message: expect.not.stringContaining('`await`'),
    });
    expect(await failureOf(rules(true), DUEL)).toMatchObject({
      code,
      message: expect.stringMatching(/random "die" was .*`await`/),
    });
  },
);

test('rules pass that abort the loser of a race, as the failure advises', async () => {
  async function rules(group) {
    const over = new AbortController();
    await Promise.race([standingQuestion(group, { signal: over.signal }), bid(group, 'move', 1)]);
    over.abort();
    return 'the end';
  }
  expect(await resultOf(rules, { ...DUEL, seeds: 12, spread: true, liars: {} })).toBe('the end');
});

test('a wait of weeks fails, and without `spread` it is announced', async () => {
  const told = new AbortController();
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => told.abort());
  onTestFinished(() => warn.mockRestore());
  const rules = (group) => standingQuestion(group);
  const options = { ...ALONE, seeds: 1, withinMs: 10_000 };
  expect((await failureOf(rules, options)).code).toBe('endless');
  await failureOf(rules, { ...options, spread: false, signal: told.signal });
  expect(warn.mock.calls).toEqual([[expect.stringContaining('for ask "resign"')]]);
});
