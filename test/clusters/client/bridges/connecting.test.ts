import { EventEmitter, once } from 'node:events';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import pg from 'pg';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { FailoverPool } from '../../../../src/cli/postgres/postgres-pool.ts';
import { parsePostgresUrl } from '../../../../src/cli/postgres/postgres-url.ts';
import { Database } from '../../../../src/clusters/client/bridges/database.ts';
import { databaseError } from '../../../../src/clusters/client/bridges/database-errors.ts';
import { Member } from '../../../../src/clusters/client/bridges/member.ts';
import { temporaryFolder } from '../../../kit/folder.ts';

const never = () => new Promise(() => undefined);
const parse = (url: string, env = {}, cwd = '/') => parsePostgresUrl(url, { env, cwd });

/** A connection of pg whose statements are answered by `answer`. */
function connection(answer) {
  return Object.assign(new EventEmitter(), { query: vi.fn(answer), release: vi.fn() });
}

describe('deadlines', () => {
  function database(given) {
    vi.useFakeTimers();
    onTestFinished(() => vi.useRealTimers());
    const { sql } = new Database(given, new AbortController().signal);
    return async (text: string) => {
      const ended = sql(text).catch((error) => error);
      await vi.runAllTimersAsync();
      return ended;
    };
  }
  const poolOf = (connect) => Object.assign(connection(never), { totalCount: 0, connect });

  test('a connection that falls silent is closed, and the next statement gets more time', async () => {
    const client = connection(async (text) => (text === 'slow' ? never() : { rows: [] }));
    const other = connection(async () => ({ rows: [] }));
    const clients = [client, other];
    const run = database(poolOf(async () => clients.shift()));
    expect(await run('slow')).toMatchObject({ code: 'ERR_UNREACHABLE', retryable: true });
    expect(client.release.mock.calls).toEqual([[true]]);
    expect(await run('slow')).toEqual([]);
    const timeouts = [client, other].map(
      ({ query }) => /statement_timeout = (\d+)/.exec(query.mock.calls[0][0])[1],
    );
    expect(timeouts).toEqual(['30000', '60000']);
  });

  test('a pool that gives no connection in time gets it back when it comes', async () => {
    const late = connection(never);
    const run = database(poolOf(() => new Promise((resolve) => setTimeout(resolve, 100_000, late))));
    expect(await run('select')).toMatchObject({
      message: expect.stringContaining('no response within 35 s'),
    });
    expect(late.release).toHaveBeenCalledOnce();
  });

  test('a single client that falls silent ends the call, and gets no further statement', async () => {
    const client = connection(never);
    const run = database(client);
    for (const _ of ['first', 'second']) expect(await run('select')).toMatchObject({ retryable: false });
    expect(client.query).toHaveBeenCalledOnce();
  });
});

const pooler = (message: string) => ({ severity: 'FATAL', code: '08P01', message });

test.each([
  [pooler('no such database: shop'), 'pgbouncer.ini'],
  [pooler('SASL authentication failed'), 'auth_file'],
  [pooler('SSL required'), 'sslmode'],
  [pooler('transaction blocks not allowed in statement pooling mode'), 'pool_mode'],
  [pooler('unsupported startup parameter: options'), 'ignore_startup_parameters'],
  [{ ...pooler('invalid message format'), routine: 'pq_getmsgend' }, 'database log'],
  [{ code: 'CERT_HAS_EXPIRED', message: 'certificate has expired' }, 'renew'],
  [{ message: 'SASL: SCRAM-SERVER-FIRST-MESSAGE: client password must be a string' }, 'PGPASSWORD'],
  [{ code: 'DEPTH_ZERO_SELF_SIGNED_CERT', message: 'self-signed certificate' }, 'sslmode=no-verify'],
  [{ code: 'ERR_TLS_CERT_ALTNAME_INVALID', message: 'another name' }, 'uselibpqcompat=true'],
  [pooler('query_wait_timeout'), undefined],
  [pooler('no more connections allowed (max_client_conn)'), undefined],
  [pooler('server login has been failing, try again later (server_login_retry)'), undefined],
  [{ severity: 'ERROR', code: '55P03', message: 'lock timeout', routine: 'ProcessInterrupts' }, undefined],
  [
    { code: 'ECONNRESET', message: 'socket disconnected before secure TLS connection was established' },
    undefined,
  ],
])('an error of the database is tried again, or has a remedy: $message', (error, remedy) => {
  const sorted = databaseError(error, { canReconnect: true, hasAnswered: true, passwords: [] });
  expect(sorted).toMatchObject(
    remedy
      ? { code: 'ERR_CONFIG', retryable: false, hint: expect.stringContaining(remedy) }
      : { retryable: true },
  );
});

test.each([
  [301, '', 'ERR_CONFIG', false],
  [403, '<h1>', 'ERR_CONFIG', false],
  [413, '<h1>', 'ERR_PAYLOAD_TOO_LARGE', false],
  [415, '{"code":"ERR_USAGE"}', 'ERR_CONFIG', false],
  [503, '{"code":"ERR_STORAGE_CORRUPT"}', 'ERR_STORAGE_CORRUPT', false],
  [503, '{"code":"ERR_CLOSED"}', 'ERR_CLOSED', true],
  [200, '<h1>back soon</h1>', 'ERR_UNREACHABLE', true],
  [404, '<h1>', 'ERR_UNREACHABLE', true],
  [502, '<h1>', 'ERR_UNREACHABLE', true],
])('HTTP %i with "%s" in place of a member that has worked is %s', async (status, body, code, retryable) => {
  const answers = [
    [200, '{}'],
    [status, body],
  ];
  const server = createServer((_, response) => {
    const [status, body] = answers.shift();
    response.writeHead(status).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const member = new Member(
    `http://127.0.0.1:${server.address().port}`,
    undefined,
    new AbortController().signal,
  );
  await member.broadcast([], 'ordered');
  await expect(member.broadcast([], 'ordered')).rejects.toMatchObject({ code, retryable });
});

// These pools never connect.
test.each([
  [{ connectionString: 'postgres://app:secret@db.invalid/db' }, true],
  [{ host: 'db.invalid' }, true],
  [{ connectionString: 'postgres://localhost/db?host=db.invalid' }, true],
  [{ connectionString: 'postgres://db.invalid/db?channel_binding=require', ssl: false }, true],
  [{ connectionString: 'postgres://db.invalid/db?require_auth=scram-sha-256', ssl: false }, true],
  [{ connectionString: 'postgres://db.invalid/db?gssencmode=require&sslmode=disable' }, true],
  [{ connectionString: 'postgres://db.invalid/db?sslmode=disable' }, false],
  [{ connectionString: 'postgres://db.invalid/db?sslmode=verify-full' }, false],
  [{ host: 'db.invalid', ssl: false }, false],
  [{ host: 'db.invalid', ssl: true }, false],
  [{ connectionString: 'postgres://[::1]/db' }, false],
  [{ host: 'localhost' }, false],
  [{ host: '/run/db' }, false],
])("a program's pool with %j is refused for lack of TLS: %s", (options, isRefused) => {
  const open = expect(() => new Database(new pg.Pool(options), new AbortController().signal));
  if (isRefused) open.toThrow('without TLS');
  else open.not.toThrow();
});

describe('the URL of a database', () => {
  test.each([
    ['postgresql://a:1,[::1],b:3/db', {}, ['a:1', '::1:5432', 'b:3']],
    ['postgres:///db?host=a,b&port=7', { PGHOST: 'c' }, ['a:7', 'b:7']],
    ['postgres://', { PGHOST: 'c', PGPORT: '9' }, ['c:9']],
    ['postgres://app@%2Frun%2Fdb:8/db', {}, ['/run/db:8']],
    ['postgres://app@:8/db?host=/run/db', {}, ['/run/db:8']],
    ['postgres://a:8/db?user=app@a&password=p@ss', {}, ['a:8']],
  ])('%s names its servers', (url, env, expected) => {
    expect(parse(url, env).servers.map(({ host, port }) => `${host}:${port}`)).toEqual(expected);
  });

  test('gives its other parts to pg, and names what has no effect', () => {
    expect(parse('postgres://a%40b:p:%C3%BC+@%@h/my%20db?application_name=x&keepalives=1')).toMatchObject({
      options: { user: 'a@b', password: 'p:ü+@%', database: 'my db', application_name: 'x' },
      ignored: ['keepalives'],
    });
  });

  test.each([
    ['', ['name'], ['name']],
    ['uselibpqcompat=true', ['name'], ['name']],
    ['sslmode=disable', ['plain'], ['plain']],
    ['sslmode=allow&uselibpqcompat=true', ['plain', 'any'], ['plain', 'authority']],
    ['sslmode=prefer&uselibpqcompat=true', ['any', 'plain'], ['authority', 'plain']],
    ['sslmode=require&uselibpqcompat=true', ['any'], ['authority']],
    ['sslmode=no-verify', ['any'], ['authority']],
    ['sslmode=require', ['name'], ['name']],
    ['sslrootcert=system', ['name'], ['name']],
    ['ssl=true', ['name'], ['name']],
  ])('"%s" checks this at another host, without and with a root.crt', (query, ...expected) => {
    const home = temporaryFolder();
    writeFileSync(join(home, 'system.crt'), 'a certificate');
    const env = { HOME: home, SSL_CERT_FILE: join(home, 'system.crt') };
    const checks = () =>
      parse(`postgres://h/db?${query}`, env).servers[0].ways.map((way) => {
        if (!way?.rejectUnauthorized) return way ? 'any' : 'plain';
        return way.checkServerIdentity ? 'authority' : 'name';
      });
    const without = checks();
    mkdirSync(join(home, '.postgresql'));
    writeFileSync(join(home, '.postgresql/root.crt'), 'a certificate');
    expect([without, checks()]).toEqual(expected);
  });

  test.each([
    ['127.0.0.1/db?sslmode=prefer', {}, [[true, false]]],
    ['localhost,db/db', {}, [[true, false], [true]]],
    ['[::1]/db?sslmode=allow', {}, [[false, true]]],
    ['localhost,h/db', { PGSSLMODE: 'prefer' }, [[true, false], [true]]],
    ['localhost/db?sslmode=prefer&hostaddr=192.0.2.1', {}, [[true]]],
    ['localhost/db?sslmode=prefer&channel_binding=require', {}, [[true]]],
    ['localhost/db?sslmode=require', {}, [[true]]],
  ])('%s with %j makes TLS optional only on this machine', (url, env, usesTls) => {
    expect(parse(`postgres://${url}`, env).servers.map(({ ways }) => ways.map(Boolean))).toEqual(usesTls);
  });

  test.each([
    ...['allow', 'prefer', 'require'].map((mode) => [`sslmode=${mode}`, {}]),
    ...['prefer', 'require'].map((PGSSLMODE) => ['', { PGSSLMODE }]),
    ['sslmode=verify-ca&sslrootcert=file', {}],
    ['', { PGSSLMODE: 'verify-full', PGSSLROOTCERT: 'file' }],
    ['sslrootcert=file', {}],
    ['sslrootcert=file&uselibpqcompat=true', {}],
    ['sslrootcert=file', { PGSSLMODE: 'disable' }],
    ['sslcert=file&sslkey=file', {}],
    ['sslmode=require&sslrootcert=system', { SSL_CERT_FILE: 'file' }],
    ...['requiressl=1', 'requiressl=0', 'channel_binding=require', 'sslnegotiation=direct'].flatMap((query) =>
      ['disable', 'allow'].map((PGSSLMODE) => [query, { PGSSLMODE }]),
    ),
    ['gssencmode=disable', { PGGSSENCMODE: 'require' }],
    ['sslmode=require&channel_binding=require', {}],
    ['channel_binding=require', {}],
    ['', { PGCHANNELBINDING: 'require' }],
    ['requiressl=1', {}],
    ['', { PGREQUIRESSL: '1' }],
    ['sslmode=require&sslaccept=strict', {}],
  ])('"%s" with %j verifies the server and its name', (query, env) => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'file'), 'a certificate', { mode: 0o600 });
    const { ways } = parse(`postgres://h/db?${query}`, env, folder).servers[0];
    expect(ways.map((way) => [way.rejectUnauthorized, way.checkServerIdentity])).toEqual([[true, undefined]]);
  });

  test.each(['verify-ca', 'verify-full'])('%s trusts no authority by default, as in libpq', (mode) => {
    expect(() => parse(`postgres://h/db?sslmode=${mode}`)).toThrow('needs a CA certificate');
    expect(() => parse('postgres://h/db', { PGSSLMODE: mode })).toThrow('needs a CA certificate');
  });

  test('prefers channel binding, as libpq does', () => {
    expect(parse('postgres://h/db')).toMatchObject({
      options: { enableChannelBinding: true },
      demandsBinding: false,
    });
  });

  test.each([0o644, 0o660, 0o604])('must not name a key with the permissions %i', (permissions) => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'file'), 'a key');
    chmodSync(join(folder, 'file'), permissions);
    expect(() => parse('postgres://h/db?sslcert=file&sslkey=file', {}, folder)).toThrow('is open to others');
  });

  test('may have values that a bridge cannot honour, which get a warning', () => {
    const query = 'target_session_attrs=prefer-standby&connect_timeout=5s&channel_binding=require';
    expect(parse(`postgres://h/db?${query}`)).toMatchObject({
      options: { connectionTimeoutMillis: 10_000, enableChannelBinding: true },
      ignored: ['target_session_attrs', 'connect_timeout'],
      demandsBinding: true,
    });
  });

  test.each([
    ['sslmode=requier', 'unknown sslmode'],
    ...['sslMode=require', 'ssl-mode=REQUIRED', 'SSL=true', 'useSSL=true', 'tls=1'].map((query) => [
      query,
      'ask for TLS',
    ]),
    ['sslmode=constructor', 'unknown sslmode'],
    ['sslmode=verify-ca&uselibpqcompat=true', 'needs a CA certificate'],
    ['sslmode=no-verify&sslrootcert=system', 'needs sslmode=verify-full'],
    ['sslrootcert=missing.crt', 'missing.crt cannot be read'],
    ['channel_binding=always', 'disable, prefer or require'],
    ['port=1,2', 'different number of ports'],
    ['sslmode=disable&requiressl=1', 'both demands TLS'],
    ['sslmode=disable&ssl=true', 'both demands TLS'],
    ['sslrootcert=empty', 'empty is empty'],
    ['sslrootcert=file&sslcrl=empty', 'empty is empty'],
    ['sslmode=verify-full&sslcrl=file', 'needs a CA certificate'],
    ['sslmode=no-verify&sslcrl=file', 'needs a CA certificate'],
    ['sslmode=verify-full&sslcrl=missing.crl', 'missing.crl cannot be read'],
    ['ssl_min_protocol_version=1.3', 'is invalid'],
    ['ssl_max_protocol_version=TLSv1.1', 'at least TLSv1.2'],
    ...['sslmod=require', 'sslrootcrt=file', 'ssl_ca=file', 'channelBinding=require'].map((query) => [
      query,
      'is unknown',
    ]),
  ])('%s is refused', (query, complaint) => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'file'), 'a certificate');
    writeFileSync(join(folder, 'empty'), '');
    expect(() => parse(`postgres://h/db?${query}`, {}, folder)).toThrow(complaint);
  });

  test.each([
    ['sslcrldir', 'PGSSLCRLDIR', 'lists'],
    ['sslcertmode', 'PGSSLCERTMODE', 'require'],
    ['sslsni', 'PGSSLSNI', '0'],
    ['require_auth', 'PGREQUIREAUTH', 'scram-sha-256'],
    ['requirepeer', 'PGREQUIREPEER', 'postgres'],
    ['gssencmode', 'PGGSSENCMODE', 'require'],
    ['min_protocol_version', 'PGMINPROTOCOLVERSION', '3.2'],
    ['service', 'PGSERVICE', 'reports'],
  ])('%s and %s are refused, since they cannot be enforced', (name, variable, value) => {
    expect(() => parse(`postgres://h/db?${name}=${value}`)).toThrow(`${name} in the URL`);
    expect(() => parse('postgres://h/db', { [variable]: value })).toThrow(`${variable} cannot be enforced`);
  });

  test("gives TLS the system's authorities, each list of revoked certificates, the versions and the host", () => {
    const folder = temporaryFolder();
    const lists = ['AA', 'BB'].map((body) => `-----BEGIN X509 CRL-----\n${body}\n-----END X509 CRL-----`);
    writeFileSync(join(folder, 'system.crt'), 'the authorities');
    writeFileSync(join(folder, 'lists'), lists.join('\n'));
    const url = 'postgres://192.0.2.1/db?hostaddr=192.0.2.2&sslrootcert=system&sslcrl=lists';
    const env = { SSL_CERT_FILE: 'system.crt', PGSSLMINPROTOCOLVERSION: 'TLSv1.3' };
    expect(parse(url, env, folder).servers[0].ways).toMatchObject([
      { ca: 'the authorities', crl: lists, minVersion: 'TLSv1.3', host: '192.0.2.1' },
    ]);
  });
});

describe('the pool of the commands', () => {
  /** No socket is opened: `serve` stands for pg, and gets the options of each new connection. */
  function poolFor(url: string, serve, env = {}) {
    class Pool extends EventEmitter {
      constructor(options) {
        super();
        this.connect = async () => serve(options);
      }
    }
    return { pool: new FailoverPool(Pool, parse(url, env)) };
  }

  test.each([
    ['postgres://db.invalid/shop', false],
    ['postgres://db.invalid/shop?sslmode=disable', true],
    ['postgres://127.0.0.1/shop', true],
  ])('at %s, a server without TLS gets the password: %s', async (url, connects) => {
    const { pool } = poolFor(url, ({ ssl }) =>
      ssl ? Promise.reject(new Error('The server does not support SSL connections')) : connection(never),
    );
    expect(await pool.connect().then(Boolean, () => false)).toBe(connects);
  });

  test.each(['DEPTH_ZERO_SELF_SIGNED_CERT', 'CERT_HAS_EXPIRED', 'ERR_SSL_WRONG_VERSION_NUMBER'])(
    'with a root certificate, %s never leads to a connection without TLS',
    async (code) => {
      const PGSSLROOTCERT = join(temporaryFolder(), 'root.crt');
      writeFileSync(PGSSLROOTCERT, 'a certificate');
      const serve = ({ ssl }) => (ssl ? Promise.reject({ code }) : connection(never));
      const { pool } = poolFor('postgres://db.invalid/shop?sslmode=prefer&uselibpqcompat=true', serve, {
        PGSSLROOTCERT,
      });
      await expect(pool.connect()).rejects.toEqual({ code });
    },
  );

  test('follows the primary, and does not give up TLS for a lost connection', async () => {
    let primary = 'b';
    const { pool } = poolFor('postgres://down,a,b/shop', ({ host, ssl }) => {
      expect(ssl).not.toBe(false);
      if (host === 'down')
        throw Object.assign(new Error('disconnected before secure TLS connection was established'), {
          code: 'ECONNRESET',
        });
      return Object.assign(
        connection(async () => ({ rows: host === primary ? [] : [{}] })),
        { host },
      );
    });
    const first = await pool.connect();
    primary = 'a';
    first.release(true);
    const second = await pool.connect();
    expect([first.host, second.host]).toEqual(['b', 'a']);
    primary = 'none';
    second.release(true);
    await expect(pool.connect()).rejects.toMatchObject({ code: '25006' });
  });
});
