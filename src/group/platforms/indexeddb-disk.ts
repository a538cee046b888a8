/**
 * The files of one member in an IndexedDB database. The store `files` maps a path to a file's id and length, and `extents`
 * maps an id and a position to the bytes that one sync has added there. Zeros at the end of a write are not stored.
 *
 * Invariants:
 * - Every change is one transaction with strict durability, so it has happened wholly or not at all.
 * - Files only grow at the end of their stored bytes, as a log does.
 */

import { assert } from '../../base/assert.ts';
import { concatBytes } from '../../base/bytes.ts';
import type { Disk } from '../../host/storage/disk.ts';

// The parts of IndexedDB that are used here. This project is compiled without the types of browsers.
interface Request<Result> {
  readonly result: Result;
  readonly error: unknown;
  onsuccess: (() => void) | null;
  onerror: (() => void) | null;
}
interface ObjectStore {
  put(value: unknown, key: unknown): unknown;
  delete(keys: unknown): unknown;
  getAll<Value>(keys?: unknown): Request<Value[]>;
  openKeyCursor(keys: unknown, direction: 'prev'): Request<{ readonly key: readonly number[] } | null>;
}
interface Transaction {
  readonly error: unknown;
  objectStore(name: string): ObjectStore;
  oncomplete: (() => void) | null;
  onabort: (() => void) | null;
}
interface Database {
  createObjectStore(name: string): unknown;
  transaction(stores: readonly string[], mode: string, options?: { durability: 'strict' }): Transaction;
  close(): void;
  onversionchange: (() => void) | null;
}
declare const indexedDB: {
  open(name: string, version: number): Request<Database> & { onupgradeneeded: (() => void) | null };
  deleteDatabase(name: string): Request<undefined>;
};
declare const IDBKeyRange: { bound(lower: unknown, upper: unknown): unknown };

const VERSION = 1;
const STORES = ['files', 'extents'];

interface StoredFile {
  readonly path: string;
  readonly id: number;
  readonly length: number;
}

interface Extent {
  readonly position: number;
  readonly bytes: Uint8Array;
}

/** A file that is open for writing. Its descriptor is its id. */
interface OpenFile {
  length: number;
  /** The end of its last byte that is not zero padding. */
  end: number;
  unsynced: Extent[];
}

export function deleteDatabase(name: string): Promise<undefined> {
  return resultOf(indexedDB.deleteDatabase(name));
}

/** Opens a database, which the caller must have locked, and creates it if necessary. */
export async function openDatabase(name: string): Promise<{ readonly disk: Disk; close(): void }> {
  const opening = indexedDB.open(name, VERSION);
  opening.onupgradeneeded = () => {
    for (const store of STORES) opening.result.createObjectStore(store);
  };
  const database = await resultOf(opening);
  // Somebody deletes the database. The next write then fails, which stops the member.
  database.onversionchange = () => database.close();
  const stored = await resultOf(
    database.transaction(STORES, 'readonly').objectStore('files').getAll<StoredFile>(),
  );
  return { disk: diskOf(database, stored), close: () => database.close() };
}

function diskOf(database: Database, stored: readonly StoredFile[]): Disk {
  const files = new Map(stored.map((file) => [file.path, file]));
  const open = new Map<number, OpenFile>();
  let lastId = stored.reduce((last, { id }) => Math.max(last, id), 0);

  function fileAt(path: string): StoredFile {
    const file = files.get(path);
    if (file === undefined) throw Object.assign(new Error(`there is no file ${path}`), { code: 'ENOENT' });
    return file;
  }

  function change(apply: (paths: ObjectStore, extents: ObjectStore) => void): Promise<void> {
    return new Promise<void>((resolve, reject) => {
      const transaction = database.transaction(STORES, 'readwrite', { durability: 'strict' });
      transaction.oncomplete = () => resolve();
      transaction.onabort = () => reject(transaction.error);
      apply(transaction.objectStore('files'), transaction.objectStore('extents'));
    }).catch((cause: unknown) => Promise.reject(explained(cause)));
  }

  function remove(path: string, paths: ObjectStore, extents: ObjectStore): void {
    const id = files.get(path)?.id;
    files.delete(path);
    paths.delete(path);
    if (id !== undefined) extents.delete(IDBKeyRange.bound([id, 0], [id, Number.MAX_SAFE_INTEGER]));
  }

  function put(file: StoredFile, paths: ObjectStore): void {
    files.set(file.path, file);
    paths.put(file, file.path);
  }

  async function readInto({ id, length }: StoredFile, into: Uint8Array, from: number): Promise<number> {
    const count = Math.max(0, Math.min(into.length, length - from));
    const extents = database.transaction(STORES, 'readonly').objectStore('extents');
    const first = await resultOf(extents.openKeyCursor(IDBKeyRange.bound([id, 0], [id, from]), 'prev'));
    const range = IDBKeyRange.bound(first?.key ?? [id, from], [id, from + count]);
    into.fill(0, 0, count);
    for (const { position, bytes } of await resultOf(extents.getAll<Extent>(range))) {
      const part = bytes.subarray(Math.max(0, from - position), Math.max(0, from + count - position));
      if (part.length > 0) into.set(part, Math.max(0, position - from));
    }
    return count;
  }

  async function sync(id: number): Promise<void> {
    const { length = 0, unsynced = [] } = open.get(id) ?? {};
    const file = [...files.values()].find((one) => one.id === id);
    if (file === undefined) return;
    await change((paths, extents) => {
      for (const extent of unsynced.splice(0)) extents.put(extent, [id, extent.position]);
      if (length !== file.length || length === 0) put({ ...file, length }, paths);
    });
  }

  return {
    // The caller holds the lock, and only the logs of past epochs are read synchronously.
    lock: unsupported,
    readNow: unsupported,
    makeDirectory: async () => undefined,
    syncDirectory: async () => undefined,
    list: async (dir) =>
      [...files.keys()].flatMap((path) => (path.startsWith(`${dir}/`) ? path.slice(dir.length + 1) : [])),
    async read(path) {
      const file = fileAt(path);
      // The bundle for browsers has a `Buffer` of its own.
      const bytes = Buffer.alloc(file.length);
      await readInto(file, bytes, 0);
      return bytes;
    },
    async openToRead(path) {
      let file = fileAt(path);
      const read = (into: Uint8Array, position: number): Promise<number> => {
        // The file may have grown since, or have been renamed.
        file = [...files.values()].find(({ id }) => id === file.id) ?? file;
        return readInto(file, into, position);
      };
      return { read, close: async () => undefined };
    },
    async open(path, how) {
      assert(how === 'new' && !files.has(path), 'a file in IndexedDB must be written from its creation on');
      lastId += 1;
      files.set(path, { path, id: lastId, length: 0 });
      open.set(lastId, { length: 0, end: 0, unsynced: [] });
      return lastId;
    },
    async write(id, parts, position) {
      const file = open.get(id);
      assert(file !== undefined && position >= file.end, 'a file in IndexedDB must be written in order');
      const bytes = concatBytes(...parts.slice(0, parts.findLastIndex((part) => part.some(Boolean)) + 1));
      file.length = Math.max(
        file.length,
        parts.reduce((end, { length }) => end + length, position),
      );
      if (bytes.length === 0) return;
      file.end = position + bytes.length;
      file.unsynced.push({ position, bytes });
    },
    sync,
    rename: (from, to) =>
      change((paths, extents) => {
        const file = fileAt(from);
        remove(to, paths, extents);
        files.delete(from);
        paths.delete(from);
        put({ ...file, path: to }, paths);
      }),
    async remove(path) {
      if (files.has(path)) await change((paths, extents) => remove(path, paths, extents));
    },
    async close(id) {
      // As on a real disk, nobody has been promised these bytes.
      if (open.get(id)?.unsynced.length) await sync(id).catch(() => undefined);
      open.delete(id);
    },
  };
}

const CAUSES: Readonly<Record<string, string>> = {
  QuotaExceededError: "this site's quota of storage is full",
  InvalidStateError: "this site's storage was cleared",
};

/** The errors of IndexedDB may have no message. */
function explained(cause: unknown): Error {
  const { name = 'AbortError', message = '' } = (cause ?? {}) as Partial<Error>;
  return Object.assign(new Error(CAUSES[name] ?? `${name} ${message}`.trim(), { cause }), { code: name });
}

function unsupported(): never {
  throw new Error('a disk in IndexedDB does not support this call');
}

function resultOf<Result>(request: Request<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}
