// The warnings about mistakes in an application.
import * as v from 'valibot';
import { expect, onTestFinished, test } from 'vitest';
import { createMemoryRelay, generateKey, joinGroup } from '../../src/group.ts';
import { GroupWorld, NODE_CODE } from '../../src/lab/virtual/group-world.ts';
import { askAll, asking, common } from './asking.ts';

async function started(n) {
  const world = new GroupWorld(n, 1);
  const printed = [];
  const PLATFORM = { ...NODE_CODE.PLATFORM, listenerThrew: (message) => printed.push(message) };
  const members = await world.startAll({ f: 0, disk: 'memory', code: { ...NODE_CODE, PLATFORM } });
  return { world, members, printed };
}

function warningsOf({ group }) {
  const warnings = [];
  group.addEventListener('warning', ({ detail }) => warnings.push(`${detail.code}: ${detail.message}`));
  return warnings;
}

test('a page with an old schema warns of the answer that it drops', async () => {
  const { world, members, printed } = await started(2);
  const warnings = members.map(warningsOf);
  const bid = (member, value) =>
    asking(member, 'lamp', { sealed: true, value, schema: v.pipe(v.number(), v.maxValue(value, 'too high')) })
      .result;
  await world.wait(Promise.all([bid(members[0], 100), bid(members[1], 200)]));
  expect(warnings).toEqual([
    ['answer-refused: in ask "lamp", the answer of p01 does not count here: too high'],
    [],
  ]);
  expect(printed).toEqual([]);
});

test('a liar causes three short warnings without control characters, and hides none about others', async () => {
  const { world, members } = await started(3);
  const warnings = warningsOf(members[0]);
  for (const [turn, sender] of ['p01', 'p01', 'p01', 'p01', 'p02'].entries()) {
    const from = [sender];
    askAll(members.slice(1), `${turn}`, { from, schema: undefined, value: `\x1b[2J\n${'x'.repeat(900)}` });
    await world.wait(asking(members[0], `${turn}`, { from }).result);
  }
  expect(warnings.map((text) => text.match(/p0\d/)[0])).toEqual(['p01', 'p01', 'p01', 'p02']);
  for (const text of warnings) expect(text).toMatch(/^[ -~]{400,450}…$/);
});

test('a pattern with the flag g causes a warning, and drops no move at its author', async () => {
  const { world, members } = await started(2);
  const warnings = members.map(warningsOf);
  const calls = members.map((member) =>
    asking(member, 'move', { value: 'e4', schema: v.pipe(v.string(), v.regex(/^[a-h][1-8]$/g)) }),
  );
  expect((await common(world, calls)).answers).toEqual({ p00: 'e4', p01: 'e4' });
  expect(warnings).toEqual(Array(2).fill([expect.stringMatching(/^schema-unstable: in ask "move"/)]));
});

test.each([
  ['Set', { keep: new Set([2, 5]) }],
  ['Map', new Map([['lamp', 12]])],
  ['Promise', [Promise.resolve(3)]],
  ['Uint8Array', Uint8Array.of(7)],
])('an answer with a %s is refused, and the member can answer again', async (kind, value) => {
  const { world, members } = await started(1);
  const call = asking(members[0], 'a', { schema: undefined });
  await world.until(() => call.question?.answer !== undefined);
  await expect(world.wait(call.question.answer(value))).rejects.toMatchObject({
    code: 'ERR_USAGE',
    message: expect.stringContaining(kind),
  });
  await world.wait(call.question.answer([{}, null, new Date(0)]));
  expect((await common(world, [call])).answers).toEqual({ p00: [{}, null, '1970-01-01T00:00:00.000Z'] });
});

test('the rejection of an async onChange is reported, and the round goes on', async () => {
  const { world, members, printed } = await started(1);
  const onChange = async ({ answer }) => answer?.(await Promise.reject(new Error('the engine is down')));
  expect((await common(world, askAll(members, 'a', { onChange, timeoutMs: 100 }))).answers).toEqual({});
  expect(printed[0]).toBe('`onChange` of ask threw: the engine is down');
});

test.each([
  ['gather', (group) => group.gather('move', 'x')],
  ['agree', (group) => group.agree('move', 'x')],
])('a loop that repeats a topic of %s lets other tasks run, and causes one warning', async (kind, call) => {
  const key = generateKey();
  const members = { anna: key.publicKey };
  const group = await joinGroup({ name: 'loop', members, key, f: 0, transport: createMemoryRelay() });
  onTestFinished(() => group.close());
  const warnings = warningsOf({ group });
  await call(group);
  const tasks = [];
  setImmediate(() => tasks.push('ran'));
  for (let count = 0; count < 99; count += 1) await call(group);
  expect([tasks, warnings]).toEqual([['ran'], []]);
  for (let count = 0; count < 200; count += 1) await call(group);
  expect(warnings).toEqual([`topic-repeated: ${kind} "move" has repeated its result 100 times`]);
});

test('`gather` warns if it drops a changed value, in an open round and after a restart', async () => {
  const world = new GroupWorld(2, 1);
  const [anna, ben] = await world.startAll({ unanimous: true });
  const warned = [expect.stringMatching(/^value-changed: gather "commit"/)];
  const before = warningsOf(ben);
  const calls = ['first', 'second'].map((value) => ben.group.gather('commit', value));
  await world.pass(100);
  expect(before).toEqual(warned);
  await world.wait(Promise.all([...calls, anna.group.gather('commit', 'other')]));
  ben.kill();
  const again = await world.start(1, { unanimous: true });
  const after = warningsOf(again);
  await world.wait(again.group.gather('commit', 'first'));
  expect(after).toEqual([]);
  await world.wait(again.group.gather('commit', 'second'));
  expect(after).toEqual(warned);
});
