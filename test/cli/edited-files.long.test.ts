import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { Committee } from '../../src/base/committee/committee.ts';
import { FileStore } from '../../src/host/storage/file-store.ts';
import { quorumcast, type Result, spawned, temporaryFolder } from '../kit/cli.ts';

// Files that people edit, or that came by mail, are saved by whatever program they have.

const dir = temporaryFolder();
const run = (...args: string[]): Promise<Result> => quorumcast(args, { cwd: dir });
const text = (name: string): string => readFileSync(join(dir, name), 'utf8');

/** Ways to save a text. */
const SAVED: readonly (readonly [string, (text: string) => Uint8Array])[] = [
  ['with a byte order mark', (text) => Buffer.from(`\ufeff${text}`)],
  ['in UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['in UTF-16, big end first', (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
  ['with CRLF and blank lines', (text) => Buffer.from(`\r\n${text.replaceAll('\n', '\r\n')}\r\n\r\n`)],
];

beforeAll(async () => {
  await run('keygen', 'acme', '-a', 'acme.example:7400');
  await run('cluster', 'init', '-n', 'solo', 'acme.card.json', '-o', 'cluster.json');
  await run('cluster', 'sign', '-k', 'acme.key');
  writeFileSync(join(dir, 'token'), 'a_token_of_more_than_16_letters\n', { mode: 0o600 });
  const settings = { identity: 'acme.key', http: { tokenFile: 'token' } };
  writeFileSync(join(dir, 'quorumcast.json'), `${JSON.stringify(settings, undefined, 2)} // of acme\n`);
});

describe.each(SAVED)('saved %s', (_how, save) => {
  test('is accepted for cards, keys, definitions, settings and tokens', async () => {
    const other = temporaryFolder();
    for (const name of ['acme.card.json', 'acme.key', 'cluster.json', 'quorumcast.json', 'token'])
      writeFileSync(join(other, name), save(text(name)), { mode: 0o600 });
    const checked = await quorumcast(['config', 'check'], { cwd: other });
    expect(checked.stderr).toBe('');
    expect(checked.code).toBe(0);
    const made = await quorumcast(['cluster', 'init', '-n', 'solo', 'acme.card.json', '--json'], {
      cwd: other,
    });
    expect(JSON.parse(made.stdout).members).toMatchObject([{ name: 'acme' }]);
  });
});

test('a file in an older code page is refused with the line', async () => {
  writeFileSync(join(dir, 'old.json'), Buffer.from('{\n  // Schl\xfcssel\n}', 'latin1'));
  const { code, stderr } = await run('config', 'check', 'old.json');
  expect(stderr).toMatch(/^ERR_CONFIG {2}old\.json cannot be read: it is not valid UTF-8/);
  expect(code).toBe(78);
});

describe('a file in the place of another', () => {
  test('refuses a card in place of a key, whatever its permissions', async () => {
    const { code, stderr } = await run('cluster', 'sign', '-k', 'acme.card.json');
    expect(stderr).toMatch(/this is the public card of acme, not a secret key\n {2}-> name the NAME\.key/);
    expect(stderr).not.toContain('mode');
    expect(code).toBe(78);
  });

  test('warns that a key sent in place of a card is no longer secret', async () => {
    writeFileSync(join(dir, 'broken.card.json'), '{');
    for (const more of [[], ['broken.card.json']]) {
      const { stderr } = await run('cluster', 'init', '-n', 'x', 'acme.key', ...more);
      expect(stderr).toContain('this is the SECRET key of acme, not the public card of a member');
      expect(stderr).toMatch(/it is no longer secret: delete it. acme must make a new one/);
      expect(stderr).not.toContain(JSON.parse(text('acme.key')).secretKey);
    }
  });

  test('distinguishes settings from a cluster definition', async () => {
    const settings = await run('config', 'check', 'cluster.json');
    expect(settings.stderr).toContain('cluster.json:2:17 this is a cluster definition, not settings');
    const definition = await run('cluster', 'show', 'quorumcast.json');
    // Comments come first: a definition has none.
    expect(definition.stderr).toMatch(/quorumcast\.json:6:3 not valid JSON|this is settings/);
    writeFileSync(join(dir, 'plain.json'), '{ "identity": "acme.key" }');
    const plain = await run('cluster', 'show', 'plain.json');
    expect(plain.stderr).toContain('plain.json:1:1 these are settings, not a cluster definition');
  });
});

describe('config check finds what run would refuse', () => {
  const check = async (settings: object): Promise<string> => {
    writeFileSync(join(dir, 'other.json'), JSON.stringify({ identity: 'acme.key', ...settings }));
    const { code, stderr } = await run('config', 'check', 'other.json');
    expect(code).toBe(78);
    return stderr;
  };

  test.each([
    ['is empty', '', /token file .*bad-token is empty/],
    ['is short', 'secret\n', /bad-token holds fewer than 16 characters/],
    ['has two lines', 'the_first_of_two_tokens\nthe_second\n', /bad-token holds more than one word/],
    ['has letters that no header takes', 'schlüssel_schlüssel', /bad-token contains invalid characters/],
  ])('a token file that %s', async (_what, token, message) => {
    writeFileSync(join(dir, 'bad-token'), token);
    const stderr = await check({ http: { tokenFile: 'bad-token' } });
    expect(stderr).toMatch(message);
    expect(stderr).toContain('openssl rand -hex 32');
    if (token !== '') expect(stderr).not.toContain(token.trim());
  });

  test('a data folder that is a file, or below one', async () => {
    expect(await check({ dataDir: 'token' })).toMatch(
      /dataDir .*token cannot be written: .*token is not a folder/,
    );
    expect(await check({ dataDir: 'token/data' })).toMatch(/dataDir .* cannot be written: /);
  });

  test('a data folder with the log of another cluster', async () => {
    const log = join(dir, 'log-of-another');
    const committee = new Committee(4, 1);
    const digest = new Uint8Array(32).fill(7);
    await (await FileStore.open({ dir: log, cluster: digest, committee, self: committee.member(2) })).close();
    expect(await check({ dataDir: 'log-of-another', http: { listen: false } })).toMatch(
      /log-of-another.*belongs to cluster 0707070707070707…, not to /,
    );
    // The same exit code: a service manager need not start it again.
    const refused = await spawned(['run', '--config', 'other.json'], { cwd: dir });
    expect(refused.stderr).toContain('ERR_DATA_DIR');
    expect(refused.code).toBe(78);
  });

  test('one port for the other members and for HTTP', async () => {
    for (const listen of ['127.0.0.1:7400', '0.0.0.0:7400'])
      expect(await check({ http: { listen, tokenFile: 'token' } })).toContain(
        'port 7400 is set for HTTP and for the other members',
      );
  });

  test('an address that this machine does not have', async () => {
    // RFC 5737: for documentation, and nobody's.
    const stderr = await check({ listen: '192.0.2.1:7400' });
    expect(stderr).toContain('listen 192.0.2.1:7400: this machine has no such address');
  });
});
