import { expect, onTestFinished, test } from 'vitest';
import { createMemoryRelay, generateKey, joinGroup } from '../../../src/group.ts';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';
import { UNANIMOUS } from './table.ts';

test('two members of `joinGroup` draw the same bytes, and `agree` points to `gather`', async () => {
  const keys = [generateKey(), generateKey()];
  const members = { anna: keys[0].publicKey, ben: keys[1].publicKey };
  const options = { name: 'duel', members, transport: createMemoryRelay(), unanimous: true };
  const groups = await Promise.all(keys.map((key) => joinGroup({ ...options, key })));
  onTestFinished(() => Promise.all(groups.map((group) => group.close({ timeoutMs: 0 }))));
  const [one, other] = await Promise.all(groups.map((group) => group.random('die')));
  expect(one).toEqual(other);
  for (const value of [1, 'bytes'])
    await expect(groups[0].agree('x', value)).rejects.toMatchObject({
      code: 'ERR_USAGE',
      message: expect.stringContaining('`gather`'),
    });
});

test.each([
  [4, { unanimous: true, f: 1 }, '`f` can only be 0'],
  [2, { unanimous: 'yes' }, 'true or false'],
  [2, { unanimous: false }, 'docs/guides/unanimous.md'],
])('%i members cannot have the options %j', async (n, options, text) => {
  const { code, message, hint } = await new GroupWorld(n, 1).start(0, options).catch((error) => error);
  expect([code, message + hint]).toEqual(['ERR_CONFIG', expect.stringContaining(text)]);
});

test.each([
  [1, UNANIMOUS, { absent: 0, liars: 0 }],
  [7, UNANIMOUS, { absent: 0, liars: 6 }],
  [3, { f: 0 }, { absent: 0, liars: 0 }],
  [7, {}, { absent: 2, liars: 2 }],
])('%i members with %j tolerate %j, and say so after the close too', async (n, options, tolerates) => {
  const world = new GroupWorld(n, 1);
  const { group } = await world.start(0, options);
  const before = group.status();
  await world.wait(group.close());
  for (const status of [before, group.status()])
    expect([status.tolerates, status.unanimous]).toEqual([tolerates, options.unanimous]);
});

test('members of different modes are kept apart, and both are told why', async () => {
  const world = new GroupWorld(2, 1);
  const both = [await world.start(0, UNANIMOUS), await world.start(1, { f: 0 })];
  await world.pass(5_000);
  expect(both.map(({ group }) => group.status().reasons.at(-1))).toEqual([
    'p01 has other settings: unanimous',
    'p00 has other settings: unanimous',
  ]);
});
