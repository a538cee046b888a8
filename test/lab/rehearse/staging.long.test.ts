import { setTimeout as sleep } from 'node:timers/promises';
import * as v from 'valibot';
import { expect, onTestFinished, test, vi } from 'vitest';
import { assertSame } from '../../../src/group.ts';
import { rehearse } from '../../../src/rehearse.ts';
import { collect } from '../../kit/groups.ts';
import { ALONE, bid, DUEL, failureOf, poll, resultOf } from './rules.ts';

const [ALL, WITHOUT_DAN] = ['anna,ben,cleo,dan', 'anna,ben,cleo'];
const hash = () => crypto.subtle.digest('SHA-256', new Uint8Array(1_000_000));

test.each([
  ['thinks for 59 s', ({ answer }, player) => player.after(59_000).then(() => answer(3)), ALL],
  ['thinks for 65 s', ({ answer }, player) => player.after(65_000).then(() => answer(3)), WITHOUT_DAN],
  [
    'answers just before `dueAt`',
    ({ answer, dueAt }, player) => dueAt && player.after(dueAt - player.now() - 200).then(() => answer(3)),
    ALL,
  ],
  ['is offline for 20 s', ({ answer }, player) => [player.offline(20_000), answer(3)], ALL],
  ['is offline for 200 s', ({ answer }, player) => [player.offline(200_000), answer(3)], WITHOUT_DAN],
  [
    'reloads within onChange',
    ({ answer }, player) => (player.reloads < 2 ? player.reload() : answer(3)),
    ALL,
  ],
  [
    'leaves, so that its timer never fires',
    ({ answer }, player) => [player.after(9).then(() => answer(3)), player.leave()],
    WITHOUT_DAN,
  ],
  ['awaits a real timer in onChange', ({ answer }) => sleep(100).then(() => answer(3)), ALL],
])('a player who %s', async (_, dan, answered) => {
  expect(await resultOf(poll(dan))).toBe(answered);
});

test('an onChange or a liar that waits for ever is left behind, with a warning', async () => {
  const forEver = () => new Promise(() => {});
  for (const liars of [{}, { dan: forEver }])
    expect(await rehearse(poll(forEver, 1_000), { liars })).toMatchObject({
      result: WITHOUT_DAN,
      warnings: [{ member: 'dan', code: 'outside' }],
    });
});

test('an onChange may await a reader, and a reader in the background does not hide its real timer', async () => {
  async function rules(group) {
    collect(group.deliveries());
    let hasBegun = false;
    async function onChange({ answer }) {
      if (hasBegun || !answer) return;
      hasBegun = true;
      await group.broadcast('chat');
      await group.sendPrivate(group.name, 'ace');
      const { value } = await group.privateMessages().next();
      await sleep(100);
      await answer(value.text());
    }
    return [...(await bid(group, 'a', 0, { onChange })).answers.values()];
  }
  expect(await rehearse(rules, DUEL)).toMatchObject({ result: ['ace', 'ace'], warnings: [] });
});

test('a liar runs its own function, and what it causes is a warning', async () => {
  async function rules(group) {
    const { answers } = await bid(group, 'a', 3, { schema: v.number() });
    await assertSame(group, 'end', answers);
    return answers.size;
  }
  const dan = (group) => bid(group, 'a', 'all').then(() => assertSame(group, 'end', 0));
  const { result, warnings } = await rehearse(rules, { liars: { dan } });
  expect([result, ...new Set(warnings.map(({ code }) => code))]).toEqual([
    3,
    'answer-refused',
    'liar-failed',
  ]);
});

test('a member that leaves stops a unanimous group', async () => {
  const failure = await failureOf(
    poll((_, player) => player.leave(), 1_000),
    { group: { unanimous: true } },
  );
  expect(failure.message).toContain('stuck: this group can do without 0 of its members, and lacks dan');
  expect((await failureOf((_, player) => player.leave(), ALONE)).message).toContain(
    'every correct member has left',
  );
});

test('rules may use messages, readers and close, under names in any order', async () => {
  async function rules(group) {
    const sent = await group.broadcast(group.name, { idempotencyKey: 'hello' });
    await sent.ordered();
    await group.sendPrivate(group.name, 'secret', { idempotencyKey: 'secret' });
    const texts = [(await group.privateMessages().next()).value.text()];
    for await (const { text, ack } of group.ordered()) {
      await ack();
      if (texts.push(text()) === 5) break;
    }
    await group.close();
    return texts.sort();
  }
  expect(await resultOf(rules, { members: ['d', 'b', 'c', 'a'], seeds: 6, liars: {} })).toEqual([
    ...'abcd',
    'secret',
  ]);
});

test('no virtual time passes during WebCrypto, even beside a reader in the background', async () => {
  async function rules(group, player) {
    void group.ordered().next();
    const before = player.now();
    await hash().then(hash);
    return player.now() - before;
  }
  expect(await resultOf(rules)).toBe(0);
  expect(Object.keys(crypto.subtle)).toEqual([]);
});

test('a seed repeats its run, in whatever order real waits end, and beside other rehearsals', async () => {
  const play = (seed, slow) =>
    rehearse(
      async (group, player) => {
        await player.after(1_000);
        await sleep(group.name === slow ? 30 : 0).then(hash);
        return [await bid(group, 'a', 1), await group.random('a')];
      },
      { seed, seeds: 1 },
    );
  const [first, again, other] = await Promise.all([play(1, 'anna'), play(1, 'dan'), play(2, 'anna')]);
  expect(again).toEqual(first);
  expect(other.result[1]).not.toEqual(first.result[1]);
});

test('the final reload runs the rules again at one member, and shows no question', async () => {
  const calls = [];
  await rehearse((group, { reloads }) => {
    calls.push(`${group.name} ${reloads}`);
    return bid(group, 'a', 1, {
      onChange: ({ answer }) => (reloads > 0 ? calls.push('shown') : answer?.(1)),
    });
  }, DUEL);
  expect(calls.sort()).toEqual(['anna 0', 'anna 1', 'ben 0']);
});

test('fake timers do not stop a rehearsal', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  expect(await resultOf((group, player) => hash().then(() => poll()(group, player)))).toBe(ALL);
});

test('a signal ends it', async () => {
  const rules = (_, player) => player.after(1e9);
  expect((await failureOf(rules, { withinMs: 2e9, signal: AbortSignal.timeout(50) })).code).toBe(
    'ERR_TIMEOUT',
  );
});

test('a member can reload during the final reload', async () => {
  const rules = (_, player) => (player.reloads === 1 ? player.reload() : 'done');
  expect(await resultOf(rules, DUEL)).toBe('done');
});

test('a member that leaves after a reload is replaced in the final one', async () => {
  const rules = (group, player) =>
    group.name === 'anna' && player.reloads > 0 ? player.leave() : player.reloads;
  expect((await failureOf(rules, DUEL)).message).toContain('ben after reload 1: 1');
});

test('an undefined option of the group has its default', async () => {
  const group = { f: undefined, quotaBytes: undefined };
  const hasQuota = (member) => member.status().quota.totalBytes > 0;
  expect(await resultOf(hasQuota, { members: DUEL.members, group })).toBe(true);
});
