// `timeoutMs: Infinity`.
import { expect, test } from 'vitest';
import { ask } from '../../src/group.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { rehearse } from '../../src/rehearse.ts';
import { asking, common } from './asking.ts';

const UNLIMITED = { from: ['p00'], timeoutMs: Number.POSITIVE_INFINITY };
const YEAR_MS = 365 * 24 * 3_600_000;

test.each([
  [4, {}],
  [2, { unanimous: true }],
])('among %i with %j, a question is still open after a reload a year later', async (n, options) => {
  const world = new GroupWorld(n, 1);
  const first = await world.startAll(options);
  for (const member of first) asking(member, 'a', UNLIMITED);
  await world.pass(1_000);
  for (const member of first) member.kill();
  const members = await world.startAll({ ...options, clockOffsetMs: YEAR_MS });
  const calls = members.map((member) => asking(member, 'a', UNLIMITED));
  await world.pass(12_000);
  expect(calls.map(({ question }) => question.dueAt)).toEqual(members.map(() => Number.POSITIVE_INFINITY));
  void calls[0].question.answer(7);
  expect((await common(world, calls)).answers).toEqual({ p00: 7 });
});

test('in an ordinary group, the asked member can still answer after its own limit', async () => {
  const world = new GroupWorld(4, 1);
  const members = await world.startAll();
  const calls = members.map((member, id) =>
    asking(member, 'a', { ...UNLIMITED, ...(id === 0 && { timeoutMs: 100 }) }),
  );
  await world.pass(5_000);
  void calls[0].question.answer(7);
  expect((await common(world, calls)).answers).toEqual({ p00: 7 });
});

test('a rehearsal lets nobody miss such a question', async () => {
  const counts = new Set();
  async function rules(group) {
    const from = group.members;
    const { answers } = await ask(group, 'a', { ...UNLIMITED, from, onChange: ({ answer }) => answer?.(1) });
    counts.add(answers.size);
  }
  await rehearse(rules, { members: ['anna', 'ben'], group: { unanimous: true }, seeds: 12 });
  expect([...counts]).toEqual([2]);
});
