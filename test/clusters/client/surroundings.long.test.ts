import { describe, expect, test } from 'vitest';
import { notFound, rejection } from '../../kit/client.ts';
import { atFirst, clientOf, down, except, KEY, member, NOW } from './scripted.ts';

const HOUR_MS = 3_600_000;
const forbidden = () => Response.json({ code: 'ERR_FORBIDDEN', detail: 'not shown' }, { status: 403 });
const page = (text: string) => () => new Response(text, { headers: { 'content-type': 'text/html' } });

describe('one correct member is enough', () => {
  test.each([
    ['do not show the key', except('/proof', forbidden)],
    ['have left their web servers behind', () => new Response('gone', { status: 404 })],
    ['do not know the cluster', notFound],
  ])('if it is the last, and the others %s', async (_, others) => {
    expect(await clientOf({ d: member(), others }).client.get(KEY)).toMatchObject({ value: 30, member: 'd' });
  });

  test('if it turns the call down at first, while a liar holds it', async () => {
    const holding = () => new Promise<Response>(() => undefined);
    const members = {
      a: except('/proof', holding),
      d: except('/proof', atFirst(1, forbidden)),
      others: except('/proof', forbidden),
    };
    expect((await clientOf(members, { patienceMs: 1 }).client.get(KEY)).value).toBe(30);
  });

  test('and if all turn the call down, it fails at once', async () => {
    const error = await rejection(clientOf({ others: except('/proof', forbidden) }).client.get(KEY));
    expect(error).toMatchObject({ code: 'ERR_UNVERIFIED', retryable: false });
    expect(error.faults).toHaveLength(4);
  });
});

// These mostly wait for the client's pauses between attempts.
describe.concurrent.each([
  ['a 404 of a proxy', () => new Response('no route', { status: 404 })],
  ['a 403 of a gateway', () => Response.json({ code: 'AccessDenied' }, { status: 403 })],
  ['a redirect', () => new Response(null, { status: 302 })],
  ['the page of a portal', page('<p>log in')],
  ['a long page', page(' '.repeat(1_100_000))],
  ['an empty answer', () => new Response('')],
  ['other JSON', () => Response.json({ ok: true })],
  ['a `fetch` that returns no response', async () => undefined],
])('%s', (_, trouble) => {
  test('is nobody’s lie, and calls go on after it', async () => {
    for (const route of ['cluster.json', '/seal', '/commands']) {
      const { client, faults } = clientOf({ others: except(route, atFirst(4, trouble)) });
      expect((await client.submit(1)).result).toBe(30);
      expect([...new Set(faults.map(({ kind }) => kind))]).toEqual(['unreachable']);
    }
  });

  test('is nobody’s lie in the place of a tile either', async () => {
    const { client, faults } = clientOf({ others: except('tile/0/000.p/5', atFirst(4, trouble)) });
    expect((await client.ordered().next()).value.index).toBe(1);
    expect([...new Set(faults.map(({ kind }) => kind))]).toEqual(['unreachable']);
  });
});

test('the 404 of proxies is not taken for an empty record', async () => {
  const trouble = atFirst(4, () => new Response('', { status: 404 }));
  const end = new AbortController();
  let polls = 0;
  const counted = (url, init) => {
    polls += 1;
    if (polls > 12) end.abort();
    return trouble(url, init);
  };
  const { client } = clientOf({ others: except('/checkpoint', counted) });
  expect((await client.ordered({ from: 'now', pollMs: 1, signal: end.signal }).next()).done).toBe(true);
});

test('members that start their machine late are asked again for a command', async () => {
  const { client } = clientOf({ others: except('/commands', atFirst(4, notFound)) });
  expect((await client.submit(1)).result).toBe(30);
});

test('members are told to wait for the outcome, also under a path of a proxy', async () => {
  const honest = member();
  const proxy = (url, init) => honest(new URL(url.href.replace('/members/p0/', '/')), init);
  const { client, asked } = clientOf({ a: proxy }, { urls: ['http://a/members/p0/'], timeoutMs: 700_000 });
  await client.submit(1);
  expect(asked.at(-1).href).toBe('http://a/members/p0/v1/machines/counter/commands?timeout=50000ms');
});

describe.each([
  ['ahead', HOUR_MS],
  ['behind', -HOUR_MS],
])('with a clock that is an hour %s', (_, offMs) => {
  const options = { clock: () => NOW + offMs, maxAgeMs: 30_000, lifetimeMs: 60_000 };

  test('it reads and signs, and refuses the old state of a liar', async () => {
    const a = member({ now: NOW - 60_000, index: 3, value: 1 });
    const { client, named } = clientOf({ a, others: member() }, options);
    expect((await client.get(KEY)).value).toBe(30);
    expect((await client.sign(1)).expires - NOW).toBeGreaterThanOrEqual(60_000);
    expect(named()).toEqual(['a stale']);
  });

  test('one member is enough for a command', async () => {
    expect((await clientOf({ d: member(), others: down }, options).client.submit(1)).result).toBe(30);
  });
});

test('a clock that jumps ahead between two calls fails neither', async () => {
  let now = NOW;
  const { client, faults } = clientOf({ others: member() }, { clock: () => now, maxAgeMs: 10_000 });
  await client.get(KEY);
  now += 20_000;
  expect([(await client.get(KEY)).value, faults]).toEqual([30, []]);
});

describe('when the agreed time jumps ahead by an hour', () => {
  const options = { maxAgeMs: 30_000, lifetimeMs: 60_000 };

  test('to the clock of the device, as after a sleep, the next command has the new time', async () => {
    const members = { others: member({ now: NOW - HOUR_MS }) };
    const { client } = clientOf(members, options);
    expect((await client.sign(1)).expires).toBeLessThan(NOW);
    members.others = member({ index: 10 });
    expect((await client.sign(1)).expires).toBe(NOW + 60_000);
  });

  test('past the clock of the device, only one command fails', async () => {
    const members = { others: member() };
    const { client, asked } = clientOf(members, options);
    await client.submit(1);
    const forgotten = () => Response.json({ code: 'ERR_RETENTION', detail: 'expired' }, { status: 410 });
    members.others = except('/commands', forgotten, member({ now: NOW + HOUR_MS, index: 10 }));
    expect(await rejection(client.submit(1))).toMatchObject({ code: 'ERR_UNVERIFIED', definite: false });
    expect((await client.sign(1)).expires).toBe(NOW + HOUR_MS + 60_000);
    const requests = asked.length;
    await client.sign(1);
    expect(asked).toHaveLength(requests);
  });
});

test('a client that has read under new rules signs for them', async () => {
  const members = { others: member() };
  const { client } = clientOf(members);
  expect((await client.sign(1)).version).toBe(1);
  members.others = member({ version: 2, index: 10 });
  await client.get(KEY);
  expect((await client.sign(1)).version).toBe(2);
});

test('a liar that replays old seals cannot pass them off as a wrong clock', async () => {
  const end = new AbortController();
  const old = member({ now: NOW - HOUR_MS });
  const a = except(
    '/proof',
    atFirst(1, old, (url, init) => end.abort() ?? old(url, init)),
    old,
  );
  const { client } = clientOf({ a, others: down }, { maxAgeMs: 30_000 });
  expect((await rejection(client.get(KEY, { signal: end.signal }))).code).toBe('ERR_ABORTED');
});

test('with a clock that is behind, a seal that a liar repeats still grows old', async () => {
  const end = new AbortController();
  let now = NOW - HOUR_MS;
  const members = { others: member() };
  const { client } = clientOf(members, { clock: () => now, maxAgeMs: 30_000 });
  await client.get(KEY);
  now += 600_000;
  const old = member();
  const a = except(
    '/proof',
    atFirst(1, old, (url, init) => end.abort() ?? old(url, init)),
  );
  Object.assign(members, { a, others: down });
  expect((await rejection(client.get(KEY, { signal: end.signal }))).code).toBe('ERR_ABORTED');
});

test('nothing is signed while the cluster stands still', async () => {
  const end = new AbortController();
  const still = member({ now: NOW - HOUR_MS, standsStill: true });
  const others = except(
    '/seal',
    atFirst(16, still, (url, init) => end.abort() ?? still(url, init)),
  );
  const { client } = clientOf({ others }, { maxAgeMs: 30_000 });
  expect(await rejection(client.submit(1, { signal: end.signal }))).toMatchObject({ definite: true });
});
