import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadCard } from '../../src/clusters/host/membership/identity/card.ts';
import { loadIdentity } from '../../src/clusters/host/membership/identity/identity.ts';
import { jsonLines, MAIN, quorumcast, temporaryFolder } from '../kit/cli.ts';

const dir = temporaryFolder();

test('makes a secret key and a public card that belong together', async () => {
  const args = ['keygen', 'acme', '-a', 'Acme.example:7400', '-a', '10.0.0.1:7400', '--out', 'keys'];
  const { code, stdout, stderr } = await quorumcast(args, { cwd: dir });
  expect(code).toBe(0);
  expect(stdout).toMatch(
    /acme\.key {2}secret, mode 0600: back it up.*\n.*acme\.card\.json {2}public: send this one/,
  );
  expect(stderr).toContain('quorumcast cluster init --name NAME --ordered');
  const keyFile = join(dir, 'keys', 'acme.key');
  const card = await loadCard(join(dir, 'keys', 'acme.card.json'));
  const identity = await loadIdentity(keyFile);
  expect(card.publicKey).toBe(Buffer.from(identity.publicKey).toString('hex'));
  expect(card.addresses).toEqual(['acme.example:7400', '10.0.0.1:7400']);
  if (process.platform !== 'win32') expect(statSync(keyFile).mode & 0o777).toBe(0o600);
  expect(stdout + stderr).not.toContain(JSON.parse(readFileSync(keyFile, 'utf8')).secretKey);
});

test('with --json it says what it made', async () => {
  const { stdout, stderr } = await quorumcast(['keygen', 'globex', '-a', 'g:1', '--json'], { cwd: dir });
  expect(stderr).toBe('');
  expect(jsonLines(stdout)).toEqual([
    {
      event: 'created',
      name: 'globex',
      key: expect.stringMatching(/globex\.key$/),
      card: expect.stringMatching(/globex\.card\.json$/),
      publicKey: expect.stringMatching(/^[0-9a-f]{64}$/),
      addresses: ['g:1'],
    },
  ]);
});

test('never overwrites, neither the key nor the card', async () => {
  const own = temporaryFolder();
  writeFileSync(join(own, 'acme.card.json'), 'precious');
  const { code, stderr } = await quorumcast(['keygen', 'acme', '-a', 'a:1'], { cwd: own });
  expect(code).toBe(78);
  expect(stderr).toMatch(
    /^ERR_IDENTITY {2}.*acme\.card\.json exists and is never overwritten\n {2}-> a member that loses its key/,
  );
  expect(readFileSync(join(own, 'acme.card.json'), 'utf8')).toBe('precious');
  expect(() => statSync(join(own, 'acme.key'))).toThrow();
});

test.each([
  ['a bad name', ['keygen', 'Acme Inc', '-a', 'a:1'], 78, /"Acme Inc" is not a valid member name/],
  [
    'an address without port',
    ['keygen', 'acme', '-a', 'acme.example'],
    64,
    /"acme\.example" has no port\n {2}-> write HOST:PORT/,
  ],
  ['port 0', ['keygen', 'acme', '-a', 'acme.example:0'], 64, /"acme\.example:0" has port 0/],
  ['a folder that cannot be', ['keygen', 'acme', '-a', 'a:1', '-o', '/dev/null/x'], 78, /cannot be created/],
])('refuses %s', async (_what, args, exit, message) => {
  const { code, stderr } = await quorumcast(args, { cwd: temporaryFolder() });
  expect(stderr).toMatch(message);
  expect(stderr).toContain('\n');
  expect(code).toBe(exit);
});

test.each([
  ['0.0.0.0:7400', /^warning {2}0\.0\.0\.0:7400 is a listen address that peers cannot connect to/],
  ['localhost:7400', /^warning {2}localhost:7400 is this machine itself: members on other machines cannot/],
])('warns about %s, which no other machine reaches', async (address, remark) => {
  const own = temporaryFolder();
  const { code, stderr } = await quorumcast(['keygen', 'acme', '-a', address], { cwd: own });
  expect(stderr).toMatch(remark);
  expect(code).toBe(0);
  await quorumcast(['keygen', 'globex', '-a', 'globex.example:7400'], { cwd: own });
  const mixed = await quorumcast(['cluster', 'init', '-n', 'x', 'acme.card.json', 'globex.card.json'], {
    cwd: own,
  });
  expect(mixed.stderr).toContain(`warning  ${address} is `);
});

test('does not warn about loopback if all members are on one machine', async () => {
  const own = temporaryFolder();
  for (const port of [7401, 7402])
    await quorumcast(['keygen', `m${port}`, '-a', `127.0.0.1:${port}`], { cwd: own });
  const cards = ['m7401.card.json', 'm7402.card.json'];
  const { stderr } = await quorumcast(['cluster', 'init', '-n', 'x', ...cards], { cwd: own });
  expect(stderr).toContain('2 members');
  expect(stderr).not.toContain('this machine itself');
});

test.skipIf(process.platform === 'win32')(
  'leaves nothing behind when it fails, and can be repeated',
  async () => {
    const args = ['keygen', 'late', '-a', 'l:1', '--out', dir];
    // As on a full disk: the file is made, and nothing can be written to it.
    const full = spawnSync('bash', ['-c', 'ulimit -f 0; exec "$@"', 'bash', process.execPath, MAIN, ...args]);
    expect(String(full.stderr)).toMatch(/^ERR_IDENTITY {2}.*late\.key cannot be written: /);
    // A card that cannot be made.
    const card = join(dir, 'late.card.json');
    symlinkSync('nowhere', card);
    expect((await quorumcast(args)).stderr).toContain('late.card.json exists');
    rmSync(card);
    expect(await quorumcast(args)).toMatchObject({ code: 0 });
  },
);
