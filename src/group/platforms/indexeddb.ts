/**
 * A member's database in IndexedDB, which refuses a stale writer. A page can lose its lock and resume later with old memory, as
 * WebKit's back/forward cache lets it. So safety rests on neither the lock nor an event.
 *
 * Invariants:
 * - Whoever opens the database puts a random token into the row `writer`, before it reads a file.
 * - Every transaction first reads the store `files`, and is aborted unless the token and all ids are as this writer left them.
 *   Version 0.6.0 writes no token, but each of its starts gives the newest file of the log a new id.
 * - Transactions run one at a time, and those that write have strict durability.
 */

import { toHex } from '../../base/bytes.ts';
import { randomBytes } from '../../keys/key.ts';
import { TaskQueue } from '../../node/promises/task-queue.ts';
import { StaleMemberError } from './stale-member.ts';

// The parts of IndexedDB that are used here. This project is compiled without the types of browsers.
interface Request<Result> {
  readonly result: Result;
  readonly error: unknown;
  onsuccess: (() => void) | null;
  onerror: (() => void) | null;
}
interface OpenRequest extends Request<Connection> {
  readonly transaction: Transaction;
  onupgradeneeded: (() => void) | null;
}
export interface ObjectStore {
  put(value: unknown, key: unknown): unknown;
  delete(keys: unknown): unknown;
  getAll<Value>(keys?: unknown): Request<Value[]>;
  openKeyCursor(keys: unknown, direction: 'prev'): Request<{ readonly key: readonly number[] } | null>;
}
interface Transaction {
  readonly error: unknown;
  objectStore(name: string): ObjectStore;
  abort(): void;
  oncomplete: (() => void) | null;
  onabort: (() => void) | null;
}
interface Connection {
  createObjectStore(name: string): unknown;
  transaction(stores: readonly string[], mode: Mode, options: { durability: 'strict' }): Transaction;
  close(): void;
  onclose: (() => void) | null;
  onversionchange: (() => void) | null;
}
declare const indexedDB: {
  open(name: string, version: number): OpenRequest;
  deleteDatabase(name: string): Request<undefined>;
};
type Mode = 'readonly' | 'readwrite';

const VERSION = 1;
const STORES = ['files', 'extents'];
const WRITER = 'writer';
const RETRIES_MAX = 3;

/** A row of the store `files`. The row `writer` has the same fields, so that version 0.6.0 takes it for a file that it does not need. */
export interface StoredFile {
  readonly path: string;
  readonly id: number;
  readonly length: number;
  readonly token?: string;
}

/** One atomic write. `extents` may be called twice. */
export interface Change {
  readonly remove?: readonly string[];
  readonly put?: StoredFile | undefined;
  readonly extents?: (store: ObjectStore) => void;
}

export function deleteDatabase(name: string): Promise<undefined> {
  return resultOf(indexedDB.deleteDatabase(name));
}

export async function hasDatabase(name: string): Promise<boolean> {
  const connection = await connectIfStored(name);
  connection?.close();
  return connection !== undefined;
}

export class Database {
  /** Called when another page turns out to have opened the database. */
  onStale: (error: StaleMemberError) => void = () => undefined;
  /** Whether an earlier writer had left a token. */
  hadToken = false;
  readonly #name: string;
  #connection: Connection;
  /** The committed rows of `files`. Undefined until the first transaction has read them. */
  #rows: Map<string, StoredFile> | undefined;
  readonly #queue = new TaskQueue();
  #latest: Transaction | undefined;
  #pause: Promise<void> | undefined;
  #isClosed = false;

  private constructor(name: string, connection: Connection) {
    this.#name = name;
    this.#connection = connection;
  }

  /** Opens or creates a database, and becomes its only writer. */
  static async open(name: string): Promise<Database> {
    const connection = await connect(name, VERSION, ({ result }) => {
      for (const store of STORES) result.createObjectStore(store);
    });
    const database = new Database(name, connection);
    try {
      const token = `1 ${toHex(randomBytes(16))}`;
      await database.write({ put: { path: WRITER, id: 0, length: 0, token } });
      return database;
    } catch (error) {
      database.close();
      throw error;
    }
  }

  get files(): StoredFile[] {
    return [...(this.#rows?.values() ?? [])].filter(({ path }) => path !== WRITER);
  }

  /** Resolves once all requests that `request` has made have their results. It may be called twice. */
  read(request: (extents: ObjectStore) => void): Promise<void> {
    return this.#enqueue('readonly', { extents: request });
  }

  write(change: Change): Promise<void> {
    return this.#enqueue('readwrite', change);
  }

  /**
   * Begins no further transaction until `over` has settled, and none ever if it rejects. The present one is aborted, and repeated
   * then: a suspended page cannot finish it, and WebKit lets it block all other pages.
   */
  pauseUntil(over: Promise<void>): void {
    this.#pause = over;
    try {
      this.#latest?.abort();
    } catch {
      // It is committing, or has ended.
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#connection.close();
  }

  #enqueue(mode: Mode, change: Change): Promise<void> {
    return this.#queue.run(async () => {
      try {
        await this.#attempt(mode, change, 0);
      } catch (cause) {
        if (!(cause instanceof StaleMemberError)) throw explained(cause);
        this.onStale(cause);
        throw cause;
      }
    });
  }

  /** While a browser clears a site's storage, it closes new connections too. A later one shows the true cause. */
  async #attempt(mode: Mode, change: Change, failures: number): Promise<void> {
    try {
      if (failures > 0) await this.#reconnect();
      await this.#transact(mode, change);
    } catch (cause) {
      if (this.#isClosed || failures === RETRIES_MAX || !CONNECTION_LOST.includes(nameOf(cause))) throw cause;
      await this.#attempt(mode, change, failures + 1);
    }
  }

  async #reconnect(): Promise<void> {
    this.#connection.close();
    this.#connection =
      (await connectIfStored(this.#name)) ?? (await Promise.reject({ name: 'NotFoundError' }));
    if (this.#isClosed) this.#connection.close();
  }

  async #transact(mode: Mode, { remove = [], put, extents }: Change): Promise<void> {
    await this.#pause;
    return new Promise((resolve, reject) => {
      const transaction = this.#connection.transaction(STORES, mode, { durability: 'strict' });
      this.#latest = transaction;
      const files = transaction.objectStore('files');
      const found = files.getAll<StoredFile>();
      // No transaction commits before this has run, so the writes below need not wait for it.
      found.onsuccess = () => {
        if (this.#rows === undefined || areSame(found.result, this.#rows)) return;
        reject(new StaleMemberError());
        transaction.abort();
      };
      transaction.onabort = () => reject(transaction.error);
      // Chromium may never end a transaction that begins while it closes the connection, as when the site's storage is cleared.
      this.#connection.onclose = () => reject({ name: 'InvalidStateError' });
      transaction.oncomplete = () => {
        if (this.#rows === undefined) this.hadToken = found.result.some(({ path }) => path === WRITER);
        this.#rows ??= new Map(found.result.map((row) => [row.path, row]));
        for (const path of remove) this.#rows.delete(path);
        if (put !== undefined) this.#rows.set(put.path, put);
        resolve();
      };
      try {
        for (const path of remove) files.delete(path);
        if (put !== undefined) files.put(put, put.path);
        extents?.(transaction.objectStore('extents'));
      } catch (error) {
        // The requests so far would be committed otherwise.
        reject(error);
        transaction.abort();
      }
    });
  }
}

function areSame(found: readonly StoredFile[], rows: ReadonlyMap<string, StoredFile>): boolean {
  return (
    found.length === rows.size &&
    found.every(({ path, id, token }) => rows.get(path)?.id === id && rows.get(path)?.token === token)
  );
}

async function connect(
  name: string,
  version: number,
  upgrade: (request: OpenRequest) => void,
): Promise<Connection> {
  const request = indexedDB.open(name, version);
  request.onupgradeneeded = () => upgrade(request);
  const connection = await resultOf(request);
  // Somebody deletes the database. The next transaction then fails, which stops the member.
  connection.onversionchange = () => connection.close();
  return connection;
}

/** Creates no database. */
function connectIfStored(name: string): Promise<Connection | undefined> {
  let isAbsent = false;
  return connect(name, VERSION, ({ transaction }) => {
    isAbsent = true;
    transaction.abort();
  }).catch((cause: unknown) => (isAbsent ? undefined : Promise.reject(cause)));
}

/** How browsers fail a transaction when they close its connection or suspend its page. The data is still there. */
const CONNECTION_LOST = ['InvalidStateError', 'UnknownError', 'AbortError'];

const CAUSES: Readonly<Record<string, string>> = {
  QuotaExceededError: "this site's quota of storage is full",
  NotFoundError: "this site's storage was cleared",
  InvalidStateError: 'the browser has closed the connection to its storage: join again',
};

function nameOf(cause: unknown): string {
  return (cause as Partial<Error> | null)?.name ?? 'AbortError';
}

/** The errors of IndexedDB may have no message. */
function explained(cause: unknown): Error {
  const [name, message] = [nameOf(cause), (cause as Partial<Error> | null)?.message ?? ''];
  return Object.assign(new Error(CAUSES[name] ?? `${name} ${message}`.trim(), { cause }), { code: name });
}

function resultOf<Result>(request: Request<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}
