import { expect, test } from 'vitest';
import { rejection } from '../../kit/client.ts';
import { clientOf, down, except, KEY, member, NOW, type Shown } from './scripted.ts';

const problem = (code: string, status: number) => Response.json({ code, detail: code }, { status });

/** A member that says that the key has no value, and that it cannot prove that. */
const stating = (shown: Shown = {}) =>
  except('/proof', async (url, init) => {
    if (!url.searchParams.has('unproven')) return problem('ERR_FORBIDDEN', 403);
    const { receipt } = await (await member(shown)(url, init)).json();
    return Response.json({ proof: '', receipt });
  });

const refusing = except('/proof', () => problem('ERR_FORBIDDEN', 403));

test('f+1 members are enough for an absence, which is marked as unproven', async () => {
  const { client } = clientOf({ a: down, b: refusing, others: stating() });
  expect(await client.get(KEY)).toMatchObject({ value: undefined, unproven: true, proof: '', index: 9 });
});

test('f members cannot hide a value', async () => {
  const read = await clientOf({ a: stating(), others: member() }).client.get(KEY);
  expect([read.value, read.unproven]).toEqual([30, undefined]);
});

test.each([
  ['the others refuse', refusing],
  ['the others have an old state', stating({ now: NOW - 3_600_000 })],
])('the word of f members is not enough if %s', async (_, others) => {
  const { client } = clientOf({ a: stating(), others }, { timeoutMs: 500, patienceMs: 50, maxAgeMs: 60_000 });
  expect((await rejection(client.get(KEY))).code).toMatch(/ERR_UNVERIFIED|ERR_TIMEOUT/);
});

test('a client with too few URLs is told how many it needs', async () => {
  const { client } = clientOf({ a: stating() }, { urls: ['http://a'] });
  expect(await rejection(client.get(KEY))).toMatchObject({
    code: 'ERR_UNVERIFIED',
    hint: expect.stringContaining('urls at least 2'),
  });
});

test('the answer claims the oldest of the seals, and later reads include the newest', async () => {
  const { client } = clientOf({ a: stating({ index: 12 }), b: stating({ index: 10 }), others: refusing });
  expect([(await client.get(KEY)).index, client.memory()]).toEqual([10, expect.stringMatching(/\b12\b/)]);
});
