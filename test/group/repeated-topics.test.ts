// src/group/books/repeated-topics.ts
import { describe, expect, test } from 'vitest';
import { innerOf } from '../../src/group/ask/inner.ts';
import { ask } from '../../src/group.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';

const QUESTION = { timeoutMs: 10_000, onChange: ({ answer }) => answer?.(1) };

async function started() {
  const world = new GroupWorld(4, 1);
  const members = await world.startAll({ quotaBytes: 2 ** 24 });
  const atAll = (call) => world.wait(Promise.all(members.map(({ group }) => call(group))));
  return { world, members, atAll };
}

describe.each([
  ['ask', (group, more) => ask(group, 'a', { ...QUESTION, ...more }).then(({ answers }) => answers)],
  [
    'a move',
    (group, more) =>
      innerOf(group, 'a test')
        .askEarly('a', { ...QUESTION, ...more })
        .then(({ answers }) => answers),
  ],
  ['random', (group, more) => group.random('a', more)],
])('%s', (_, call) => {
  test('is refused in a later task once it has returned its result, and replays after a reload', async () => {
    const { world, members, atAll } = await started();
    const [first] = await atAll(call);
    const events = [];
    world.after(0, () => events.push('a task'));
    await world.wait(call({ ...members[0].group }).catch(({ code }) => events.push(code)));
    expect(events).toEqual(['a task', 'ERR_USAGE']);

    await world.wait(members[0].group.close());
    const { group } = await world.start(0, { quotaBytes: 2 ** 24 });
    expect(await world.wait(call(group))).toEqual(first);
    await expect(world.wait(call(group))).rejects.toMatchObject({ code: 'ERR_USAGE' });
  });

  test('shares its result among calls that wait together', async () => {
    const { atAll } = await started();
    const results = (await atAll((group) => Promise.all([call(group), call(group)]))).flat();
    expect(results).toEqual(Array(8).fill(results[0]));
  });

  test('can be tried again after an abort, although the others have finished', async () => {
    const { world, members } = await started();
    const [{ group }, ...others] = members;
    const stop = new AbortController();
    const aborted = call(group, { signal: stop.signal }).catch(({ code }) => code);
    await world.pass(100);
    stop.abort();
    const [result] = await world.wait(Promise.all(others.map((other) => call(other.group))));
    await world.pass(1_000);
    expect([await aborted, await world.wait(call(group))]).toEqual(['ERR_ABORTED', result]);
  });
});

test('`agree` and `gather` repeat their results, since a liar can repeat a request', async () => {
  const { atAll } = await started();
  const both = async (group) => [(await group.agree('a', true)).value, (await group.gather('a', '')).index];
  expect(await atAll(both)).toEqual(await atAll(both));
});

test('a question with a draw leaves its topic free for `random`', async () => {
  const { atAll } = await started();
  const [{ random }] = await atAll((group) => ask(group, 'a', { ...QUESTION, random: true }));
  expect((await atAll((group) => group.random('a')))[0]).not.toEqual(random);
});
