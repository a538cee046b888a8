import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { nativeHashBytes } from '../../../host/platform/sha256.ts';
import { DISK, type Disk } from '../../../host/storage/disk.ts';
import { checkTrie } from '../../../proof/trie/check.ts';
import { damagedState } from '../../../proof/trie/errors.ts';
import { type StateStore, TrieStore } from '../../../proof/trie/store.ts';
import { openJournalState } from './journal.ts';
import { checkLabel } from './label.ts';
import { checkPages } from './lmdb-pages.ts';
import { DATA_FILE, LmdbTable } from './lmdb-table.ts';
import { FOLDER_SUFFIX, findLmdb, JOURNAL_SUFFIX, needsLmdb } from './open.ts';

/** The check reports progress and yields to the event loop (so that signals are handled) after this many keys. */
const STEP_KEYS = 50_000;

/** The result of a successful state check. */
export interface CheckedState {
  readonly keys: number;
  /** Whether a state transfer was in progress, so that the state is incomplete. */
  readonly partial: boolean;
  /** The metadata stored with the last commit. */
  readonly meta: string;
}

/** Receives the progress of a check. */
export type StateProgress = (keys: number, total: number) => void;

/** Lists the machines that have a state in a data directory. */
export async function storedMachines(dir: string, disk: Disk = DISK): Promise<string[]> {
  const names = await disk.list(dir).catch((): string[] => []);
  const machines = [FOLDER_SUFFIX, JOURNAL_SUFFIX].flatMap((suffix) =>
    names.filter((name) => name.endsWith(suffix)).map((name) => name.slice(0, -suffix.length)),
  );
  return [...new Set(machines)].sort();
}

/**
 * Checks every page, key and value of a stopped member's state against its root, and changes nothing.
 * @throws QuorumcastError ERR_STORAGE_CORRUPT, ERR_DATA_DIR, ERR_DATA_DIR_LOCKED
 */
export async function checkState(
  dir: string,
  machine: string,
  onProgress: StateProgress,
): Promise<CheckedState> {
  const lock = await DISK.lock(dir);
  try {
    const store = await readState(dir, machine);
    return await checkAll(store, onProgress).finally(() => store.close());
  } finally {
    await lock.release();
  }
}

/**
 * Opens the state of a stopped member read-only, without checking its owner. The caller must hold the directory lock.
 * @throws QuorumcastError
 */
export async function readState(dir: string, machine: string, disk: Disk = DISK): Promise<StateStore> {
  const folder = join(dir, machine + FOLDER_SUFFIX);
  if (disk !== DISK || !existsSync(folder))
    return openJournalState({ path: join(dir, machine + JOURNAL_SUFFIX), disk, label: undefined });
  const lmdb = findLmdb();
  if ('missing' in lmdb) throw needsLmdb(folder, lmdb.missing);
  const data = join(folder, DATA_FILE);
  if (!existsSync(data)) throw damagedState(folder, `${DATA_FILE} is missing`);
  checkPages(data, folder, true);
  const table = new LmdbTable(lmdb.library, folder, 'read-only');
  const snapshot = table.snapshot();
  const commit = (): Promise<void> => Promise.reject(new Error('this state is read-only'));
  try {
    checkLabel(snapshot, undefined);
  } catch (error) {
    snapshot.release();
    await table.close();
    throw error;
  }
  const backend = { diskBytes: 0, snapshot: () => snapshot, commit, close: () => table.close() };
  try {
    return new TrieStore(backend, nativeHashBytes);
  } catch (error) {
    await table.close();
    throw error;
  }
}

async function checkAll({ trie, meta }: StateStore, onProgress: StateProgress): Promise<CheckedState> {
  const { count, partial } = trie.head;
  let reported = 0;
  for (const keys of checkTrie(trie)) {
    if (keys - reported < STEP_KEYS) continue;
    reported = keys;
    onProgress(keys, count);
    await setImmediate();
  }
  return { keys: count, partial, meta };
}
