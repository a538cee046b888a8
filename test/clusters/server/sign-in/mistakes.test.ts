// The usual mistakes in setting up sign-in, and the advice that they get.
import { spawnSync } from 'node:child_process';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { examineSignIn } from '../../../../src/cli/doctor/sign-in.ts';
import { OwnMember } from '../../../../src/clusters/client/sign-in/own-member.ts';
import { signIn } from '../../../../src/clusters/client/sign-in/session.ts';
import { loadConfig } from '../../../../src/clusters/server/config/load.ts';
import { temporaryFolder } from '../../../kit/cli.ts';
import { startProvider } from './provider.ts';

const SECRET = 'a'.repeat(64);

/** A folder with a secret, a provider, and the findings of `doctor` for settings that differ from correct ones. */
async function start() {
  const provider = await startProvider();
  onTestFinished(provider.close);
  const cwd = temporaryFolder();
  const secretFile = join(cwd, 'users.secret');
  writeFileSync(secretFile, SECRET, { mode: 0o600 });
  async function doctor(changed = {}, listener: object = { origins: ['https://notes.example'] }) {
    const settings = {
      issuer: provider.issuer,
      audience: 'page',
      secretFile,
      roles: { '*': [] },
      ...changed,
    };
    const file = { public: { listen: '127.0.0.1:7580', ...listener }, signIn: settings };
    writeFileSync(join(cwd, 'quorumcast.json'), JSON.stringify(file));
    return examineSignIn((await loadConfig({ cwd, env: {}, flags: {} })).config, undefined);
  }
  return { provider, cwd, secretFile, doctor };
}

test('the command in the hint makes the secret that the settings name, and overwrites none', async () => {
  const { cwd, secretFile, doctor } = await start();
  const changed = { secretFile: "acme's users" };
  const [{ hint }] = await doctor(changed);
  const paste = () => spawnSync('sh', ['-c', hint.split('`')[1]], { cwd });
  paste();
  expect(readFileSync(secretFile, 'utf8')).toBe(SECRET);
  expect(await doctor(changed)).toMatchObject([{ level: 'ok' }]);
  const made = readFileSync(join(cwd, changed.secretFile), 'utf8');
  paste();
  expect(readFileSync(join(cwd, changed.secretFile), 'utf8')).toBe(made);
});

test('doctor mentions a secret that all can read, and a listener that allows no origin', async () => {
  const { secretFile, doctor } = await start();
  expect(await doctor({}, {})).toContainEqual(
    expect.objectContaining({ level: 'ok', hint: expect.stringContaining('public.origins') }),
  );
  chmodSync(secretFile, 0o644);
  expect(await doctor()).toContainEqual(
    expect.objectContaining({ level: 'fail', hint: expect.stringContaining(`chmod o-rwx ${secretFile}`) }),
  );
});

test('doctor shows the issuer that the provider names, if the setting has a slash too many', async () => {
  const { provider, doctor } = await start();
  const [{ level, message, hint }] = await doctor({ issuer: `${provider.issuer}/` });
  expect([level, message]).toEqual(['fail', expect.stringContaining(`the issuer "${provider.issuer}"`)]);
  expect(hint).toContain('final slash');
});

test('doctor says how to turn a proxy on if it cannot reach the provider', async () => {
  const { provider, doctor } = await start();
  provider.fault = (response) => response.destroy();
  expect(await doctor()).toMatchObject([
    { level: 'fail', hint: expect.stringContaining('NODE_USE_ENV_PROXY=1') },
  ]);
});

test('a misspelt option of signIn is answered with its own options', async () => {
  const options = { digest: SECRET, urls: { acme: 'https://acme.example' }, member: 'acme' };
  const error = await signIn({ ...options, redirectUrl: '/' } as never).catch((thrown) => thrown);
  expect(error.message).toBe('signIn has no option "redirectUrl"');
  expect(error.hint).toContain('redirectUri');
  expect(error.hint).not.toMatch(/\bkey\b/);
});

test('a page is told to check its options if the wrong server answers, and public.origins if none does', async () => {
  const { provider: server } = await start();
  const member = new OwnMember('acme', server.issuer, 'notes', undefined);
  const failure = () => member.provider().catch((error) => error);
  server.fault = (response) => response.end(JSON.stringify({ member: 'globex' }));
  expect((await failure()).hint).toBe('check the options member, memberUrl and machine');
  server.fault = (response) => response.writeHead(404).end();
  expect((await failure()).hint).toBe('check the options member, memberUrl and machine');
  server.close();
  expect((await failure()).hint).toMatch(new RegExp(`${server.issuer} .* public\\.origins`));
});
