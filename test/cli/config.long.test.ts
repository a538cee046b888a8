import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { retentionOf } from '../../src/clusters/host/options/store-notices.ts';
import { loadConfig } from '../../src/clusters/server/config/load.ts';
import { SETTINGS } from '../../src/clusters/server/config/settings.ts';
import { jsonLines, quorumcast, temporaryFolder } from '../kit/cli.ts';

const dir = temporaryFolder();

function write(name: string, text: string): string {
  writeFileSync(join(dir, name), text);
  return name;
}

describe('settings', () => {
  test('flags override variables, those the file, and that the defaults', async () => {
    const file = write(
      'layers.json',
      '{ "listen": "127.0.0.1:1", "http": { "listen": "127.0.0.1:2" }, "log": { "level": "debug" } }',
    );
    const env = { QUORUMCAST_HTTP_LISTEN: '127.0.0.1:3', QUORUMCAST_LISTEN: '127.0.0.1:4' };
    const { config, settings } = await loadConfig({ cwd: dir, env, file, flags: { listen: '127.0.0.1:5' } });
    expect(config).toMatchObject({
      listen: '127.0.0.1:5',
      http: { listen: '127.0.0.1:3' },
      log: { level: 'debug', format: 'auto' },
    });
    const origins = Object.fromEntries(settings.map(({ setting, origin }) => [setting.key, origin]));
    expect(origins).toMatchObject({
      listen: '--listen',
      'http.listen': 'QUORUMCAST_HTTP_LISTEN',
      'log.level': join(dir, 'layers.json'),
      'log.format': 'default',
    });
  });

  test('relative paths are resolved where they were given: the file or the working directory', async () => {
    mkdirSync(join(dir, 'etc'));
    const file = write('etc/q.json', '{ "cluster": "c.json", "dataDir": "/var/x" }');
    const { config } = await loadConfig({
      cwd: dir,
      env: { QUORUMCAST_TOKEN_FILE: 'token' },
      file,
      flags: { identity: 'acme.key' },
    });
    expect(config.cluster).toBe(join(dir, 'etc', 'c.json'));
    expect(config.dataDir).toBe('/var/x');
    expect(config.identity).toBe(join(dir, 'acme.key'));
    expect(config.http.tokenFile).toBe(join(dir, 'token'));
  });

  test('optional parts can be switched off', async () => {
    const sources = { cwd: temporaryFolder(), flags: { dataDir: false as const } };
    const { config } = await loadConfig({ ...sources, env: { QUORUMCAST_HTTP_LISTEN: 'off' } });
    expect(config.dataDir).toBe(false);
    expect(config.http.listen).toBe(false);
  });

  test.each([
    ['flags', { flags: { history: 'true', 'retention.bytes': 'all' }, env: {} }],
    ['variables', { flags: {}, env: { QUORUMCAST_HISTORY: 'true', QUORUMCAST_RETENTION_BYTES: 'all' } }],
    ['the file', { flags: {}, env: {}, file: 'all.json' }],
  ])('%s can request the whole history, and keep it', async (_, sources) => {
    write('all.json', '{ "history": true, "retention": { "bytes": "all" } }');
    const { config } = await loadConfig({ cwd: dir, ...sources });
    expect(config.history).toBe(true);
    expect(retentionOf(config.retention)).toEqual(retentionOf({ bytes: Number.POSITIVE_INFINITY }));
  });

  test.each([
    ['none', 'none'],
    ['auditor', ['auditor']],
    ['auditor,none', ['auditor', 'none']],
  ])('--history-for selects who may read earlier epochs: %s', async (said, read) => {
    const { config } = await loadConfig({ cwd: dir, env: {}, flags: { historyFor: said } });
    expect(config.historyFor).toEqual(read);
    const wrong = loadConfig({ cwd: dir, env: {}, flags: { historyFor: `${said},P3` } });
    await expect(wrong).rejects.toThrow('--history-for must be 1 to 32 of a-z');
  });

  test('numbers and lists can be given in variables', async () => {
    const env = { QUORUMCAST_PENDING_BYTES: '4096', QUORUMCAST_ALLOWED_HOSTS: 'a.example,b.example' };
    const { config } = await loadConfig({ cwd: temporaryFolder(), env, flags: {} });
    expect(config.limits.pendingBytes).toBe(4_096);
    expect(config.http.allowedHosts).toEqual(['a.example', 'b.example']);
  });

  test('a size that is too small is answered with one that is not', async () => {
    const loading = loadConfig({ cwd: dir, env: {}, flags: { 'retention.bytes': '1MiB' } });
    await expect(loading).rejects.toThrow(/^--retention must be a size from (\d+) to \d+ bytes, such as \1,/);
  });

  test('sizes and times have units in the file too', async () => {
    const file = write(
      'units.json',
      '{ "limits": { "pendingBytes": "16MiB" }, "retention": { "bytes": "1GiB", "ageSeconds": "7d", "laggardBytes": 0 } }',
    );
    const env = { QUORUMCAST_RETENTION_LAGGARD_BYTES: '2GiB' };
    const { config } = await loadConfig({ cwd: dir, env, file, flags: {} });
    expect(config.limits).toMatchObject({ pendingBytes: 16_777_216 });
    expect(config.retention).toMatchObject({
      bytes: 1_073_741_824,
      ageSeconds: 604_800,
      laggardBytes: 2_147_483_648,
    });
  });

  test.each([
    ['7480', '127.0.0.1:7480'],
    [':7480', '127.0.0.1:7480'],
    ['10.0.0.1:7480', '10.0.0.1:7480'],
    ['http://localhost:7480/', 'localhost:7480'],
    ['http://[::1]', '[::1]:80'],
  ])('HTTP at %s is %s, in a flag, a variable and the file', async (text, listen) => {
    const file = write('http.json', JSON.stringify({ http: { listen: text } }));
    const empty = write('empty.json', '{}');
    for (const sources of [
      { file, env: {}, flags: {} },
      { file: empty, env: { QUORUMCAST_HTTP_LISTEN: text }, flags: {} },
      { file: empty, env: {}, flags: { 'http.listen': text } },
    ]) {
      expect((await loadConfig({ cwd: dir, ...sources })).config.http.listen).toBe(listen);
    }
  });

  test('a port may be a number; by default peers can use all addresses, and callers only this machine', async () => {
    const file = write('ports.json', '{ "listen": 7400, "http": { "listen": 7480 } }');
    const { config } = await loadConfig({ cwd: dir, env: {}, file, flags: {} });
    expect([config.listen, config.http.listen]).toEqual(['[::]:7400', '127.0.0.1:7480']);
  });

  test('"~" is the home folder in every source of settings', async () => {
    const file = write('home.json', '{ "dataDir": "~/absent-data", "identity": "~user/acme.key" }');
    const { config } = await loadConfig({
      cwd: dir,
      env: { QUORUMCAST_TOKEN_FILE: '~/token' },
      file,
      flags: { cluster: '~/c.json' },
    });
    expect(config.dataDir).toBe(join(homedir(), 'absent-data'));
    expect(config.http.tokenFile).toBe(join(homedir(), 'token'));
    expect(config.cluster).toBe(join(homedir(), 'c.json'));
    expect(config.identity).toBe(join(dir, '~user', 'acme.key'));
  });

  test('a folder literally named "~" that holds a log is reported', async () => {
    const own = temporaryFolder();
    mkdirSync(join(own, '~', 'absent-data'), { recursive: true });
    writeFileSync(join(own, 'quorumcast.json'), '{ "dataDir": "~/absent-data" }');
    await expect(loadConfig({ cwd: own, env: {}, flags: {} })).rejects.toMatchObject({
      code: 'ERR_CONFIG',
      message: expect.stringContaining(`an earlier version made ${join(own, '~', 'absent-data')}: move that`),
    });
  });

  test('all mistakes are reported at once, with their places', async () => {
    const file = write(
      'wrong.json',
      [
        '{',
        '  // settings of acme',
        '  "cluster": "c.json",',
        '  "limit": { "pendingBytes": 1 },',
        '  "dataDir": 5,',
        '  "http": { "listen": "nowhere", "tokenfile": "t" },',
        '  "limits": { "pendingBytes": 1.5, "backlogMessages": "many" },',
        '  "log": { "level": "loud" },',
        '}',
      ].join('\n'),
    );
    const env = { QUORUMCAST_LISTEN: 'x', QUORUMCAST_LOG_FORMAT: 'xml', QUORUMCAST_PENDING_BYTES: 'lots' };
    const error: unknown = await loadConfig({ cwd: dir, env, file, flags: { 'http.listen': 'y' } }).catch(
      (caught: unknown) => caught,
    );
    expect(error).toMatchObject({ code: 'ERR_CONFIG', hint: expect.stringContaining('config schema') });
    const message = error instanceof Error ? error.message : '';
    expect(message.split('\n')).toEqual([
      'wrong.json:4:3 unknown key "limit"; did you mean "limits"?',
      'wrong.json:5:14 "dataDir" must be false or string, not 5',
      'wrong.json:6:23 "listen" has no port; write HOST:PORT, for example 127.0.0.1:7480, or a port; port 0 takes a free one',
      'wrong.json:6:34 unknown key "tokenfile"; did you mean "tokenFile"?',
      'wrong.json:7:31 "pendingBytes" must be a size from 1 to 4294967296 bytes, such as 1048576, 64MiB or 1GiB',
      'wrong.json:7:55 "backlogMessages" must be a number, not "many"',
      expect.stringMatching(/^wrong\.json:8:21 "level" must be .*"debug".*, not "loud"$/),
      'QUORUMCAST_LISTEN has no port; write HOST:PORT, for example [::]:7480, or a port; port 0 takes a free one',
      '--http has no port; write HOST:PORT, for example 127.0.0.1:7480, or a port; port 0 takes a free one',
      'QUORUMCAST_PENDING_BYTES must be a size from 1 to 4294967296 bytes, such as 1048576, 64MiB or 1GiB',
      'QUORUMCAST_LOG_FORMAT must be auto, json, pretty, not "xml"',
    ]);
  });

  test('variables that resemble settings are reported, others with the prefix are ignored', async () => {
    const env = { QUORUMCAST_LISTE: 'x', QUORUMCAST_SERVICE_HOST: '10.0.0.1', QUORUMCAST_PORT: 'tcp://x' };
    const { warnings } = await loadConfig({ cwd: temporaryFolder(), env, flags: {} });
    expect(warnings).toEqual(['QUORUMCAST_LISTE is not a setting; did you mean QUORUMCAST_LISTEN?']);
  });

  test('docs/clusters/reference/cli.md names every setting with its variable and flag', () => {
    const docs = readFileSync(new URL('../../docs/clusters/reference/cli.md', import.meta.url), 'utf8');
    for (const { key, env, flag, default: fallback } of SETTINGS) {
      const row = docs.split('\n').find((line) => line.startsWith(`| \`${key}\``)) ?? '';
      expect(row, key).toContain(`\`${env}\``);
      if (fallback !== undefined) expect(row, key).toContain(String(fallback));
      if (flag !== undefined) expect(row, key).toContain(`\`${flag}\``);
    }
  });
});

describe('config check', () => {
  const own = temporaryFolder();

  beforeAll(async () => {
    const run = (...args: string[]) => quorumcast(args, { cwd: own });
    await run('keygen', 'acme', '-a', 'a:1');
    await run('keygen', 'globex', '-a', 'g:1');
    await run('cluster', 'init', '-n', 'solo', 'acme.card.json', '-o', 'cluster.json');
    await run('cluster', 'init', '-n', 'pair', 'acme.card.json', 'globex.card.json', '-o', 'unsigned.json');
    await run('cluster', 'sign', '-k', 'acme.key');
    writeFileSync(join(own, 'good.json'), '{ "identity": "acme.key" }');
    writeFileSync(
      join(own, 'bad.json'),
      '{ "cluster": "unsigned.json", "identity": "absent.key", "http": { "listen": "0.0.0.0:7480" } }',
    );
  });

  test('accepts a configuration that would run', async () => {
    const { code, stdout } = await quorumcast(['config', 'check', 'good.json'], { cwd: own });
    expect(stdout).toBe(`ok  ${join(own, 'good.json')}\n`);
    expect(code).toBe(0);
    const json = await quorumcast(['config', 'check', 'good.json', '--json'], { cwd: own });
    expect(jsonLines(json.stdout)).toEqual([{ ok: true, file: join(own, 'good.json'), warnings: [] }]);
  });

  test('also checks the files that the settings name, and reports all mistakes', async () => {
    const { code, stderr } = await quorumcast(['config', 'check', 'bad.json'], { cwd: own });
    expect(stderr).toMatch(/^ERR_CONFIG {2}.*absent\.key cannot be read/);
    expect(stderr).toContain('cluster "pair" is signed 0/2; missing: acme, globex');
    expect(stderr).toContain('http.listen 0.0.0.0:7480 can be reached by others and needs http.tokenFile');
    expect(stderr.match(/^ {2}-> /gm)).toHaveLength(3);
    expect(code).toBe(78);
  });

  test('reports a missing file only if it was named', async () => {
    const named = await quorumcast(['config', 'check', 'absent.json'], { cwd: own });
    expect(named.stderr).toContain('absent.json cannot be read: no such file');
    expect(named.code).toBe(78);
    const unnamed = await quorumcast(['config', 'check'], {
      cwd: own,
      env: { QUORUMCAST_IDENTITY: 'acme.key' },
    });
    expect(unnamed.stdout).toBe('ok  no config file\n');
  });
});

describe('config print and schema', () => {
  test('print shows each setting and its source, but no secrets', async () => {
    const own = temporaryFolder();
    writeFileSync(join(own, 'quorumcast.json'), '{ "identity": "absent.key" }');
    const start = { cwd: own, env: { QUORUMCAST_LOG_LEVEL: 'warn' } };
    const { stdout } = await quorumcast(['config', 'print'], start);
    expect(stdout).toMatch(/^identity .*absent\.key +file$/m);
    expect(stdout).toMatch(/^log\.level +warn +QUORUMCAST_LOG_LEVEL$/m);
    expect(stdout).toMatch(/^http\.listen +127\.0\.0\.1:7480 +default$/m);
    expect(stdout).toMatch(/^limits\.backlogMessages +65536 +default$/m);
    const json = jsonLines((await quorumcast(['config', 'print', '--json'], start)).stdout);
    expect(json.map(({ key }) => key)).toEqual(SETTINGS.map(({ key }) => key));
  });

  test('schema knows every key and refuses others', async () => {
    const schema = JSON.parse((await quorumcast(['config', 'schema'], { cwd: dir })).stdout);
    expect(schema.additionalProperties).toBe(false);
    for (const { key } of SETTINGS) {
      const path = key.split('.').flatMap((step) => ['properties', step]);
      expect(schema, key).toHaveProperty(path);
    }
  });
});
