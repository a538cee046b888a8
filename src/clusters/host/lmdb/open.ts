import { existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import { DISK, type Disk } from '../../../host/storage/disk.ts';
import type { OpenStateOptions, StateStore } from '../../../proof/trie/store.ts';
import { cannotCommit } from './failures.ts';
import { openJournalState } from './journal.ts';
import { openLmdbState } from './lmdb-backend.ts';
import { lmdbFiles } from './lmdb-files.ts';
import { loadLmdb } from './lmdb-table.ts';

/** The suffix of a state's lmdb folder in a data directory. */
export const FOLDER_SUFFIX = '.state';
/** The suffix of a state's journal file in a data directory. */
export const JOURNAL_SUFFIX = '.state.journal';

const WITH_LMDB = 'install quorumcast with its optional dependencies, and leave it out of bundles';

/** Options of `openDiskState`. */
export interface DiskStateOptions extends OpenStateOptions {
  /** The data directory, which the caller has locked. */
  readonly dir: string;
  readonly machine: string;
  /** A simulated disk, which lmdb cannot use. */
  readonly disk?: Disk | undefined;
  /** Called with the reason if lmdb is not used on a real disk, so that the whole state is held in memory. */
  readonly onInMemory?: (reason: string, hint: string) => void;
}

/**
 * Opens the state of a machine in a data directory: in lmdb if possible, otherwise in a journal.
 * @throws QuorumcastError
 */
export async function openDiskState(options: DiskStateOptions): Promise<StateStore> {
  const { dir, machine, owner, disk = DISK } = options;
  const label = { machine, owner };
  const folder = join(dir, machine + FOLDER_SUFFIX);
  const path = join(dir, machine + JOURNAL_SUFFIX);
  if (options.discard) {
    await discard(path, disk === DISK ? folder : undefined, disk).catch((cause: unknown) => {
      throw cannotCommit(folder, cause);
    });
  }
  if (disk !== DISK) return openJournalState({ path, disk, label });
  const lmdb = findLmdb();
  const hasFolder = existsSync(folder);
  if ('missing' in lmdb) {
    if (hasFolder) throw needsLmdb(folder, lmdb.missing);
    options.onInMemory?.(`lmdb cannot be loaded: ${lmdb.missing}`, WITH_LMDB);
  } else if (hasFolder || !existsSync(path)) {
    return openLmdbState(lmdb.worker, { library: lmdb.library, folder, label });
  } else {
    const hint = `to use lmdb, stop this member and move ${path} away and keep it: the member then fetches the state from the others, so go one member at a time`;
    options.onInMemory?.('it was created without lmdb', hint);
  }
  return openJournalState({ path, disk, label, pause: () => setImmediate() });
}

/** Loads lmdb, or says why that is not possible. */
export function findLmdb(): ReturnType<typeof lmdbFiles> | { readonly missing: string } {
  try {
    const files = lmdbFiles();
    loadLmdb(files.library);
    return files;
  } catch (error) {
    return { missing: reasonOf(error).split('\n')[0] ?? '' };
  }
}

/** The error for a state that is stored in lmdb when lmdb cannot be loaded. */
export function needsLmdb(folder: string, missing: string): QuorumcastError {
  return new QuorumcastError(
    'ERR_DATA_DIR',
    `the state in ${folder} needs lmdb, which cannot be loaded: ${missing}`,
    {
      hint: WITH_LMDB,
    },
  );
}

async function discard(journal: string, folder: string | undefined, disk: Disk): Promise<void> {
  await disk.remove(journal);
  if (folder === undefined || !existsSync(folder)) return;
  // Rename before deleting, so that a crash cannot leave a partly deleted state under the real name. The next creation
  // removes any leftovers under the temporary name.
  const draft = `${folder}.new`;
  await rm(draft, { recursive: true, force: true });
  await rename(folder, draft);
  await rm(draft, { recursive: true, force: true });
}
