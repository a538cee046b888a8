import { expect, test } from 'vitest';
import { assertSame } from '../../../src/group.ts';
import { GroupWorld, NODE_CODE } from '../../../src/lab/virtual/group-world.ts';
import { collect, troubleOf } from '../../kit/groups.ts';
import { askAll, asking, common, isolate, MIB } from '../asking.ts';
import { dictateBit, equivocate } from './broadcast-attacks.ts';
import { batchOf, tableOf, UNANIMOUS, watch } from './table.ts';

const warningsIn = (trouble, code) =>
  trouble.filter((one) => one.code === code).map(({ message }) => message);

test('three correct members use every call without a warning, and a sealed question takes twelve delays', async () => {
  const { world, all } = await tableOf({ n: 3 });
  const trouble = all.map(({ group }) => troubleOf(group));
  const mail = all.map(({ group }) => collect(group.privateMessages()).texts);
  const each = (call) => world.wait(Promise.all(all.map(({ group }) => call(group))));
  const startMs = world.nowMs;
  expect((await common(world, askAll(all, 'bids', { sealed: true }))).answers).toEqual({
    p00: 0,
    p01: 1,
    p02: 2,
  });
  expect((world.nowMs - startMs) / 25).toBeLessThan(14);
  await world.wait(all[0].group.sendPrivate('p02', 'psst', { waitFor: 'ordered' }));
  await each(async (group) => assertSame(group, 'die', await group.random('die')));
  expect((await each((group) => group.gather('end', '')))[0].contributions).toHaveLength(3);
  expect(mail).toEqual([[], [], ['p00: psst']]);
  expect(trouble.flat()).toEqual([]);
});

test('a round names all the members for which it waits', async () => {
  const { world, victim } = await tableOf({ n: 3 });
  watch(victim.group.random('die'));
  asking(victim, 'move');
  await world.pass(2_000);
  expect(victim.group.status().reasons).toEqual([
    'random "die" waits for p01, p02',
    'ask "move" waits for p01, p02 to ask too',
  ]);
});

test('frames of agreements open nothing', async () => {
  const table = await tableOf({ n: 2, liars: 1 });
  await dictateBit(0)(table);
  expect(table.victim.parts.node.current.engine.agreements.size).toBe(0);
});

test('reloads do not stop the clock', async () => {
  const { world, all, reload } = await tableOf({ n: 2 });
  const terms = { from: ['p00'], timeoutMs: 20_000 };
  const [, call] = all.map((member) => asking(member, 'move', terms));
  await world.pass(15_000);
  asking(await reload(), 'move', terms);
  expect((await world.wait(call.result, 8_000)).answers).toEqual({});
});

test('an answer counts although the line is down until long after the deadline', async () => {
  const { world, all, victim } = await tableOf({ n: 2 });
  const calls = all.map((member) => asking(member, 'move', { from: ['p00'], sealed: true }));
  await world.pass(1_000);
  world.after(40_000, isolate(world, victim));
  await world.pass(8_000);
  void calls[0].question.answer(7);
  expect((await common(world, calls)).answers).toEqual({ p00: 7 });
});

test('after its own vote a member is offered no answer, and an earlier offer resolves without one', async () => {
  const { world, all } = await tableOf({ n: 2 });
  const call = asking(all[0], 'move');
  asking(all[1], 'move', { timeoutMs: 2 ** 30 });
  await world.pass(15_000);
  await world.wait(call.questions[0].answer(1), 1_000);
  expect(call.question).toMatchObject({ answer: undefined, own: undefined });
});

test('a conflict gives each correct member one warning', async () => {
  const table = await tableOf({ n: 3, liars: 1 });
  const trouble = table.correct.map(({ group }) => troubleOf(group));
  await equivocate(table);
  for (const seen of trouble)
    expect(warningsIn(seen, 'stream-conflict')).toEqual([
      'members report different contents for a message of p02',
    ]);
});

test('a message that only lacks an ECHO is no conflict', async () => {
  const { world, victim, liars } = await tableOf({ n: 2, liars: 1 });
  const trouble = troubleOf(victim.group);
  liars[0].mute();
  liars[0].say(0, 1, 1, { kind: 'initial', payload: batchOf('one') });
  liars[0].vote(0, 1, 1, batchOf('another'), ['ready']);
  await world.pass(6_000);
  expect(warningsIn(trouble, 'stream-conflict')).toEqual([]);
  expect(victim.group.status().waitingFor).toEqual(['p01']);
});

test('a member whose storage is refused gets one warning, and keeps running', async () => {
  const { world, all, victim, reload } = await tableOf({ n: 2 });
  victim.kill();
  const empty = await world.start(0, { ...UNANIMOUS, disk: 'memory' });
  const trouble = troubleOf(empty.group);
  await world.pass(60_000);
  expect(warningsIn(trouble, 'storage-refused')).toEqual(["p01 refuses this member's storage"]);
  expect([empty.group.status().state, all[1].group.status().peers[0].state]).toEqual([
    'joining',
    'state-lost',
  ]);
  empty.kill();
  await world.wait((await reload()).group.broadcast('with the right storage', { waitFor: 'ordered' }));
});

test('the hint at the end of the quota does not offer `agree`', async () => {
  const { victim } = await tableOf({ n: 2, options: { ...UNANIMOUS, quotaBytes: MIB } });
  await expect(victim.group.broadcast(new Uint8Array(MIB))).rejects.toMatchObject({
    hint: expect.stringContaining('no round can finish'),
  });
});

test("a private message waits until its sender's key is stored, also after a loss of power", async () => {
  const world = new GroupWorld(2, 1);
  let writes = 0;
  /** Only the first write of the keys ends, which has the member's own key. */
  function logStorage(options) {
    const { files, ...storage } = NODE_CODE.logStorage(options);
    const write = (name, text) =>
      name === 'message-keys' && ++writes > 1 ? new Promise(() => {}) : files.write(name, text);
    return { ...storage, files: { ...files, write } };
  }
  const first = await world.start(0, { ...UNANIMOUS, code: { ...NODE_CODE, logStorage } });
  const sender = await world.start(1, UNANIMOUS);
  const early = collect(first.group.privateMessages()).texts;
  await world.wait(sender.group.sendPrivate('p00', 'ace', { waitFor: 'ordered' }));
  await world.pass(3_000);
  expect(early).toEqual([]);
  for (const member of [first, sender]) member.kill();

  const { group } = await world.start(0, UNANIMOUS);
  const stop = new AbortController();
  const readers = [{}, { signal: stop.signal }, {}].map((options) => group.privateMessages(options));
  const [returned, aborted, closed] = readers.map((reader) => watch(reader.next()));
  await world.pass(1_000);
  expect([returned, aborted]).toEqual([{}, {}]);
  stop.abort();
  await world.wait(readers[0].return());
  expect([returned.value?.done, aborted.value?.done, closed]).toEqual([true, true, {}]);
  await world.wait(group.close());
  expect(closed.value.done).toBe(true);

  const next = (await world.start(0, UNANIMOUS)).group.privateMessages().next();
  await world.start(1, UNANIMOUS);
  expect((await world.wait(next)).value.text()).toBe('ace');
});
