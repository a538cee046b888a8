// Records in IndexedDB, which unlike `localStorage` can hold a key that scripts cannot read.

// The parts of IndexedDB that are used here. This project is compiled without the types of browsers.
interface Pending<Result> {
  readonly result: Result;
  readonly error: unknown;
  onsuccess: (() => void) | null;
}
interface Connection {
  createObjectStore(name: string): unknown;
  transaction(
    store: string,
    mode: 'readwrite',
    options: { durability: 'strict' },
  ): {
    objectStore(name: string): {
      get(name: string): Pending<unknown>;
      put(value: unknown, name: string): unknown;
      delete(name: string): unknown;
    };
    readonly error: unknown;
    oncomplete: (() => void) | null;
    onabort: (() => void) | null;
  };
  close(): void;
}
declare const indexedDB: {
  open(name: string): Pending<Connection> & Record<'onerror' | 'onupgradeneeded', (() => void) | null>;
};

/** A database with one object store. */
export interface Place {
  readonly database: string;
  readonly store: string;
}

/** The database cannot be opened, as when the user has blocked site data. */
export class BlockedStorage extends Error {}

/**
 * Replaces a record by the result of `change`, in one transaction, so that no other tab comes between. Undefined stands for
 * no record. Resolves to what is stored then.
 * @throws BlockedStorage; the browser's error if the change cannot be written
 */
export async function changeRecord<Next>(
  place: Place,
  name: string,
  change: (record: unknown) => Next,
): Promise<Next> {
  const connection = await connect(place).catch((cause: unknown) => {
    throw new BlockedStorage('IndexedDB cannot be opened', { cause });
  });
  return new Promise<Next>((resolve, reject) => {
    const transaction = connection.transaction(place.store, 'readwrite', { durability: 'strict' });
    const store = transaction.objectStore(place.store);
    const read = store.get(name);
    read.onsuccess = () => {
      try {
        const record = change(read.result);
        transaction.oncomplete = () => resolve(record);
        if (record === read.result) return;
        if (record === undefined) store.delete(name);
        else store.put(record, name);
      } catch (error) {
        reject(error);
      }
    };
    transaction.onabort = () => reject(transaction.error);
  }).finally(() => connection.close());
}

function connect({ database, store }: Place): Promise<Connection> {
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open(database);
    opening.onupgradeneeded = () => void opening.result.createObjectStore(store);
    opening.onsuccess = () => resolve(opening.result);
    opening.onerror = () => reject(opening.error);
  });
}
