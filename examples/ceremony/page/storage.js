// Texts in IndexedDB. Unlike localStorage, it can say when a write has reached the disk.

const settled = (target, event) =>
  new Promise((resolve, reject) => {
    target.addEventListener(event, () => resolve(target.result));
    for (const failure of ['error', 'abort'])
      target.addEventListener(failure, () =>
        reject(target.error ?? new Error('The browser cannot store the ceremony.')),
      );
  });

let database;

async function transact(mode, action) {
  if (database === undefined) {
    const opening = indexedDB.open('quorumcast-ceremony', 1);
    opening.onupgradeneeded = () => opening.result.createObjectStore('texts');
    database = settled(opening, 'success');
  }
  const transaction = (await database).transaction('texts', mode, { durability: 'strict' });
  const request = action(transaction.objectStore('texts'));
  await settled(transaction, 'complete');
  return request.result;
}

export const storeOf = (key) => ({
  load: () => transact('readonly', (texts) => texts.get(key)),
  save: (text) => transact('readwrite', (texts) => texts.put(text, key)),
  erase: () => transact('readwrite', (texts) => texts.delete(key)),
});

/** Holds a lock until the page ends. Two tabs with one stored nonce could use it twice. */
export function lock(name) {
  return new Promise((resolve, reject) => {
    // After a reload the old page may hold the lock for another moment.
    navigator.locks
      .request(
        `quorumcast-ceremony ${name}`,
        { signal: AbortSignal.timeout(3_000) },
        () => new Promise(() => resolve()),
      )
      .catch(() =>
        reject(
          new Error(
            'This participant is open in another tab. Use that tab, or close it and reload this one.',
          ),
        ),
      );
  });
}
