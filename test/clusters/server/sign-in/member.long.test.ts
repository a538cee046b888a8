// Signing in at real members over HTTP, and the operator's commands.

import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { portableSha256 } from '../../../../src/base/crypto/digest.ts';
import { signInVariables } from '../../../../src/cli/dev/sign-in.ts';
import { examineSignIn } from '../../../../src/cli/doctor/sign-in.ts';
import { createClient, generateKey } from '../../../../src/client.ts';
import { OwnMember } from '../../../../src/clusters/client/sign-in/own-member.ts';
import { loadConfig } from '../../../../src/clusters/server/config/load.ts';
import { replicate, servePublic } from '../../../../src/index.ts';
import { signInNonce } from '../../../../src/proof/sign-in.ts';
import { withUsers } from '../../../../src/users.ts';
import { quorumcast, temporaryFolder } from '../../../kit/cli.ts';
import { patientFetch } from '../../../kit/client.ts';
import { TestCluster } from '../../../kit/node.ts';
import { serveOpen } from '../../../kit/open-http.ts';
import { until } from '../../../kit/until.ts';
import notes from '../../machine/users/notes.ts';
import { startProvider } from './provider.ts';

/** Only a request that waits takes a timeout. */
const signInFetch = (url, init) => (init.method === 'GET' ? fetch : patientFetch)(url, init);
const SALT = '5'.repeat(32);

/** A cluster of one member, with new keys and nothing stored. */
async function startMember(provider) {
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  const machine = await replicate(node, notes);
  await replicate(node, { ...notes, name: 'other' });
  const folder = temporaryFolder();
  const logged: unknown[] = [];
  const log = (...line) => logged.push(line);
  const logger = { debug: log, info: log, warn: log, error: log };
  const operator = await serveOpen(node, { listen: '127.0.0.1:0' });
  let files = 0;
  /** Opens another listener, which knows as little as a member that has restarted. */
  async function listen(secret = 'a'.repeat(64), more = {}) {
    const secretFile = join(folder, `secret${files++}`);
    writeFileSync(secretFile, `\ufeff${secret}\r\n`);
    chmodSync(secretFile, 0o400);
    const signIn = {
      issuer: provider.issuer,
      audience: 'page',
      secretFile,
      roles: { Staff: ['writer'] },
      ...more,
    };
    const { address } = await servePublic(node, { listen: '127.0.0.1:0', logger, signIn, rate: 1_000 });
    const url = `http://${address}`;
    const configFile = `${secretFile}.json`;
    writeFileSync(
      configFile,
      JSON.stringify({
        http: { listen: operator.address },
        public: { listen: address, origins: ['*'] },
        signIn,
      }),
    );
    const own = (name = 'notes') => new OwnMember(node.name, url, name, signInFetch);
    async function device(claims = {}, binding = {}, machine = 'notes') {
      const key = generateKey();
      const digest = Buffer.from(node.chain()[0].definition.digest).toString('hex');
      const client = createClient({ digest, urls: [url], machine, key, fetch: patientFetch });
      const { log } = await client.sign(null);
      const nonce = signInNonce(portableSha256, {
        log,
        member: node.name,
        client: key.publicKey,
        salt: SALT,
        ...binding,
      });
      const token = await provider.token({ nonce, ...claims });
      const signIn = async (at = own(machine)) => {
        const user = await at.vouch(token, key, SALT);
        return (await client.submit({ type: '$users.accept', member: node.name, user })).result;
      };
      return { key, client, token, log, signIn };
    }
    return {
      url,
      own,
      device,
      users: (...args) => quorumcast(['users', ...args], { env: { QUORUMCAST_CONFIG: configFile } }),
      async doctor() {
        const { config } = await loadConfig({ cwd: folder, env: {}, flags: {}, file: configFile });
        return (await examineSignIn(config, node.name))
          .map(({ level, message }) => `${level} ${message}`)
          .join('\n');
      },
    };
  }
  return { node, machine, listen, logged, folder };
}

async function start() {
  const provider = await startProvider();
  onTestFinished(provider.close);
  return { provider, ...(await startMember(provider)) };
}

const refuses = (call: Promise<unknown>, reason: string) => expect(call).rejects.toMatchObject({ reason });

test('a token works for one key, member, cluster and machine, and for one session', async () => {
  const { node, machine, listen, logged } = await start();
  const { device, own, url } = await listen();
  const anna = await device({ name: 'Anna Lee', email: 'anna@acme.example' });
  await refuses(own().vouch(anna.token, generateKey(), SALT), 'token');
  await refuses(own().vouch(anna.token, { ...generateKey(), publicKey: anna.key.publicKey }, SALT), 'token');
  await refuses(anna.signIn(own('other')), 'token');
  for (const binding of [{ member: 'globex' }, { log: `other-${anna.log}` }])
    await refuses((await device({}, binding)).signIn(), 'token');
  await expect(own().vouch('x'.repeat(20_000), anna.key, SALT)).rejects.toThrow('too long');
  await expect(new OwnMember('globex', url, 'notes', signInFetch).provider()).rejects.toThrow(
    `leads to ${node.name}`,
  );

  const user = await anna.signIn();
  expect(user).toEqual({
    id: expect.any(String),
    member: node.name,
    roles: ['writer'],
    claims: {},
    endsAt: expect.any(Number),
  });
  expect((await (await device()).signIn()).id).toBe(user.id);
  expect((await (await device({ sub: 'ben' })).signIn()).id).not.toBe(user.id);
  await anna.client.submit({ type: '$users.signOut' });
  await refuses(anna.signIn((await listen()).own()), 'token-used');
  expect(JSON.stringify([logged, machine.list()])).not.toMatch(/eyJ|anna/i);

  const sharing = await listen(undefined, { shareClaims: ['name', 'email'] });
  const named = await sharing.device({ name: 'Anna Lee', email: 'anna@acme.example' });
  expect((await named.signIn()).claims).toEqual({ name: 'Anna Lee' });
  await replicate(
    node,
    withUsers({ name: 'mail', clients: true, transact: () => null }, { claims: ['email'] }),
  );
  for (const isVerified of [true, false]) {
    const claims = { email: 'boss@acme.example', email_verified: isVerified };
    const { signIn } = await sharing.device(claims, {}, 'mail');
    expect('email' in (await signIn()).claims).toBe(isVerified);
  }
});

test('ids depend on the secret alone, and another one is refused until the operator accepts it', async () => {
  const { provider, node, listen, folder } = await start();
  const first = await listen();
  expect(await first.doctor()).toMatch(/^ok .* publishes its keys\nwarn .*\["name"\]/);
  const { id } = await (await first.device()).signIn();
  // Another key, an empty disk and another definition, as after a recovery.
  const reborn = await (await startMember(provider)).listen();
  expect((await (await reborn.device()).signIn()).id).toBe(id);
  const moved = await startProvider();
  onTestFinished(moved.close);
  const after = await (await startMember(moved)).listen(undefined, { firstIssuer: provider.issuer });
  expect((await (await after.device()).signIn()).id).toBe(id);

  const wrong = await listen('b'.repeat(64));
  await refuses(wrong.own().provider(), 'other-secret');
  await refuses((await wrong.device()).signIn(), 'other-secret');
  await refuses((await listen(undefined, { subjectClaim: 'oid' })).own().provider(), 'other-secret');
  const slashed = await listen(undefined, { issuer: `${provider.issuer}/` });
  await expect(slashed.own().provider()).rejects.toHaveProperty(
    'hint',
    expect.stringContaining('signIn.issuer'),
  );
  expect(await wrong.doctor()).toContain('fail these settings would give the users of "notes" other ids');
  expect((await wrong.users('revoke', '--subject', 'anna-17')).stderr).toContain('ids from other settings');
  expect((await wrong.users('reset-ids')).stderr).toContain('--yes');
  expect((await wrong.users('reset-ids', '--yes')).code).toBe(0);
  expect((await (await wrong.device()).signIn()).id).not.toBe(id);

  await expect(listen('short')).rejects.toThrow('64 hexadecimal digits');
  await expect(listen(undefined, { secretFile: join(folder, 'lost') })).rejects.toMatchObject({
    code: 'ERR_CONFIG',
    hint: expect.stringContaining('backup'),
  });
  const { address } = await servePublic(node, { listen: '127.0.0.1:0' });
  await refuses(new OwnMember(node.name, `http://${address}`, 'notes', signInFetch).provider(), 'not-set-up');
});

test('the operator revokes a user by subject, which ends a watch, while the provider is down', async () => {
  const { provider, listen } = await start();
  const { device, users, doctor } = await listen();
  const anna = await device();
  const { id } = await anna.signIn();
  provider.fault = (response) => response.writeHead(502).end();
  await listen();
  expect(await doctor()).toMatch(/^fail the provider .* HTTP 502/);
  const watch = anna.client.watch('note');
  await watch.next();
  await anna.client.submit({ type: 'write', text: 'still here' });
  expect((await watch.next()).value.result).toBe('still here');
  expect((await users()).stdout).toMatch(new RegExp(`notes +${id} +1 +writer`));

  const ended = expect(watch.next()).rejects.toMatchObject({ refused: 'signed-out' });
  expect((await users('revoke', '--subject', 'anna-17')).stdout).toContain(
    `${id} is revoked at "notes": ended 1 session`,
  );
  await ended;
  await refuses((await device()).signIn(), 'revoked');
  expect((await users('revoke', `globex:${id.split(':')[1]}`)).stderr).toContain(
    'is not the id of a user of',
  );
  expect((await users('restore', id)).stdout).toContain('may sign in again');
  expect((await (await device()).signIn()).id).toBe(id);
});

test('revoking warns of a subject that had no session, and ends sessions even if there is no room for it', async () => {
  const { machine, listen } = await start();
  const { device, users } = await listen();
  const [anna, ben, waiting] = [await device(), await device({ sub: 'ben' }), await device()];
  await Promise.all([anna.signIn(), ben.signIn()]);
  const user = await (await listen()).own().vouch(waiting.token, waiting.key, SALT);
  const mistyped = await users('revoke', '--subject', 'Anna Lee', '-m', 'notes');
  expect([mistyped.code, mistyped.stderr]).toEqual([0, expect.stringContaining('signIn.subjectClaim')]);

  const others = Array.from({ length: 39 }, (_, i) => String(i).padStart(32, '0'));
  await Promise.all(others.map((other) => machine.submit({ type: '$users.revoke', user: other })));
  const { code, stdout, stderr } = await users('revoke', '--subject', 'anna-17');
  const revokedAt = Date.now();
  expect(code).not.toBe(0);
  expect(stdout).toContain('is revoked at "other"');
  expect(stderr).toMatch(/ended 1 session at "notes".*40 revoked users.*users restore/s);
  await expect(anna.client.submit({ type: 'write', text: 'late' })).rejects.toHaveProperty('refused');
  await until(async () => (await anna.client.query('$users.me')).result === null);
  // Each grant ends with the second in which it was replaced, so this one can outlast anna's, without its roles.
  const accept = () => waiting.client.submit({ type: '$users.accept', member: 'p0', user });
  await until(async () => {
    const { result, refused } = await accept().catch((error) => error);
    if (result === undefined) expect(refused).toBe('not-vouched');
    else expect([result.roles, result.endsAt <= revokedAt + 1_000]).toEqual([[], true]);
    return result === undefined;
  });
  await ben.client.submit({ type: 'write', text: 'still here' });
});

test('`dev` hands the settings of a file to a member unchanged, as variables', async () => {
  const cwd = temporaryFolder();
  const signIn = {
    issuer: 'https://login.acme.example',
    audience: '12345',
    secretFile: 'users.secret',
    roles: { 'CN=Staff,O=Acme': ['writer'] },
    require: { hd: 'acme.example' },
    scopes: [],
    sessionSeconds: '1h',
    maxAuthAgeSeconds: 60,
  };
  writeFileSync(join(cwd, 'users.secret'), 'a'.repeat(64), { mode: 0o600 });
  writeFileSync(join(cwd, 'sign-in.json'), JSON.stringify({ signIn }));
  const env = await signInVariables(cwd, { signIn: 'sign-in.json', public: true });
  const { config } = await loadConfig({ cwd: temporaryFolder(), env, flags: {} });
  expect(config.signIn).toEqual({ ...signIn, secretFile: join(cwd, 'users.secret'), sessionSeconds: 3_600 });
  await expect(signInVariables(cwd, { signIn: 'sign-in.json' })).rejects.toThrow('needs --public');
});
