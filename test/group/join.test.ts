// The public calls, in real time and with real files.
import { hash } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createMemoryRelay, deleteGroup, generateKey, joinGroup } from '../../src/group.ts';
import { temporaryFolder } from '../kit/folder.ts';
import { collect } from '../kit/groups.ts';

const keys = { dan: generateKey(), anna: generateKey(), cleo: generateKey(), ben: generateKey() };
const members = Object.fromEntries(Object.entries(keys).map(([name, { publicKey }]) => [name, publicKey]));

function stage(common = {}) {
  const transport = createMemoryRelay();
  const optionsOf = (name, own = {}) => ({
    name: 'test',
    members,
    key: keys[name],
    transport,
    ...common,
    ...own,
  });
  const start = async (name, own) => {
    const group = await joinGroup(optionsOf(name, own));
    onTestFinished(() => group.close());
    return group;
  };
  return {
    optionsOf,
    start,
    startAll: () => Promise.all(['anna', 'ben', 'cleo', 'dan'].map((name) => start(name))),
  };
}

const next = async (reader) => (await reader.next()).value;

test('members broadcast, order, agree and write in private', async () => {
  const all = await stage().startAll();
  const [anna, ben, cleo] = all;
  const readers = all.map((group) => ({
    ordered: collect(group.ordered()),
    secrets: collect(group.privateMessages()),
  }));
  const long = 'x'.repeat(1_048_576);
  await Promise.all([
    anna.sendPrivate('ben', 'one'),
    anna.sendPrivate('ben', long),
    anna.sendPrivate('anna', 'note'),
  ]);
  await Promise.all(all.map((group) => group.broadcast(`from ${group.name}`, { waitFor: 'ordered' })));
  await expect.poll(() => readers.map(({ ordered }) => ordered.texts.length)).toEqual([4, 4, 4, 4]);
  for (const { ordered } of readers) expect(ordered.texts).toEqual(readers[0].ordered.texts);
  expect(readers.map(({ secrets }) => secrets.texts)).toEqual([
    ['anna: note'],
    ['anna: one', `anna: ${long}`],
    [],
    [],
  ]);
  expect((await next(cleo.deliveries())).text()).toMatch(/^from /);

  const bits = await Promise.all(all.map((group) => group.agree('bit', true)));
  expect(bits.map(({ value }) => value)).toEqual([1, 1, 1, 1]);
  const values = await Promise.all(all.map((group) => group.agree('value', group.name)));
  expect(new Set(values.map(({ value }) => String(value))).size).toBe(1);
  expect(ben).toMatchObject({ name: 'ben', members: ['anna', 'ben', 'cleo', 'dan'], digest: anna.digest });

  await ben.drain();
  await expect(ben.broadcast('late')).rejects.toMatchObject({
    code: 'ERR_CLOSED',
    hint: expect.not.stringContaining('quorumcast'),
  });
  expect(await ben.close()).toEqual({ error: undefined, abandoned: 0, clean: true, leftBehind: [] });
  expect(await readers[1].ordered.ended).toBeUndefined();
  await expect.poll(() => anna.status().reasons).toEqual(['ben has closed']);
});

test('return() and a signal end a waiting reader, and concurrent reads resolve in order', async () => {
  const [anna] = await stage().startAll();
  const [returned, controller] = [anna.ordered(), new AbortController()];
  const waiting = [returned.next(), anna.privateMessages({ signal: controller.signal }).next()];
  await returned.return();
  controller.abort();
  expect((await Promise.all(waiting)).map(({ done }) => done)).toEqual([true, true]);

  const reader = anna.deliveries();
  const reads = [next(reader), next(reader)];
  for (const sent of [anna.sendPrivate('anna', 'hidden'), anna.broadcast('a'), anna.broadcast('b')])
    await sent;
  expect((await Promise.all(reads)).map(({ text }) => text())).toEqual(['a', 'b']);
});

test('a private message waits for the first connection to its recipient, and says so', async () => {
  const { start } = stage();
  const [anna] = await Promise.all(['anna', 'ben', 'cleo'].map((name) => start(name)));
  await anna.whenReady();
  const controller = new AbortController();
  const given = Uint8Array.of(49);
  const [first, aborted, third] = [{}, { signal: controller.signal }, {}].map((options, at) =>
    anna.sendPrivate('dan', at === 0 ? given : `${at + 1}`, options),
  );
  given[0] = 0;
  expect(anna.status().waitingFor).toEqual(['dan']);
  controller.abort();
  await expect(aborted).rejects.toMatchObject({ code: 'ERR_ABORTED' });
  const { texts } = collect((await start('dan')).privateMessages());
  await Promise.all([first, third]);
  await expect.poll(() => texts).toEqual(['anna: 1', 'anna: 3']);
});

describe('with a directory', () => {
  test('a member continues, sends a keyed message once, and is alone in its storage', async () => {
    const storage = temporaryFolder();
    const { start, startAll, optionsOf } = stage({ storage });
    const [anna, ben] = await startAll();
    const send = (group) =>
      Promise.all([
        group.broadcast('once', { idempotencyKey: 'a' }),
        group.sendPrivate('ben', 'secret', { idempotencyKey: 'b', waitFor: 'ordered' }),
      ]);
    const before = await send(anna);
    await expect(start('anna')).rejects.toMatchObject({ code: 'ERR_DATA_DIR_LOCKED' });
    await expect(deleteGroup(optionsOf('anna'))).rejects.toMatchObject({ code: 'ERR_DATA_DIR_LOCKED' });
    await Promise.all([anna.close(), ben.close()]);

    const again = await start('anna');
    expect((await send(again)).map(({ seq }) => seq)).toEqual(before.map(({ seq }) => seq));
    await expect(again.sendPrivate('ben', 'other', { idempotencyKey: 'b' })).rejects.toMatchObject({
      code: 'ERR_IDEMPOTENCY_CONFLICT',
    });
    expect((await next((await start('ben')).privateMessages())).text()).toBe('secret');

    await again.close();
    await deleteGroup(optionsOf('anna'));
    expect(readdirSync(storage).map((name) => name.split('-')[0])).toEqual([
      'ben',
      'cleo',
      'dan',
      ...Array(4).fill('settings'),
    ]);
  });

  test.each([
    ['damaged', (path) => writeFileSync(path, readFileSync(path, 'utf8').replace(/\n./, '\nx'))],
    ['missing', (path) => rmSync(path)],
  ])('a %s file of keys is named, and the storage is free again', async (word, spoil) => {
    const storage = temporaryFolder();
    const { start } = stage({ storage });
    const anna = await start('anna');
    await anna.broadcast('x');
    await anna.close();
    spoil(join(storage, readdirSync(storage)[0], 'message-keys'));
    for (const _ of [1, 2])
      await expect(start('anna')).rejects.toMatchObject({
        code: 'ERR_STORAGE_CORRUPT',
        message: expect.stringContaining(word),
      });
  });
});

const { dan: _, ...three } = members;

test.each([
  [{ transprot: 1 }, 'ERR_USAGE', /no option "transprot"/],
  [{ name: '' }, 'ERR_CONFIG', /`name`/],
  [{ members: Object.values(members) }, 'ERR_CONFIG', /`members` must be an object/],
  [{ members: { ...members, Eve: members.dan } }, 'ERR_CONFIG', /"Eve" cannot be the name/],
  [{ members: { ...members, eve: members.dan } }, 'ERR_CONFIG', /dan and eve have the same key/],
  [{ members: { ...members, eve: '00'.repeat(32) } }, 'ERR_CONFIG', /key of eve/],
  [{ members: keys }, 'ERR_CONFIG', /key of anna/],
  [{ members: three }, 'ERR_CONFIG', /withstands no faulty member/],
  [{ f: 2 }, 'ERR_CONFIG', /`f` must be an integer from 0 to 1/],
  [{ key: generateKey() }, 'ERR_NOT_A_MEMBER', /does not list this key/],
  [{ key: { publicKey: members.anna, sign: keys.ben.sign } }, 'ERR_IDENTITY', /do not match/],
  [{ storage: 'IndexedDB' }, 'ERR_CONFIG', /`storage`/],
  [{ storage: 'indexeddb' }, 'ERR_CONFIG', /only in browsers/],
  [{ validateValue: async () => true }, 'ERR_CONFIG', /not async/],
  [{ packetBytes: 100 }, 'ERR_CONFIG', /`packetBytes`/],
  [{ transport: { send() {} } }, 'ERR_CONFIG', /`transport`/],
  [
    {
      transport: { send() {}, listen() {} },
      storage: 'memory',
      quotaBytes: Number.POSITIVE_INFINITY,
      payloadBytes: 2 ** 20,
    },
    'ERR_CONFIG',
    /must return a function/,
  ],
])('invalid options are refused: %#', async (own, code, message) => {
  await expect(stage().start('anna', own)).rejects.toMatchObject({
    code,
    message: expect.stringMatching(message),
  });
});

test('invalid calls are refused, and send nothing', async () => {
  const anna = await stage({ members: { anna: members.anna }, f: 0, payloadBytes: 1_024 }).start('anna');
  const reserved = Uint8Array.of(0xff, 0x71, 0x75, 0x6f, 0x72, 0x75, 0x6d, 0xfe, 0x81);
  for (const [call, code] of [
    [anna.broadcast('é'.repeat(513)), 'ERR_PAYLOAD_TOO_LARGE'],
    [anna.sendPrivate('anna', new Uint8Array(1_025)), 'ERR_PAYLOAD_TOO_LARGE'],
    [anna.broadcast({}), 'ERR_USAGE'],
    [anna.broadcast('x', { waitFor: 'certified' }), 'ERR_USAGE'],
    [anna.broadcast(reserved), 'ERR_USAGE'],
    [anna.sendPrivate('ana', 'x'), 'ERR_USAGE'],
    [anna.sendPrivate('anna', 'x', { key: 'k' }), 'ERR_USAGE'],
  ].map(([call, code]) => [call.catch((error) => error), code]))
    expect(await call).toMatchObject({ code });
  expect(await anna.sendPrivate('anna', reserved)).toEqual({ seq: 1 });
  expect((await next(anna.privateMessages())).payload).toEqual(reserved);
});

test('the status names a transport without connection first, and errors name nothing that only nodes have', async () => {
  const status = () => ({ connected: false, reason: 'refused\u001b[2J' });
  const anna = await stage().start('anna', { transport: { ...createMemoryRelay(), status } });
  expect(anna.status().reasons[0]).toBe('the transport is not connected: refused\\u001b[2J');
  await expect(anna.whenReady({ signal: AbortSignal.timeout(1) })).rejects.toMatchObject({
    hint: expect.stringContaining('status()'),
  });
  expect(() => anna.ordered({ form: 'now' })).toThrow('ordered has no option');
  expect(() => anna.addEventListener('skipped', () => {})).toThrow('an event cannot be "skipped"');
});

test('a reader does not begin later than the first message unless it is told to', async () => {
  const anna = await stage({ members: { anna: members.anna }, f: 0, retentionBytes: 2 ** 23 }).start('anna');
  await anna.sendPrivate('anna', 'note');
  for (let count = 0; count < 10; count += 1)
    await anna.broadcast(new Uint8Array(2 ** 20), { waitFor: 'ordered' });
  for (const read of [anna.deliveries, anna.ordered, anna.privateMessages])
    await expect(read().next()).rejects.toMatchObject({
      code: 'ERR_RETENTION',
      hint: expect.stringContaining('retentionBytes'),
    });
  expect((await next(anna.deliveries({ from: 'start' }))).seq).toBeGreaterThan(1);
});

test('the digest is that of version 1, whatever the order of the members', async () => {
  const key = { ...keys.anna };
  const digestOf = async (list) =>
    (await stage().start('anna', { members: Object.fromEntries(list), key })).digest;
  const lines = Object.entries(members)
    .toSorted()
    .map(([name, publicKey]) => `${name} ${publicKey}\n`);
  const hashes = ['test', lines.join(''), '1', '1048576'].map((text) => hash('sha256', text, 'buffer'));
  const expected = hash('sha256', Buffer.concat([Buffer.from('quorumcast/group/1\0'), ...hashes]));
  expect(await digestOf(Object.entries(members))).toBe(expected);
  expect(await digestOf(Object.entries(members).toReversed())).toBe(expected);
});
