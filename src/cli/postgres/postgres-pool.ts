import type { PostgresPool } from '../../clusters/client/bridges/database.ts';
import type { PostgresTarget, Server } from './postgres-url.ts';

type Pool = PostgresPool & { end(): Promise<void> };
type Client = Awaited<ReturnType<Pool['connect']>>;
/** The class `Pool` of the package pg. */
export type PoolClass = new (options: object) => Pool;

/** One server, with or without TLS. */
interface Route {
  readonly server: Server;
  readonly checksCertificate: boolean;
  readonly pool: Pool;
}

const KEEP_ALIVE_MS = 10_000;
const READ_ONLY = "select from pg_settings where name = 'transaction_read_only' and setting = 'on'";
/** The errors with which a server rejects a connection mode: the server has no TLS, or pg_hba.conf forbids that mode. */
const DECLINED = /^28000 |does not support SSL/;
const HANDSHAKE_FAILED = /SSL|ERR_TLS_/;

/** A pool for all servers in a URL. It uses the first writable server until a connection to that server fails. */
export class FailoverPool implements PostgresPool {
  readonly #target: PostgresTarget;
  readonly #routes: readonly Route[];
  #current: Route | undefined;

  constructor(Pool: PoolClass, target: PostgresTarget) {
    this.#target = target;
    this.#routes = target.servers.flatMap((server) =>
      server.ways.map((ssl) => {
        const pool = new Pool({
          ...target.options,
          host: server.host,
          port: server.port,
          ssl,
          ...(ssl === false && { sslnegotiation: 'postgres' }),
          keepAlive: true,
          keepAliveInitialDelayMillis: KEEP_ALIVE_MS,
          // An idle connection to a server that is gone never closes, and must not keep the command from ending.
          allowExitOnIdle: true,
          // The sink holds one connection per state machine while it copies that machine's keys.
          max: 32,
        });
        // Ignore errors of idle connections, which would otherwise crash the process. The next statement reports the
        // loss.
        pool.on('error', () => undefined);
        return {
          server,
          checksCertificate: ssl !== false && ssl.rejectUnauthorized === true,
          pool,
        };
      }),
    );
  }

  /**
   * The connection options. The sink and the outbox read the password here, so that they can redact it from their
   * messages.
   */
  get options(): object {
    return this.#target.options;
  }

  get totalCount(): number {
    return this.#routes.reduce((count, { pool }) => count + pool.totalCount, 0);
  }

  on(event: 'error', listener: (error: Error) => void): void {
    for (const { pool } of this.#routes) pool.on(event, listener);
  }

  off(event: 'error', listener: (error: Error) => void): void {
    for (const { pool } of this.#routes) pool.off(event, listener);
  }

  async end(): Promise<void> {
    await Promise.all(this.#routes.map(({ pool }) => pool.end()));
  }

  async query(text: string, values?: unknown[]): ReturnType<Pool['query']> {
    const client = await this.connect();
    return client.query(text, values).finally(() => client.release());
  }

  async connect(): Promise<Client> {
    const client = await (this.#current?.pool.connect() ?? this.#find()).catch((error: unknown) => {
      this.#current = undefined;
      throw error;
    });
    const { release } = client;
    // The server may have become a standby, so after any failure all servers are considered again.
    client.release = (destroy) => {
      if (destroy === true) this.#current = undefined;
      release(destroy);
    };
    return client;
  }

  async #find(): Promise<Client> {
    const errors: unknown[] = [];
    let givenUp: Server | undefined;
    for (const route of this.#routes) {
      if (route.server === givenUp) continue;
      try {
        const client = await route.pool.connect();
        if (this.#target.servers.length > 1) await this.#requireWritable(client);
        this.#current = route;
        return client;
      } catch (error) {
        errors.push(error);
        if (!allowsOtherWay(route, error)) givenUp = route.server;
      }
    }
    // An error from a server is more informative than a refused connection.
    throw errors.findLast((error) => 'severity' in Object(error)) ?? errors.at(-1);
  }

  /** Releases the client unless its server is writable. */
  async #requireWritable(client: Client): Promise<void> {
    const ignore = (): void => undefined;
    let isReleased = false;
    const close = (): void => {
      if (!isReleased) client.release(true);
      isReleased = true;
    };
    client.on('error', ignore);
    // Time the query out by closing the connection, which makes it fail.
    const timer = setTimeout(close, Number(this.#target.options['connectionTimeoutMillis']));
    try {
      const { rows } = await client.query(READ_ONLY);
      if (rows.length > 0)
        throw Object.assign(new Error('no reachable server accepts writes'), {
          severity: 'ERROR',
          code: '25006',
        });
      client.off('error', ignore);
    } catch (error) {
      close();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }
}

/**
 * Whether to try the same server with its other TLS setting after this error. Unlike libpq, this never falls back to
 * plain text after the server's certificate has failed verification.
 */
function allowsOtherWay({ checksCertificate }: Route, error: unknown): boolean {
  const { code, message } = Object(error) as Partial<Record<string, string>>;
  const text = `${code} ${message}`;
  return DECLINED.test(text) || (!checksCertificate && HANDSHAKE_FAILED.test(text));
}
