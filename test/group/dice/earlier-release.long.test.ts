// Release 0.9.0 takes the draw of a question for a plain one.
import { createRequire } from 'node:module';
import { expect, test } from 'vitest';
import { toHex } from '../../../src/base/bytes.ts';
import { ask } from '../../../src/group.ts';
import { fillLogs, withHardship } from '../../../src/lab/campaigns/groups/hardships.ts';
import { buildOf } from '../../released/checkout.mjs';
import { RELEASES } from '../../released/releases.mjs';
import { AT_ONCE, cheat, roll, sameResult, seated, watch } from './table.ts';

const load = createRequire(`${await buildOf(RELEASES.find(({ version }) => version === '0.9.0').commit)}/`);
const code = load('./dist/lab/campaigns/groups/world.js').NODE_CODE;

test.each([2, 4])('among %i it reveals nothing, and keeps the draw for a later release', async (n) => {
  const { world, members, reload } = await seated(n, { shrink: (plan) => withHardship(plan, 'retention') });
  const { terms, die, move } = cheat(members.pop(), 'move');
  for (const member of members) roll(member, 'move', terms);
  await world.pass(2_000);
  await reload(0, { code });
  await world.pass(2_000);
  await fillLogs(world, members);
  expect((await reload(0, { code })).parts.node.store.firstNumber).toBeGreaterThan(1);
  await world.pass(8_000);
  expect(die).toEqual({});
  move();
  const { random } = await sameResult(world, [roll(await reload(0), 'move', terms)]);
  expect(await sameResult(world, [die])).toEqual(random);
});

test('it gets the same answers and plain draws as three members that pass the option', async () => {
  const { world, members, reload } = await seated(4, { quotaBytes: 2 ** 20 });
  await sameResult(
    world,
    members.map((member) => roll(member, 'first', AT_ONCE)),
  );
  const { group } = await reload(0, { code });
  const plain = watch(ask(group, 'move', { ...AT_ONCE, timeoutMs: 60_000 }));
  const result = await sameResult(
    world,
    members.slice(1).map((member) => roll(member, 'move', AT_ONCE)),
  );
  expect(result).toMatchObject(await sameResult(world, [plain]));
  await sameResult(
    world,
    members.map((member) => watch(member.group.random('move'))),
  );
});

test.each([2, 4])('among %i, questions without the option have its messages and results', async (n) => {
  async function play(options) {
    const { world, members } = await seated(n, { ...options, quotaBytes: 2 ** 20, disk: 'memory' });
    const results = [];
    for (const terms of [AT_ONCE, { ...AT_ONCE, sealed: true }, { from: ['p01'] }]) {
      const calls = members.map(({ group }) =>
        ask(group, `${results.length}`, { ...terms, timeoutMs: 2_000 }),
      );
      results.push(await world.wait(Promise.all(calls)));
    }
    await world.pass(1_000);
    // Packets are not compared, since acknowledgements leave at other moments.
    const stored = await members[0].parts.node.store.deliveries(1, 1_000, 2 ** 20);
    expect(stored.length).toBeGreaterThan(n);
    return [results, stored.map(({ sender, payload }) => `${sender} ${toHex(payload)}`).sort()];
  }
  expect(await play({})).toStrictEqual(await play({ code }));
});
