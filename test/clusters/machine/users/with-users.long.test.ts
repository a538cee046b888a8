import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { checkRules } from '../../../../src/clusters/machine/executor/rules/check-rules.ts';
import { buildRules, openMachine, replicate } from '../../../../src/index.ts';
import { createTestCluster } from '../../../../src/testing.ts';
import { withUsers } from '../../../../src/users.ts';
import { ROOT } from '../../../kit/tree.ts';
import notes from './notes.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const WHO = { type: 'who' };
const refuses = (call: Promise<unknown>, refused: string) => expect(call).rejects.toMatchObject({ refused });
const refusesMember = (call: Promise<unknown>, code: string) => expect(call).rejects.toMatchObject({ code });
const pseudonymOf = ({ user }) => user.id.split(':')[1];
const vouch = (key: string, fields = {}) => ({
  type: '$users.vouch',
  user: 'a'.repeat(32),
  key,
  roles: [],
  claims: {},
  issuedAt: 1,
  lifeMs: HOUR_MS,
  ...fields,
});
const accept = (member: string, user = 'a'.repeat(32)) => ({ type: '$users.accept', member, user });
const keyNumbered = (number: number) => String(number).padStart(64, '0');

async function start(rules: unknown = notes) {
  const cluster = await createTestCluster({ ordered: true });
  onTestFinished(() => cluster.close());
  const members = await Promise.all(cluster.nodes.map((node) => replicate(node, rules)));
  const stored = () => members[0].list({ prefix: ['$users'] }).map(({ key }) => key[1]);
  return { cluster, members, stored };
}

test('agreed rules know the user in commands and queries, on every device, until the session ends', async () => {
  const { file, warnings } = await buildRules(join(ROOT, 'test/clusters/machine/users/notes.ts'));
  expect(warnings).toEqual([]);
  const cluster = await createTestCluster({ rules: { notes: file } });
  onTestFinished(() => cluster.close());
  const members = await Promise.all(cluster.nodes.map((node) => openMachine(node, 'notes')));
  const options = { member: 1, roles: ['writer'], claims: { name: 'Anna' } };
  const laptop = await cluster.signIn('anna', { ...options, sessionMs: HOUR_MS });
  const phone = await cluster.signIn('anna', options);
  expect(laptop.user).toMatchObject({ ...options, member: 'p1', id: expect.stringMatching(/^p1:\w{32}$/) });
  expect((await laptop.submit(WHO)).result).toEqual(laptop.user);
  await laptop.submit({ type: 'write', text: 'hello' });
  expect((await phone.query('note')).result).toBe('hello');
  const namesake = await cluster.signIn('anna', { member: 2 });
  expect((await namesake.query('note')).result).toBe(null);
  await refuses(namesake.submit({ type: 'write', text: '' }), 'not-allowed');
  expect((await cluster.client('stranger').submit(WHO)).result).toBe(null);
  expect(await members[1].submit(WHO)).toBe(null);
  await refuses(phone.submit({ type: 'write' }), 'invalid-command');

  // The most work that one command and one deadline can have must fit into their fuel.
  const roles = Array.from({ length: 16 }, (_, i) => String(i).padEnd(32, 'r'));
  const largest = { roles, claims: { name: '\0'.repeat(128) } };
  await Promise.all(Array.from({ length: 32 }, (_, i) => members[3].submit(vouch(keyNumbered(i), largest))));
  await members[3].submit({ type: '$users.revoke', user: 'a'.repeat(32) });
  await cluster.jump(HOUR_MS + MINUTE_MS);
  await refuses(laptop.submit(WHO), 'signed-out');
  expect((await phone.submit(WHO)).result).toEqual(phone.user);
  await cluster.jump(25 * HOUR_MS);
  await cluster.settle();
  expect(members[0].list({ prefix: ['$users', 'due'] })).toEqual([]);
});

describe('a session ends, and its watches with it', () => {
  test.each([
    ['at its time, in an idle cluster', (_, cluster) => cluster.jump(HOUR_MS + MINUTE_MS)],
    ['at sign-out', (anna) => anna.signOut()],
    ['when the operator revokes the user', (anna) => anna.revoke()],
  ])('%s', async (_, end) => {
    const { cluster } = await start();
    const anna = await cluster.signIn('anna', { sessionMs: HOUR_MS });
    const ben = await cluster.signIn('ben');
    const watch = anna.watch('note');
    await watch.next();
    const ended = refuses(watch.next(), 'signed-out');
    await end(anna, cluster);
    await ended;
    await refuses(anna.submit({ type: 'write', text: 'late' }), 'signed-out');
    expect((await anna.query('$users.me')).result).toBe(null);
    expect((await ben.submit(WHO)).result).toEqual(ben.user);
  });

  test("when the user's newer sessions displace it, and its key does not become a plain client's", async () => {
    const { cluster, members, stored } = await start();
    const [displaced, signedOut] = [await cluster.signIn('anna'), await cluster.signIn('anna')];
    await signedOut.signOut();
    await cluster.jump(16 * MINUTE_MS);
    const user = pseudonymOf(displaced);
    await Promise.all(
      Array.from({ length: 32 }, (_, i) => members[0].submit(vouch(keyNumbered(i), { user }))),
    );
    await cluster.jump(24 * HOUR_MS);
    for (const device of [displaced, signedOut]) {
      await refuses(device.submit({ type: 'write', text: 'late' }), 'signed-out');
      await refuses(device.query('note'), 'signed-out');
    }
    // The end of a displaced key's entry does not touch its next session.
    await members[0].submit(vouch(displaced.publicKey, { user, lifeMs: 3 * HOUR_MS }));
    const { result } = await displaced.submit(accept('p0', user));
    await cluster.jump(2 * HOUR_MS);
    expect((await displaced.submit(WHO)).result).toEqual(result);
    await cluster.jump(26 * HOUR_MS);
    await cluster.run(5_000);
    expect(stored()).toEqual(['member']);
  });

  test('also if its member is gone for good', async () => {
    const { cluster } = await start();
    const anna = await cluster.signIn('anna', { member: 3, sessionMs: HOUR_MS });
    cluster.crash(3);
    expect((await anna.submit(WHO)).result).toEqual(anna.user);
    await expect(cluster.signIn('ben', { member: 3 })).rejects.toThrow('member 3 is down');
    await cluster.jump(HOUR_MS + MINUTE_MS);
    await refuses(anna.query('note'), 'signed-out');
  });
});

test('a revoked user cannot sign in until restored, and a token opens one session', async () => {
  const { cluster, members } = await start();
  const [member] = members;
  const device = cluster.client('device');
  await member.submit(vouch(device.publicKey));
  const { result: first } = await device.submit(accept('p0'));
  await cluster.jump(MINUTE_MS);
  await member.submit(vouch(device.publicKey));
  expect((await device.submit(WHO)).result).toEqual(first);
  await device.submit({ type: '$users.signOut' });
  await refuses(device.submit(accept('p0')), 'not-vouched');
  await refusesMember(member.submit(vouch(device.publicKey)), 'token-used');

  await member.submit(vouch(device.publicKey, { issuedAt: 2 }));
  const user = 'a'.repeat(32);
  await member.submit({ type: '$users.revoke', user });
  await refuses(device.submit(accept('p0')), 'not-vouched');
  await cluster.jump(48 * HOUR_MS);
  await refusesMember(member.submit(vouch(device.publicKey, { issuedAt: 3 })), 'revoked');
  expect(member.query('_users.list', 'p0')).toEqual([{ id: `p0:${user}`, revoked: true, sessions: [] }]);
  await member.submit({ type: '$users.restore', user });
  await member.submit(vouch(device.publicKey, { issuedAt: 3 }));
  await cluster.jump(16 * MINUTE_MS);
  await refuses(device.submit(accept('p0')), 'not-vouched');
  await member.submit(vouch(device.publicKey, { issuedAt: 4 }));
  expect((await device.submit(accept('p0'))).result.id).toBe(first.id);
});

test('a member keeps to its first secret until it resets its ids', async () => {
  const { members } = await start();
  const using = (digit: string) => vouch(keyNumbered(Number(digit)), { fingerprint: digit.repeat(32) });
  await members[0].submit(using('1'));
  await members[1].submit(using('2'));
  await members[1].submit({ type: '$users.resetIds' });
  await refusesMember(members[0].submit(using('2')), 'other-secret');
  await members[0].submit({ type: '$users.resetIds' });
  await members[0].submit(using('2'));
});

describe('a faulty member', () => {
  test("gets neither another organisation's id, nor a key that is not its user's", async () => {
    const { cluster, members } = await start();
    const [liar, thief] = [members[3], cluster.client('thief')];
    const anna = await cluster.signIn('anna', { member: 1, roles: ['writer'], sessionMs: 24 * HOUR_MS });
    const user = pseudonymOf(anna);
    await liar.submit(vouch(thief.publicKey, { user, member: 'p1', id: anna.user.id }));
    await refuses(thief.submit(accept('p1', user)), 'not-vouched');
    expect((await thief.submit(accept('p3', user))).result).toMatchObject({ id: `p3:${user}`, member: 'p3' });
    await refusesMember(liar.submit(vouch(thief.publicKey, { user: anna.user.id })), 'invalid-command');

    const plain = cluster.client('plain');
    for (const { publicKey } of [anna, plain]) await liar.submit(vouch(publicKey, { user }));
    await refusesMember(liar.submit(accept('p3', user)), 'clients-only');
    await refusesMember(liar.submit({ type: '$users.signOut' }), 'clients-only');
    await liar.submit({ type: '$users.revoke', user });
    expect((await anna.submit(WHO)).result).toEqual(anna.user);
    expect((await plain.submit(WHO)).result).toBe(null);
    await refuses(thief.submit(vouch(thief.publicKey)), 'members-only');
    await refuses(thief.submit({ type: '$users.revoke', user }), 'members-only');
    const forged = { type: 'put', key: ['$users', 'key', plain.publicKey], value: anna.user };
    await refuses(plain.submit(forged), 'exception');
  });

  test('can make no long session, and no large one', async () => {
    const { members } = await start();
    for (const fields of [
      { lifeMs: 24 * HOUR_MS + 1 },
      { lifeMs: '5' },
      { key: 'revoked' },
      { roles: Array(17).fill('a') },
      { roles: ['a'.repeat(33)] },
      { roles: 'writer' },
      { claims: { email: 'not@asked.example' } },
      { claims: { name: 'a'.repeat(129) } },
      { claims: null },
      { issuedAt: null },
      { fingerprint: 'a'.repeat(33) },
    ])
      await refusesMember(members[3].submit(vouch(keyNumbered(0), fields)), 'invalid-command');
  });

  test('fills only its own share of the state, which is empty again after a day', async () => {
    const { cluster, members, stored } = await start();
    const flood = (from: number, count: number, user: string) =>
      Promise.all(
        Array.from({ length: count }, (_, i) => members[3].submit(vouch(keyNumbered(from + i), { user }))),
      );
    await flood(0, 32, 'a'.repeat(32));
    await refusesMember(flood(32, 1, 'a'.repeat(32)), 'too-many-sessions');
    await flood(32, 8, 'b'.repeat(32));
    await refusesMember(flood(40, 1, 'c'.repeat(32)), 'too-many-sessions');
    await cluster.signIn('anna');
    await cluster.jump(16 * MINUTE_MS);
    await flood(40, 32, 'a'.repeat(32));
    await cluster.settle();
    expect(stored().filter((kind) => kind === 'user')).toHaveLength(41);
    await cluster.jump(26 * HOUR_MS);
    await cluster.run(5_000);
    expect(stored()).toEqual(['member', 'member']);
  });
});

describe('the wrapped rules', () => {
  test('keep their deadlines, their public keys and their dry runs', async () => {
    const { cluster } = await start();
    const anna = await cluster.signIn('anna');
    const remind = { type: 'remind', inMs: MINUTE_MS };
    expect(await anna.dryRun(remind)).not.toHaveProperty('refused');
    await anna.submit(remind);
    await cluster.jump(2 * MINUTE_MS);
    expect((await anna.get(['open', 'reminder'])).value).toBe(true);
    await expect(anna.get(['$users', 'key', anna.publicKey])).rejects.toThrow('does not show');
  });

  test('cannot be made to forge a session later, or to lose a deadline', async () => {
    const key = ['$users', 'key', keyNumbered(1)];
    const attempt = (tx, name: string) => {
      try {
        tx.put(key, { id: 'p1:forged' });
      } catch {
        tx.put(['refused', name], true);
      }
    };
    const before = { clients: true, initial: (tx) => tx.put(key, 'planted'), transact: () => null };
    const migrate = (tx) => {
      tx.delete(key);
      attempt(tx, 'migrate');
    };
    const after = withUsers({
      clients: true,
      migrate,
      onTick: (tx, _now, { log }) => attempt(tx, `tick with ${typeof log}`),
      onWake: () => undefined,
      transact: (tx, name, { now }) => tx.wakeAt(now, [name]),
    });
    const { cluster, members, stored } = await start({ versions: { 1: before, 2: after } });
    await cluster.run(5_000);
    expect(stored()).toEqual([]);
    expect(members[0].list().map(({ key }) => key[1])).toEqual(['migrate', 'tick with function']);
    await refuses(cluster.client('plain').submit('$users'), 'exception');
    // Members tell by this text whether a migration has run before.
    expect(String(after.migrate)).toBe(String(migrate));
  });

  test('can follow a version without users, and migrate its state', async () => {
    const count = (tx, _, { from, user }) => {
      const key = ['count', user?.id ?? from];
      tx.put(key, (tx.get(key) ?? tx.get(['start'])) + 1);
      return tx.get(key);
    };
    const before = { clients: true, initial: (tx) => tx.put(['start'], 1), transact: count };
    const migrate = (tx) => tx.put(['start'], 10 * tx.get(['start']));
    const { cluster } = await start({ versions: { 1: before, 2: withUsers({ ...before, migrate }) } });
    await cluster.run(5_000);
    expect((await (await cluster.signIn('anna')).submit(null)).result).toBe(11);
    expect((await (await cluster.signIn('anna')).submit(null)).result).toBe(12);
    expect((await cluster.client('plain').submit(null)).result).toBe(11);
  });

  test('are checked like other rules, and show their edits', async () => {
    const rules = { clients: true, transact: () => 1 };
    expect(checkRules(notes).warnings).toEqual([]);
    expect(() => checkRules(withUsers({ ...rules, transact: async () => 1 }))).toThrow('asynchronous');
    expect(() => checkRules(withUsers({ ...rules, command: {} }))).toThrow('Standard Schema');
    expect(String(withUsers(rules).transact)).not.toBe(
      String(withUsers({ ...rules, transact: () => 2 }).transact),
    );
    expect(() => withUsers({ transact: () => 1 })).toThrow('clients: true');
    expect(() => withUsers({ versions: { 1: rules } })).toThrow('wrap each version');
    expect(() => withUsers(rules, { claim: ['name'] })).toThrow('no option "claim"');
    await expect((await start(rules)).cluster.signIn('anna')).rejects.toThrow('have no users');
  });
});
