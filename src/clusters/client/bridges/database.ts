import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { codeOf } from '../../../base/realm.ts';
import { onAbort } from '../../../base/signal.ts';
import { TaskQueue } from '../../../node/promises/task-queue.ts';
import { databaseError, passwordsOf } from './database-errors.ts';
import { refusePlainText } from './plain-text.ts';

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

/** The initial SQL statement timeout. It doubles after each timeout, so that a slow statement eventually succeeds. */
const STATEMENT_MS_MIN = 30_000;
const STATEMENT_MS_MAX = 960_000;
/** The server enforces the statement timeout. If its error does not arrive within this margin, the connection is considered dead. */
const MARGIN_MS = 5_000;
const QUERY_CANCELED = '57014';

/** All settings end with the transaction, so they are safe behind a pooler. */
const BEGIN = [
  'begin isolation level read committed',
  // A sink or outbox process that hangs in a transaction must not keep locks that its replacement needs.
  "set local idle_in_transaction_session_timeout = '2min'",
  "set local lock_timeout = '20s'",
  // Force index scans: planner statistics do not include the rows that this transaction has written, and every statement
  // here has an index.
  'set local enable_seqscan = off',
  'set local jit = off',
].join('; ');

const ignore = (): void => undefined;

/** The database has not answered in time. */
class DatabaseTimeout extends Error {}

/** The user's client or pool. Every statement has a deadline, and every error is a QuorumcastError. */
export class Database {
  readonly #given: PostgresClient;
  readonly #pool: PostgresPool | undefined;
  readonly #signal: AbortSignal;
  /** A single client serves one caller at a time. */
  readonly #queue = new TaskQueue();
  /**
   * The connections on which a statement has timed out. They are not reused, because a further statement would only
   * queue behind the one that hangs.
   */
  readonly #dead = new WeakMap<PostgresClient, DatabaseTimeout>();
  #statementMs = STATEMENT_MS_MIN;
  #hasAnswered = false;

  constructor(given: PostgresClient | PostgresPool, signal: AbortSignal) {
    if (typeof given?.query !== 'function' || typeof given.on !== 'function')
      throw new QuorumcastError('ERR_USAGE', 'the given database connection is not a PostgreSQL client', {
        hint: 'pass a `Pool` of the package pg, or a `Client` that is connected',
      });
    refusePlainText(given);
    this.#given = given;
    this.#pool = 'totalCount' in given ? given : undefined;
    this.#signal = signal;
    // Without a listener a lost connection would end the process. The next statement reports it.
    given.on('error', ignore);
  }

  close(): void {
    this.#given.off('error', ignore);
  }

  /** Runs one statement. It gets a transaction of its own, which carries its timeouts to the server. */
  readonly sql: Sql = (text, values) => this.transaction((sql) => sql(text, values));

  /** Commits if `work` resolves. */
  transaction<Value>(work: (sql: Sql) => Promise<Value>): Promise<Value> {
    return this.#use(async (client) => {
      const statementMs = this.#statementMs;
      const sql: Sql = (text, values) => this.#query(client, text, values, statementMs);
      try {
        await this.#query(client, `${BEGIN}; set local statement_timeout = ${statementMs}`);
        const value = await work(sql);
        await sql('commit');
        return value;
      } catch (error) {
        await this.#query(client, 'rollback').catch(ignore);
        throw error;
      }
    });
  }

  async #use<Value>(work: (client: PostgresClient) => Promise<Value>): Promise<Value> {
    if (this.#pool === undefined) return this.#queue.run(() => work(this.#given));
    const connecting = this.#pool.connect();
    const client = await within(connecting, STATEMENT_MS_MIN + MARGIN_MS, this.#signal).catch(
      (error: unknown) => {
        connecting.then((late) => late.release(), ignore);
        throw this.#failure(error);
      },
    );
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
      const value = await work(client);
      if (!isReleased) release(false);
      return value;
    } finally {
      forget();
      release(true);
    }
  }

  /** `statementMs` is omitted for statements that complete immediately. */
  async #query<Row>(
    client: PostgresClient,
    text: string,
    values?: unknown[],
    statementMs?: number,
  ): Promise<Row[]> {
    if (this.#dead.has(client)) throw this.#failure(this.#dead.get(client));
    try {
      const { rows } = await within(
        client.query(text, values),
        (statementMs ?? STATEMENT_MS_MIN) + MARGIN_MS,
      );
      this.#hasAnswered = true;
      return rows as Row[];
    } catch (error) {
      if (error instanceof DatabaseTimeout) this.#dead.set(client, error);
      if (statementMs !== undefined && (error instanceof DatabaseTimeout || codeOf(error) === QUERY_CANCELED))
        this.#statementMs = Math.min(2 * statementMs, STATEMENT_MS_MAX);
      throw this.#failure(error);
    }
  }

  #failure(error: unknown): QuorumcastError {
    return databaseError(error, {
      canReconnect: this.#pool !== undefined,
      hasAnswered: this.#hasAnswered,
      passwords: passwordsOf(this.#given),
    });
  }
}

/** Rejects with `DatabaseTimeout` after this time, or when the signal fires. */
function within<Value>(answer: Promise<Value>, ms: number, signal?: AbortSignal): Promise<Value> {
  return new Promise((resolve, reject) => {
    const end = (): void => {
      clearTimeout(timer);
      forget?.();
    };
    const giveUp = (): void => {
      end();
      reject(new DatabaseTimeout(`no response within ${ms / 1_000} s`));
    };
    const timer = setTimeout(giveUp, ms);
    const forget = signal && onAbort(signal, giveUp);
    answer.finally(end).then(resolve, reject);
  });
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
