// What the library uses of IndexedDB, in virtual time. A transaction takes effect at its end, so a page that closes loses it.

const WRITE_MS = 15;
const READ_MS = 3;

/** Rows by file id and position. A range lies within one file. */
class Extents {
  #files = new Map();

  #rowsOf(id) {
    if (!this.#files.has(id)) this.#files.set(id, new Map());
    return this.#files.get(id);
  }

  set([id, position], row) {
    this.#rowsOf(id).set(position, row);
  }

  values({ id, from, to }) {
    const rows = [...this.#rowsOf(id).values()].filter(({ position }) => position >= from && position <= to);
    return rows.sort((one, other) => one.position - other.position);
  }

  all() {
    return [...this.#files.values()].flatMap((rows) => [...rows.values()]);
  }

  delete(range) {
    for (const { position } of this.values(range)) this.#rowsOf(range.id).delete(position);
  }
}

/** Returns the globals of one page. `databases` outlasts it, `after` runs a task of it, and `vary` adds jitter to a time. */
export function virtualIndexedDb({ databases, counts, after }, vary) {
  function request(result, ms = 0) {
    const made = { result };
    after(ms, () => made.onsuccess?.());
    return made;
  }

  const storeOf = (rows, changes) => ({
    put(row, key) {
      counts.writtenBytes += row.bytes?.length ?? 0;
      changes.push(() => rows.set(key, row));
    },
    delete: (keys) => changes.push(() => rows.delete(keys)),
    getAll(range) {
      const found = [...rows.values(range)];
      if (range !== undefined) counts.rowsRead += found.length;
      return request(found);
    },
    openKeyCursor(range) {
      const last = rows.values(range).at(-1);
      return request(last === undefined ? null : { key: [range.id, last.position] });
    },
  });

  function transact(stores, isWrite) {
    const changes = [];
    const transaction = { objectStore: (name) => storeOf(stores[name], changes) };
    if (isWrite) counts.writes += 1;
    after(vary(isWrite ? WRITE_MS : READ_MS), () => {
      for (const change of changes) change();
      transaction.oncomplete();
    });
    return transaction;
  }

  function open(name) {
    const isNew = !databases.has(name);
    if (isNew) databases.set(name, { files: new Map(), extents: new Extents() });
    const transaction = (_, mode) => transact(databases.get(name), mode === 'readwrite');
    return request({ transaction, close: () => undefined }, isNew ? WRITE_MS : READ_MS);
  }

  const deleteDatabase = (name) => request(databases.delete(name), WRITE_MS);

  return {
    indexedDB: { open, deleteDatabase },
    IDBKeyRange: { bound: ([id, from], [, to]) => ({ id, from, to }) },
  };
}
