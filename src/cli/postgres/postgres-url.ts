// Reads the URL of a database as libpq does, because the package pg knows only one host. Where the two differ about TLS, the stricter meaning applies.

import { existsSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join, resolve } from 'node:path';
import type { ConnectionOptions } from 'node:tls';
import { isLoopback } from '../../base/loopback.ts';
import { codeOf } from '../../base/realm.ts';
import { visible } from '../../base/visible.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';

/** One server. `host` is a name, an address, or the folder of a socket. */
export interface Server {
  readonly host: string;
  readonly port: number;
  /** The ways to connect, in the order in which they are tried. False is without TLS. */
  readonly ways: readonly (ConnectionOptions | false)[];
}

export interface PostgresTarget {
  readonly servers: readonly Server[];
  /** The options of pg that all servers share. */
  readonly options: Readonly<Record<string, unknown>>;
  readonly passfile: string | undefined;
  /** The names of the parameters that have no effect here, or not with their value. */
  readonly ignored: readonly string[];
  /** Whether the user has demanded channel binding, which pg uses only if the server offers it. */
  readonly demandsBinding: boolean;
}

type Place = Pick<Cli, 'env' | 'cwd'>;
type Settings = ReadonlyMap<string, string>;

const CONNECT_S = 10;
const URL_HINT =
  'write postgres://USER@HOST:PORT/DATABASE. In a password write / ? # % as %2F %3F %23 %25, or put it into PGPASSWORD';

/** The parameters that are read here, with the variables of the environment that stand in for them. */
const VARIABLES: Readonly<Record<string, string | undefined>> = {
  host: 'PGHOST',
  hostaddr: 'PGHOSTADDR',
  port: 'PGPORT',
  dbname: 'PGDATABASE',
  user: 'PGUSER',
  password: 'PGPASSWORD',
  passfile: 'PGPASSFILE',
  connect_timeout: 'PGCONNECT_TIMEOUT',
  target_session_attrs: 'PGTARGETSESSIONATTRS',
  channel_binding: 'PGCHANNELBINDING',
  sslmode: 'PGSSLMODE',
  sslrootcert: 'PGSSLROOTCERT',
  sslcert: 'PGSSLCERT',
  sslkey: 'PGSSLKEY',
  sslcrl: 'PGSSLCRL',
  requiressl: 'PGREQUIRESSL',
  sslpassword: undefined,
  ssl: undefined,
  uselibpqcompat: undefined,
};
/** The parameters that pg reads itself. */
const PASSED_ON = [
  'application_name',
  'fallback_application_name',
  'options',
  'client_encoding',
  'sslnegotiation',
  'statement_timeout',
  'query_timeout',
  'lock_timeout',
  'idle_in_transaction_session_timeout',
];
const CERTIFICATE_FILES = ['sslrootcert', 'sslcert', 'sslkey'];
/** How other drivers, and misspellings, ask for TLS: `sslMode`, `ssl-mode`, `useSSL`, `tls`, `sslaccept`, `ssl_ca`. */
const FOREIGN_TLS = /^(use|require)?[_-]?(ssl|tls)[_-]?(mode|accept|ca|root[_-]?cert)?$/i;
const OFF = /^(0|false|no|off|disabled?)$/i;
const SSL_MODES = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'];
/**
 * Maps the pg package's values of `ssl=` and `sslmode=no-verify` to libpq's modes, so that such URLs keep their
 * meaning.
 */
const MODE_OF_PG: Readonly<Record<string, string>> = {
  true: 'verify-full',
  1: 'verify-full',
  false: 'disable',
  0: 'disable',
  'no-verify': 'require',
};

/** No error repeats the text, which may hold a password. @throws CommandError */
export function parsePostgresUrl(text: string | undefined, place: Place): PostgresTarget {
  if (text === undefined || text === '') throw usage('the database URL is missing', URL_HINT);
  const given = parametersOf(text);
  const settings = new Map(given);
  for (const [name, variable] of Object.entries(VARIABLES)) {
    const value = variable && place.env[variable];
    if (value && !given.has(name)) settings.set(name, value);
  }
  const binding = settings.get('channel_binding') ?? 'disable';
  if (!['disable', 'prefer', 'require'].includes(binding))
    throw usage('channel_binding must be disable, prefer or require');
  const mode = modeOf(given, settings);
  if (mode !== 'verify-full') refuseForeignTls(given);
  // Over a network, the password goes only to a verified server, unless the user has chosen otherwise.
  const remoteMode = namedMode(given, settings) ?? 'verify-full';
  const ignored = [...given.keys()].filter(
    (name) => !Object.hasOwn(VARIABLES, name) && !PASSED_ON.includes(name),
  );
  // Any other value asks for a standby, which the sink and the outbox cannot use because they write.
  if (!['any', 'read-write', 'primary'].includes(settings.get('target_session_attrs') ?? 'any'))
    ignored.push('target_session_attrs');
  const timeout = Number(settings.get('connect_timeout') ?? 0);
  if (!Number.isInteger(timeout)) ignored.push('connect_timeout');
  const seconds = Number.isInteger(timeout) && timeout > 0 ? timeout : CONNECT_S;
  return {
    servers: serversOf(settings, (host) =>
      waysOf(isLocalHost(host) ? (optionalTlsMode(given, settings) ?? mode) : remoteMode, settings, place),
    ),
    options: {
      fallback_application_name: 'quorumcast',
      ...Object.fromEntries([...given].filter(([name]) => PASSED_ON.includes(name))),
      user: settings.get('user'),
      password: settings.get('password'),
      database: settings.get('dbname'),
      connectionTimeoutMillis: 1_000 * seconds,
      enableChannelBinding: binding !== 'disable',
    },
    passfile: given.get('passfile'),
    ignored,
    demandsBinding: binding === 'require',
  };
}

/** Splits a URL into libpq's named parameters, such as `user` and `host`. Those in the query string take precedence. */
function parametersOf(text: string): Settings {
  const parts = /^postgres(?:ql)?:\/\/(?:([^/?#]*)@)?([^/?#]*)(?:\/([^?#]*))?(?:\?([^#]*))?$/s.exec(text);
  const [, credentials, hosts = '', database = '', query = ''] = parts ?? [];
  const addresses = hosts.split(',').map((one) => /^(?:\[([^\]]+)\]|([^:]*))(?::(\d*))?$/.exec(one));
  const pairs = query.split('&').flatMap((pair) => (pair === '' ? [] : [/^([\w.-]+)=(.*)$/s.exec(pair)]));
  // Refuse a URL whose password seems to contain an unescaped "/" or "?". Parts of the password would be parsed as host
  // and database names, and leak into error messages.
  const isCut =
    database.includes('@') || (parts?.[3] === undefined && hosts.includes(':') && query.includes('@'));
  if (parts === null || isCut || addresses.includes(null) || pairs.includes(null))
    throw usage('the database URL is invalid', URL_HINT);
  const [user = '', ...password] = credentials?.split(':') ?? [];
  const all: [string, string][] = [
    ['user', user],
    ['password', password.join(':')],
    ['host', addresses.map((address) => address?.[1] ?? address?.[2]).join()],
    [
      'port',
      addresses.some((address) => address?.[3]) ? addresses.map((address) => address?.[3]).join() : '',
    ],
    ['dbname', database],
    ...pairs.map((pair): [string, string] => [pair?.[1] ?? '', pair?.[2] ?? '']),
  ];
  return new Map(
    all.filter(([, value]) => value !== '').map(([name, value]) => [name, decoded(name, value)]),
  );
}

/**
 * Percent-decodes a value as pg does: a percent sign that begins no escape is kept, and in `options` a plus is a space.
 */
function decoded(name: string, value: string): string {
  const spaced = name === 'options' ? value.replaceAll('+', ' ') : value;
  return spaced.replace(/(?:%[0-9a-f]{2})+/gi, (bytes) =>
    Buffer.from(bytes.replaceAll('%', ''), 'hex').toString(),
  );
}

function serversOf(settings: Settings, tlsWays: (host: string) => Server['ways']): Server[] {
  const [names = [], addresses = [], ports = []] = ['host', 'hostaddr', 'port'].map((name) =>
    settings.get(name)?.split(','),
  );
  const count = Math.max(1, names.length, addresses.length);
  if (ports.length > 1 && ports.length !== count)
    throw usage(
      'the database URL has a different number of ports and hosts',
      'give one port for all, or one for each',
    );
  return Array.from({ length: count }, (_, at) => at).flatMap((at): Server[] => {
    const port = Number(ports[ports.length > 1 ? at : 0] || 5432);
    if (!Number.isInteger(port) || port < 1 || port > 65_535)
      throw usage('the database port is invalid', URL_HINT);
    const name = names[at] ?? '';
    const host = addresses[at] || name;
    if (host.startsWith('/')) return [{ host, port, ways: [false] }];
    // With `hostaddr` the certificate is still checked against the name.
    const isNamed = host !== name && name !== '' && isIP(name) === 0;
    const ways = tlsWays(host || 'localhost').map((way) =>
      way && isNamed ? { ...way, servername: name } : way,
    );
    if (host !== '') return [{ host, port, ways }];
    const folder = process.platform === 'darwin' ? '/tmp' : '/var/run/postgresql';
    const sockets: Server[] = existsSync(join(folder, `.s.PGSQL.${port}`))
      ? [{ host: folder, port, ways: [false] }]
      : [];
    return [...sockets, { host: 'localhost', port, ways }];
  });
}

function modeOf(given: Settings, settings: Settings): string {
  const isSystem = settings.get('sslrootcert') === 'system';
  const isDirect = settings.get('sslnegotiation') === 'direct';
  const mode = namedMode(given, settings) ?? (impliesTls(settings) ? 'verify-full' : 'prefer');
  if (!SSL_MODES.includes(mode))
    throw usage('the database URL has an unknown sslmode', `the valid modes are ${SSL_MODES.join(', ')}`);
  if (isSystem && mode !== 'verify-full')
    throw usage(
      'sslrootcert=system needs sslmode=verify-full',
      'anybody can get a certificate from a public authority, so the host name must be checked',
    );
  if (isDirect && SSL_MODES.indexOf(mode) < SSL_MODES.indexOf('require'))
    throw usage('sslnegotiation=direct needs sslmode=require or a stricter one');
  return mode;
}

/** Whether a connection to this host stays on this machine. */
function isLocalHost(host: string): boolean {
  return host.startsWith('/') || isLoopback(host);
}

/**
 * Returns `allow` or `prefer` if that mode is named and nothing else asks for TLS. On this machine those modes keep
 * libpq's meaning, since no network lies between the bridge and its server.
 */
function optionalTlsMode(given: Settings, settings: Settings): string | undefined {
  const named = given.get('sslmode') ?? given.get('ssl') ?? settings.get('sslmode');
  const asksForTls = impliesTls(settings) || CERTIFICATE_FILES.some((name) => settings.has(name));
  return (named === 'allow' || named === 'prefer') && !asksForTls ? named : undefined;
}

/** Whether a setting other than the mode asks for TLS. */
function impliesTls(settings: Settings): boolean {
  return (
    settings.get('sslrootcert') === 'system' ||
    settings.get('sslnegotiation') === 'direct' ||
    settings.get('channel_binding') === 'require' ||
    settings.get('requiressl') === '1'
  );
}

/**
 * Refuses the TLS parameters of other drivers. Ignoring one with a warning would send the password to an unverified
 * server.
 */
function refuseForeignTls(given: Settings): void {
  if (given.has('sslmode')) return;
  for (const [name, value] of given)
    if (!Object.hasOwn(VARIABLES, name) && FOREIGN_TLS.test(name) && !OFF.test(value))
      throw usage(
        `the parameter ${name} in the URL of the database is unknown, and seems to ask for TLS`,
        'write sslmode=verify-full, or sslmode=disable for a connection without TLS',
      );
}

/** Returns the mode that the URL or the environment asks for, with the meaning that the mode has in libpq. */
function namedMode(given: Settings, settings: Settings): string | undefined {
  if (!given.has('sslmode') && CERTIFICATE_FILES.some((name) => given.has(name))) return 'verify-full';
  const inUrl = given.get('sslmode') ?? given.get('ssl');
  const named = inUrl ?? settings.get('sslmode');
  if (named === undefined) return undefined;
  if (Object.hasOwn(MODE_OF_PG, named)) return MODE_OF_PG[named];
  // pg verifies the server in every mode that can use TLS, except for PGSSLMODE=allow.
  const isVerifiedByPg = ['prefer', 'require', 'verify-ca'].includes(named) || inUrl === 'allow';
  return isVerifiedByPg && given.get('uselibpqcompat') !== 'true' ? 'verify-full' : named;
}

function waysOf(mode: string, settings: Settings, { env, cwd }: Place): Server['ways'] {
  if (mode === 'disable') return [false];
  const home =
    process.platform === 'win32'
      ? env['APPDATA'] && join(env['APPDATA'], 'postgresql')
      : env['HOME'] && join(env['HOME'], '.postgresql');
  const read = (name: string, usual: string): string | undefined => {
    const path =
      settings.get(name) ?? (home && existsSync(join(home, usual)) ? join(home, usual) : undefined);
    try {
      return path === undefined ? undefined : readFileSync(resolve(cwd, path), 'utf8');
    } catch (error) {
      throw new CommandError(
        'ERR_CONFIG',
        `${name}: ${visible(String(path))} cannot be read (${codeOf(error)})`,
        {
          hint: 'check the path and the file permissions',
        },
      );
    }
  };
  const ca = settings.get('sslrootcert') === 'system' ? undefined : read('sslrootcert', 'root.crt');
  if (mode === 'verify-ca' && ca === undefined)
    throw usage('sslmode=verify-ca needs a CA certificate', 'name it with sslrootcert=FILE');
  const cert = read('sslcert', 'postgresql.crt');
  const tls: ConnectionOptions = {
    ca,
    crl: ca && read('sslcrl', 'root.crl'),
    cert,
    key: cert && read('sslkey', 'postgresql.key'),
    passphrase: settings.get('sslpassword'),
    // As in libpq, a root certificate is used in every mode, and only verify-full compares the name.
    rejectUnauthorized: ca !== undefined || mode === 'verify-full',
    ...(mode !== 'verify-full' && { checkServerIdentity: () => undefined }),
  };
  if (mode === 'allow') return [false, tls];
  return mode === 'prefer' ? [tls, false] : [tls];
}
