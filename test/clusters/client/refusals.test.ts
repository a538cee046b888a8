import { describe, expect, test } from 'vitest';
import { rejection } from '../../kit/client.ts';
import { clientOf, KEY, member, NOW, type Shown } from './scripted.ts';

/** The error for a command that is signed while members show `before`, and refused while they show `after`. */
async function refusalOf(after: Shown, options = {}, before: Shown = {}) {
  const members = { others: member(before) };
  const { client } = clientOf(members, { lifetimeMs: 60_000, ...options });
  const signed = await client.sign(1);
  members.others = member({ index: 12, ...after });
  return rejection(client.send(signed));
}

test('the message of a refusal is passed on as unsigned, safe to print, and apart from what is proven', async () => {
  const error = await refusalOf({ outcome: { refused: 'no-funds', message: 'Zoë has 7 €\u001b[2J' } });
  expect(error).toMatchObject({ refused: 'no-funds', unsignedMessage: 'Zoë has 7 €\\u001b[2J' });
  expect(error.message + JSON.stringify(error.outcome)).not.toContain('Zoë');
  expect((await refusalOf({ outcome: { refused: 'no', message: {} } })).unsignedMessage).toBeUndefined();
});

test.each([
  ['expired', { now: NOW + 60_001 }],
  ['other-version', { version: 2 }],
])('"%s" invites another try only if it is the code of the machine', async (refused, later) => {
  expect(await refusalOf({ outcome: { refused } })).toMatchObject({ refused, retryable: false, hint: '' });
  expect(await refusalOf({ outcome: { refused }, ...later })).toMatchObject({ refused, retryable: true });
});

describe('a program that names its version of the rules', () => {
  test('works under that one', async () => {
    const { client } = clientOf({ others: member({ version: 2 }) }, { version: 2 });
    expect([(await client.submit(1)).version, (await client.get(KEY)).value]).toEqual([2, 30]);
  });

  test('signs for no later one, is not told to try again, and reads nothing', async () => {
    const later = { version: 2, outcome: { refused: 'other-version' } };
    const error = await refusalOf(later, { version: 1 }, later);
    expect(error).toMatchObject({ refused: 'other-version', retryable: false, outcome: { version: 1 } });
    expect(error.hint).toContain('out of date');
    const { client } = clientOf({ others: member(later) }, { version: 1 });
    expect(await rejection(client.get(KEY))).toMatchObject({
      code: 'ERR_CLUSTER_MISMATCH',
      retryable: false,
    });
  });

  test('waits for the members to change to it', async () => {
    const members = { others: member() };
    const { client } = clientOf(members, { version: 2 });
    for (const call of [() => client.submit(1), () => client.get(KEY)])
      expect(await rejection(call())).toMatchObject({
        code: 'ERR_NOT_READY',
        retryable: true,
        definite: true,
      });
    members.others = member({ version: 2, index: 12 });
    expect((await client.submit(1)).version).toBe(2);
  });
});
