// `ask` in whole members, in virtual time. ask-traps.long.test.ts has the rarer cases, and test/protocol/ask/ the protocol alone.
import * as v from 'valibot';
import { describe, expect, test } from 'vitest';
import { ask } from '../../src/group.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { askAll, asking, common, KINDS, sentBy } from './asking.ts';

const MEMORY = { disk: 'memory' };

describe.each(KINDS)('an %s question', (_, sealed) => {
  test('gives all members all answers, without waiting for the time-out', async () => {
    const world = new GroupWorld(4, 1);
    const members = await world.startAll(MEMORY);
    const calls = members.map((member) => asking(member, 'bids', { sealed }));
    await world.pass(1_000);
    const { dueAt } = calls[0].question;
    expect(calls[0].question).toMatchObject({ topic: 'bids', awaited: world.names, own: undefined });
    expect(dueAt - members[0].parts.node.ports.clock.wallMs()).toBeGreaterThan(9_000);
    for (const id of [3, 0, 2]) await world.wait(calls[id].question.answer(10 * id));
    await world.pass(500);
    expect(calls[0].question).toEqual({ topic: 'bids', awaited: ['p01'], dueAt, own: 0, answer: undefined });
    void calls[1].question.answer(10);
    const { answers } = await common(world, calls, 500);
    expect(Object.entries(answers)).toEqual(world.names.map((name, id) => [name, 10 * id]));
    expect(calls[1].question).toMatchObject({ awaited: [], own: 10, answer: undefined });
    expect(Math.max(...members.map(sentBy))).toBe(sealed ? 3 : 2);
    expect(members[0].group.status().reasons).toEqual([]);
  });

  test('ends at its time-out without an absent member, and survives a reload', async () => {
    const world = new GroupWorld(4, 2);
    const members = [await world.start(0), await world.start(1), await world.start(2)];
    const options = { sealed, from: ['p03', 'p00', 'p01'] };
    const calls = askAll(members, 'bids', options);
    await world.pass(4_000);
    expect(calls[2].question).toMatchObject({ awaited: ['p03'], own: undefined, answer: undefined });
    const { dueAt } = calls[1].question;
    members[1].kill();
    members[1] = await world.start(1);
    calls[1] = asking(members[1], 'bids', { ...options, value: 99 });
    await world.pass(3_000);
    expect(calls[1].questions).toEqual([
      { topic: 'bids', awaited: ['p03'], dueAt, own: 1, answer: undefined },
    ]);
    const result = await common(world, calls, 5_500);
    expect(result.answers).toEqual({ p00: 0, p01: 1 });

    await world.wait(members[1].group.close());
    const again = asking(await world.start(1), 'bids', options);
    expect([await world.wait(again.result), again.questions]).toEqual([result, []]);
  });

  test('works between two members, and with one', async () => {
    for (const n of [1, 2]) {
      const world = new GroupWorld(n, 3);
      const members = await world.startAll({ ...MEMORY, f: 0 });
      const { answers } = await common(world, askAll(members, 'bids', { sealed }));
      expect(Object.keys(answers)).toEqual(world.names);
    }
  });

  test('refuses an invalid answer, after which the member can still answer, but only once', async () => {
    const world = new GroupWorld(1, 4);
    const [member] = await world.startAll({ ...MEMORY, f: 0 });
    const call = asking(member, 'word', { sealed, schema: v.nullable(v.string()) });
    await world.pass(100);
    const { answer } = call.question;
    for (const value of [7, undefined, Number.NaN, 1n])
      await expect(answer(value)).rejects.toMatchObject({ code: 'ERR_USAGE' });
    await expect(answer('é'.repeat(512))).rejects.toMatchObject({
      code: 'ERR_PAYLOAD_TOO_LARGE',
      message: 'an answer must have at most 1024 bytes as JSON, not 1026',
    });
    await world.wait(Promise.all([answer('é'.repeat(511)), answer('second')]));
    expect((await world.wait(call.result)).answers).toEqual({ p00: 'é'.repeat(511) });
    await answer('too late');
  });
});

test('invalid calls are refused at once, and send nothing', async () => {
  const world = new GroupWorld(4, 5);
  const member = await world.start(0, MEMORY);
  const { group } = member;
  const timeoutMs = 1_000;
  for (const [call, words] of [
    [() => ask(Promise.resolve(group), 'a', { timeoutMs }), 'must be a group'],
    [() => ask(undefined, 'a', { timeoutMs }), 'must be a group'],
    [() => ask(group, '', { timeoutMs }), 'a topic must have'],
    [() => ask(group, 7, { timeoutMs }), 'must be a string'],
    [() => ask(group, 'a'), 'one object'],
    [() => ask(group, 'a', {}), '`timeoutMs`'],
    [() => ask(group, 'a', { timeoutMs: 2 ** 31 }), '`timeoutMs`'],
    [() => ask(group, 'a', { timeoutMs: Number.NaN }), '`timeoutMs`'],
    [() => ask(group, 'a', { timeoutMs, seal: true }), 'no option "seal"'],
    [() => ask(group, 'a', { timeoutMs, sealed: 1 }), '`sealed`'],
    [() => ask(group, 'a', { timeoutMs, schema: v.number }), '`schema`'],
    [() => ask(group, 'a', { timeoutMs, schema: null }), '`schema`'],
    [() => ask(group, 'a', { timeoutMs, onChange: {} }), '`onChange`'],
    [() => ask(group, 'a', { timeoutMs, from: 'p00' }), '`from` must be an array'],
    [() => ask(group, 'a', { timeoutMs, from: ['Anna'] }), '"Anna", but the members are p00, p01'],
  ])
    await expect(call()).rejects.toMatchObject({
      code: 'ERR_USAGE',
      message: expect.stringContaining(words),
    });
  await world.pass(100);
  expect(sentBy(member)).toBe(0);
});

test('a copy of a group can ask, the schema is optional, and `index` compares with that of `ordered`', async () => {
  const world = new GroupWorld(1, 6);
  const [{ group }] = await world.startAll({ ...MEMORY, f: 0 });
  await world.wait(group.broadcast('before', { waitFor: 'ordered' }));
  const { result } = asking({ group: { ...group } }, 'any', { schema: undefined, value: { a: [null] } });
  const { answers, index } = await world.wait(result);
  await world.wait(group.broadcast('after', { waitFor: 'ordered' }));
  const reader = group.ordered();
  const [before, after] = await world.wait(Promise.all([reader.next(), reader.next()]));
  expect([answers, after.value.text()]).toEqual([{ p00: { a: [null] } }, 'after']);
  expect(before.value.index < index && index < after.value.index).toBe(true);
});
