// Classifies the errors of PostgreSQL, PgBouncer and the package pg as transient, or as permanent until an operator
// intervenes.
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { visible } from '../../../base/visible.ts';

/** The SQLSTATEs of a lost connection or a server that stops or starts. */
const LOST = /^(08|57P0[1-35]|25P03)/;
/** Other retryable SQLSTATEs: transaction conflicts, exhausted resources, timeouts, and a standby that awaits promotion. */
const TRANSIENT = /^(40|53|55P03|57014|25006)/;
/** PgBouncer reports every error of its own with this code, so only the text tells them apart. */
const PROTOCOL_VIOLATION = '08P01';
/** The SQLSTATEs of violated constraints begin with this. */
const VIOLATION_CLASS = '23';

const PASSWORD_HINT = 'check the user and the password; PGPASSWORD and ~/.pgpass can hold it';
const LOG_HINT = 'the database log may have details';

const HINTS: Readonly<Record<string, string>> = {
  '25006': 'this server is a standby, or read-only: name the primary, or all servers with commas',
  '28000':
    'check the name of the user, and pg_hba.conf, which may demand TLS (sslmode) or a certificate (sslcert)',
  '28P01': PASSWORD_HINT,
  '3D000': 'create the database first',
  '42501':
    'the user needs CREATE on the database once (or let its owner run what `quorumcast sink postgres --print-sql` prints), and then the right to read and write the tables of the schema quorumcast',
  '42P01': 'a table was dropped: start again, which creates it',
  '53100': 'free some space on the database disk',
  '55P03': 'another bridge or session holds a lock on a table of the schema quorumcast: see pg_stat_activity',
  '57014': 'the database is slow, and the next attempt gets more time',
};

/** The permanent errors of PgBouncer, with their hints. */
const POOLER_REFUSALS: readonly (readonly [RegExp, string])[] = [
  [
    /no such database|database .* does not exist/,
    'check the name of the database, and [databases] in pgbouncer.ini',
  ],
  [
    /(SSL|TLS connection|certificate) required|certificate authentication/,
    'check sslmode and sslcert in the URL',
  ],
  [
    /authentication failed|no such user|login rejected|too long|^not allowed/,
    `${PASSWORD_HINT}. PgBouncer has its own auth_file`,
  ],
  [/statement pooling/, 'set pool_mode to transaction or session in pgbouncer.ini'],
  [
    /unsupported startup parameter/,
    'remove the parameter from the URL, or add it to ignore_startup_parameters in pgbouncer.ini',
  ],
  [
    /bouncer config error|admin console|use SHOW HELP/,
    'check the name of the database, and the log of PgBouncer',
  ],
];

/** The permanent errors of pg and of TLS. Each pattern is matched against the code and the message. */
const CLIENT_REFUSALS: readonly (readonly [RegExp, string])[] = [
  [
    /does not support SSL/,
    'the server has no TLS: switch on `ssl` there, or add ?sslmode=disable to the URL if the network is yours, as between the containers of one host',
  ],
  [
    /ERR_TLS_CERT_ALTNAME/,
    'name the host as its certificate does, or write sslmode=verify-ca&uselibpqcompat=true with sslrootcert=FILE',
  ],
  [/CERT_(HAS_EXPIRED|NOT_YET_VALID|REVOKED)/, 'renew the certificate of the server, and check the clock'],
  [
    /SELF_SIGNED|UNABLE_TO_(GET|VERIFY)|CERT_(UNTRUSTED|SIGNATURE)|INVALID_(CA|PURPOSE)/,
    "give the certificate of the server's authority with sslrootcert=FILE. To encrypt without any check, write sslmode=no-verify and give no root certificate",
  ],
  [
    /ERR_CHANNEL_BINDING/,
    'let pg_hba.conf demand scram-sha-256 over TLS, or write channel_binding=prefer with sslrootcert=FILE',
  ],
  [/ERR_O?SSL_/, 'check the settings of TLS on both sides: sslmode, sslcert, sslkey'],
  [/password must be a/i, PASSWORD_HINT],
];

/** The context that decides whether a lost connection is retried. */
export interface Circumstances {
  readonly canReconnect: boolean;
  /** An address that has never answered is more likely wrong than down. */
  readonly hasAnswered: boolean;
  /** Secrets to mask: messages name the user and the database, and the password is sometimes the same word. */
  readonly passwords: readonly string[];
}

/** Converts a database error. The result has no `cause`, which could contain the password. */
export function databaseError(error: unknown, circumstances: Circumstances): QuorumcastError {
  const { canReconnect, hasAnswered, passwords } = circumstances;
  const {
    code = '',
    message = '',
    severity,
    routine,
    constraint = '',
  } = Object(error) as Partial<Record<string, string>>;
  const text = visible(passwords.reduce((rest, secret) => rest.replaceAll(secret, '***'), message || code));
  const isOfServer = severity !== undefined;
  // Only PostgreSQL itself names the routine that has failed.
  const isOfPooler = isOfServer && code === PROTOCOL_VIOLATION && routine === undefined;
  const [, remedy] =
    (isOfPooler ? POOLER_REFUSALS.find(([pattern]) => pattern.test(message)) : undefined) ??
    (isOfServer ? undefined : CLIENT_REFUSALS.find(([pattern]) => pattern.test(`${code} ${message}`))) ??
    [];
  if (remedy !== undefined) return new QuorumcastError('ERR_CONFIG', `PostgreSQL: ${text}`, { hint: remedy });
  if (isOfServer && !isOfPooler && (code === PROTOCOL_VIOLATION || !LOST.test(code))) {
    const retryable = TRANSIENT.test(code);
    return new QuorumcastError(
      retryable ? 'ERR_STORAGE_FAILED' : 'ERR_CONFIG',
      `PostgreSQL: ${text} (${code})`,
      {
        hint: code.startsWith(VIOLATION_CLASS) ? violationHint(constraint) : (HINTS[code] ?? LOG_HINT),
        retryable,
      },
    );
  }
  const hint = isOfPooler ? 'the PgBouncer log may have details' : 'check its address, and that it runs';
  return new QuorumcastError('ERR_UNREACHABLE', `no connection to PostgreSQL: ${text}`, {
    hint: canReconnect
      ? hint
      : 'call again with a new client, or pass a `Pool`, which connects again by itself',
    retryable: canReconnect && (hasAnswered || isOfServer),
  });
}

function violationHint(constraint: string): string {
  if (constraint === 'messages_pkey')
    return 'the table has rows beyond its position in quorumcast.position: drop the table to copy everything again';
  if (constraint === 'outcomes_too_late')
    return 'this index of an earlier release is too strict: let the owner of the tables run what `quorumcast sink postgres --print-sql` prints, and start again';
  return 'a row violates an index or a constraint that was added to the table: drop or change it, and start again, which resumes at that row';
}

/** The passwords that a client or pool of pg may use. */
export function passwordsOf(given: object): string[] {
  const { options = given } = given as { options?: unknown };
  const { password, connectionString } = Object(options) as Record<string, unknown>;
  const url = URL.canParse(String(connectionString)) ? new URL(String(connectionString)) : undefined;
  const decoded = new URLSearchParams(
    `p=${url?.password.replaceAll('+', '%2B').replaceAll('&', '%26') ?? ''}`,
  );
  return [password, decoded.get('p'), url?.searchParams.get('password'), process.env['PGPASSWORD']].filter(
    (secret): secret is string => typeof secret === 'string' && secret !== '',
  );
}
