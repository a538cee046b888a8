import { inspect } from 'node:util';
import { expect, test } from 'vitest';
import { createClient, generateKey, loadKey } from '../../../src/client.ts';
import { rejection } from '../../kit/client.ts';
import { clientOf, member } from './scripted.ts';

const OPTIONS = {
  digest: 'ab'.repeat(32),
  urls: ['http://member'],
  fetch: () => Promise.reject(new Error('down')),
};
const usage = (message: string) =>
  expect.objectContaining({ code: 'ERR_USAGE', message: expect.stringContaining(message) });

test('a key that was saved signs the same, also after an editor has saved it again', () => {
  const key = generateKey();
  const message = Uint8Array.of(1, 2, 3);
  for (const saved of [key.save(), Buffer.from(`\ufeff${key.save().replace('\n', '\r\n')}`, 'utf16le')]) {
    expect(loadKey(saved).publicKey).toBe(key.publicKey);
    expect(loadKey(saved).sign(message)).toEqual(key.sign(message));
  }
  expect(generateKey().publicKey).not.toBe(key.publicKey);
});

test.each([new ArrayBuffer(64), 'ab'.repeat(64), undefined])(
  'a key that returns %o as its signature is refused',
  async (signature) => {
    const key = { publicKey: generateKey().publicKey, sign: async () => signature };
    const { client } = clientOf({ others: member() }, { key });
    expect(await rejection(client.sign({ add: 1 }))).toEqual(usage('must return a Uint8Array of 64 bytes'));
  },
);

test('the secret of a key shows in no log and no error', () => {
  const key = generateKey();
  const { seed } = JSON.parse(key.save());
  expect(inspect([key, createClient({ ...OPTIONS, key })], { depth: 9 }) + JSON.stringify(key)).not.toContain(
    seed,
  );
  const changed = key.save().replace(seed, seed.slice(1) + (seed[0] === seed[1] ? 'x' : seed[0]));
  for (const damaged of [changed, key.save().slice(0, -9), key.save().replace(':1,', ':2,'), '', null])
    expect(() => loadKey(damaged)).toThrow(
      expect.objectContaining({
        code: 'ERR_IDENTITY',
        message: expect.not.stringContaining(seed.slice(1, 20)),
      }),
    );
});

test.each([
  [{ digest: '50BP-1FBZ-QETX' }, '64 hexadecimal'],
  [{ urls: [] }, 'list of URLs'],
  [{ urls: 'http://member' }, 'list of URLs'],
  [{ urls: ['localhost:7490'] }, 'urls[0]'],
  [{ urls: { acme: 'https://me:secret@member' } }, 'urls[acme]'],
  [{ urls: ['http://member', 'http://member:80/'] }, 'twice'],
  [{ machine: '../status' }, 'machine name'],
  [{ key: generateKey().save() }, 'not a signing key'],
  [{ version: 0 }, 'version'],
  [{ fetch: {} }, 'fetch'],
  [{ lifetimeMs: 600_001 }, 'lifetimeMs'],
  [{ timeoutMs: Number.POSITIVE_INFINITY }, 'timeoutMs'],
  [{ maxAgeMs: Number.NaN }, 'maxAgeMs'],
  [{ memory: createClient(OPTIONS).memory().replace('"index":0', '"index":9') }, 'memory'],
  [{ url: 'http://member' }, 'no option "url"'],
])('createClient refuses %o', (wrong, message) => {
  expect(() => createClient({ ...OPTIONS, ...wrong })).toThrow(usage(message));
});

test('calls refuse what no member would take, and ask nobody', async () => {
  const client = createClient({ ...OPTIONS, key: generateKey(), fetch: () => expect.fail('it has asked') });
  await expect(createClient(OPTIONS).submit({})).rejects.toEqual(usage('needs a key'));
  await expect(client.submit({ when: new Date() })).rejects.toEqual(usage('["when"] is a Date'));
  await expect(client.submit('x'.repeat(70_000))).rejects.toEqual(usage('at most'));
  await expect(client.submit({}, { idempotencyKey: 'k' })).rejects.toEqual(usage('no option'));
  await expect(client.send({ command: {} })).rejects.toEqual(usage('signed command'));
  await expect(client.get('balance')).rejects.toEqual(usage('a key is an array'));
  expect(() => client.ordered({ from: 0 })).toThrow(usage('counts from 1'));
});

test('if no member can be reached, a command that was never sent is known to have had no effect', async () => {
  const error = await rejection(createClient({ ...OPTIONS, key: generateKey(), timeoutMs: 5 }).submit({}));
  expect(error).toMatchObject({ code: 'ERR_UNREACHABLE', definite: true, retryable: true });
  expect(error.faults).toEqual([{ member: 'http://member', kind: 'unreachable', detail: 'down' }]);
});
