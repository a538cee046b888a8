import { onAbort, QuorumcastError, visible } from '../base/index.ts';

/** The part of a `Client` of the package `pg` that is used. */
export interface PostgresClient {
  query(text: string, values?: unknown[]): Promise<{ readonly rows: unknown[] }>;
  on(event: 'error', listener: (error: Error) => void): unknown;
  off(event: 'error', listener: (error: Error) => void): unknown;
}

/** The part of a `Pool` of the package `pg` that is used. */
export interface PostgresPool extends PostgresClient {
  readonly totalCount: number;
  connect(): Promise<PostgresClient & { release(destroy?: boolean): void }>;
}

/** Runs one statement, and returns its rows. Nothing checks their type. */
export type Sql = <Row = never>(text: string, values?: unknown[]) => Promise<Row[]>;

/** The SQLSTATEs of a lost connection or a server that stops or starts. */
const LOST = /^(08|57P0[1-35]|25P03)/;
/** Those of other troubles that pass: a conflict of transactions, a lack of room, a timeout, a standby that awaits its promotion. */
const PASSING = /^(40|53|55P03|57014|25006)/;

const HINTS: Readonly<Record<string, string>> = {
  '23505':
    'the table has rows beyond its position in quorumcast.position: drop the table to copy everything again',
  '28000': 'check the name of the user, and pg_hba.conf',
  '28P01': 'check the user and the password; PGPASSWORD and ~/.pgpass can hold it',
  '3D000': 'create the database first',
  '42501':
    'the user needs CREATE on the database once, and then the right to read and write the tables of the schema quorumcast',
  '53100': 'make room on the disk of the database',
};

const BEGIN = [
  'begin isolation level read committed',
  // A bridge that hangs must not lock out the one that replaces it.
  "set local idle_in_transaction_session_timeout = '2min'",
  // Statistics know nothing of rows that this transaction has written, and every statement here has an index.
  'set local enable_seqscan = off',
  'set local jit = off',
].join('; ');

const ignore = (): void => undefined;

/** The user's client or pool. Its errors come as QuorumcastErrors without a cause, since that could hold the password. */
export class Database {
  readonly #given: PostgresClient;
  readonly #pool: PostgresPool | undefined;
  readonly #signal: AbortSignal;
  /** A single client serves one caller at a time. */
  #queue: Promise<unknown> = Promise.resolve();
  #hasAnswered = false;

  constructor(given: PostgresClient | PostgresPool, signal: AbortSignal) {
    if (typeof given?.query !== 'function' || typeof given.on !== 'function')
      throw new QuorumcastError('ERR_USAGE', 'this is no client of PostgreSQL', {
        hint: 'pass a `Pool` of the package pg, or a `Client` that is connected',
      });
    this.#given = given;
    this.#pool = 'totalCount' in given ? given : undefined;
    this.#signal = signal;
    // Without a listener a lost connection would end the process. The next statement reports it.
    given.on('error', ignore);
  }

  close(): void {
    this.#given.off('error', ignore);
  }

  /** Runs one statement, which is atomic by itself. */
  readonly sql: Sql = (text, values) => this.#use((sql) => sql(text, values));

  /** Commits if `work` resolves. */
  transaction<Value>(work: (sql: Sql) => Promise<Value>): Promise<Value> {
    return this.#use(async (sql) => {
      try {
        await sql(BEGIN);
        const value = await work(sql);
        await sql('commit');
        return value;
      } catch (error) {
        await sql('rollback').catch(ignore);
        throw error;
      }
    });
  }

  async #use<Value>(work: (sql: Sql) => Promise<Value>): Promise<Value> {
    if (this.#pool === undefined) {
      const done = this.#queue.then(() => work(this.#sqlOf(this.#given)));
      this.#queue = done.catch(ignore);
      return done;
    }
    const client = await this.#pool.connect().catch((error: unknown) => {
      throw this.#failure(error);
    });
    let isReleased = false;
    const release = (destroy: boolean): void => {
      if (!isReleased) client.release(destroy);
      if (!destroy) client.off('error', ignore);
      isReleased = true;
    };
    client.on('error', ignore);
    // Closing the connection ends a statement that waits for a lock or for a server that is gone.
    const forget = onAbort(this.#signal, () => release(true));
    try {
      const value = await work(this.#sqlOf(client));
      if (!isReleased) release(false);
      return value;
    } finally {
      forget();
      release(true);
    }
  }

  #sqlOf(client: PostgresClient): Sql {
    return async <Row>(text: string, values?: unknown[]) => {
      try {
        const { rows } = await client.query(text, values);
        this.#hasAnswered = true;
        return rows as Row[];
      } catch (error) {
        throw this.#failure(error);
      }
    };
  }

  #failure(error: unknown): QuorumcastError {
    const { code = '', message, severity } = Object(error) as Partial<Record<string, string>>;
    const text = visible(this.#withoutPassword(message || code));
    if (severity !== undefined && !LOST.test(code)) {
      const retryable = PASSING.test(code);
      return new QuorumcastError(
        retryable ? 'ERR_STORAGE_FAILED' : 'ERR_CONFIG',
        `PostgreSQL: ${text} (${code})`,
        {
          hint: HINTS[code] ?? 'the log of the database may say more',
          retryable,
        },
      );
    }
    const canReconnect = this.#pool !== undefined;
    return new QuorumcastError('ERR_UNREACHABLE', `no connection to PostgreSQL: ${text}`, {
      hint: canReconnect
        ? 'check its address, the password, and that it runs'
        : 'call again with a new client, or pass a `Pool`, which connects again by itself',
      // An address that has never answered is more likely wrong than down.
      retryable: canReconnect && (this.#hasAnswered || severity !== undefined),
    });
  }

  /** Messages name the user and the database, and the password is sometimes the same word. */
  #withoutPassword(text: string): string {
    const { options = this.#given } = this.#given as { options?: unknown };
    const { password, connectionString } = Object(options) as Record<string, unknown>;
    const url = URL.canParse(String(connectionString)) ? new URL(String(connectionString)) : undefined;
    const decoded = new URLSearchParams(
      `p=${url?.password.replaceAll('+', '%2B').replaceAll('&', '%26') ?? ''}`,
    );
    return [
      password,
      decoded.get('p'),
      url?.searchParams.get('password'),
      process.env['PGPASSWORD'],
    ].reduce<string>(
      (rest, secret) => (typeof secret === 'string' && secret !== '' ? rest.replaceAll(secret, '***') : rest),
      text,
    );
  }
}

const BYTEA = 17;

/** Encodes a `bytea[]` in PostgreSQL's binary format. As text it would be twice as long, and cost most of a row's time. */
export function byteaArray(joined: Buffer, lengths: readonly number[]): Buffer {
  const array = Buffer.allocUnsafe(20 + 4 * lengths.length + joined.length);
  // The head has the number of dimensions, whether there are nulls, the type, the length, and the first subscript.
  let at = 0;
  for (const number of [1, 0, BYTEA, lengths.length, 1]) at = array.writeInt32BE(number, at);
  let from = 0;
  for (const length of lengths) {
    at = array.writeInt32BE(length, at);
    at += joined.copy(array, at, from, from + length);
    from += length;
  }
  return array;
}
