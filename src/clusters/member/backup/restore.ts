// Fills a data directory from a backup. No protocol messages or votes are restored, so restoring cannot make a member
// contradict itself.

import { toByteString } from '../../../base/bytes.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { EpochDefinition } from '../../../node/engine/assemble.ts';
import type { StoragePort } from '../../../node/ports.ts';
import { MerkleLog } from '../../../node/record/merkle-log.ts';
import { encodeNote } from '../../../node/record/record-note.ts';
import { checkedBundles } from '../../../proof/audit.ts';
import { TILE_WIDTH } from '../../../proof/tile.ts';
import type { StateStore } from '../../../proof/trie/store.ts';
import { ownerOfStates } from '../../machine/seals/seal-store.ts';
import { noteOf } from '../../machine/seals/snapshot.ts';
import { loadState } from '../../machine/transfer/load.ts';
import type { Backup, BackupState } from './backup.ts';
import { type BackupWork, outcomeEdges, readBlock, readPiece, reportProgress, rootOf } from './contents.ts';
import { damaged, MANIFEST_PATH } from './layout.ts';

/** A log is flushed after this many entries, which bounds its memory use. */
const FLUSH_ENTRIES = 65_536;

/** Options of `seedStates` and `restoreBackup`. */
export interface RestoreOptions extends BackupWork {
  /** The storage of a data directory that no node uses yet. */
  readonly storage: Pick<StoragePort<EpochDefinition>, 'openState' | 'openFolder'>;
  /** The definition under which the member continues. */
  readonly definition: EpochDefinition;
}

/**
 * Loads the states that a member lacks, and marks them as unfinished state transfers. Each replica then compares its
 * state with a seal that f+1 members offer and fetches the differences, so the backup need not be trusted. Returns the
 * names of the machines.
 * @throws ProofError, QuorumcastError
 */
export async function seedStates(backup: Backup, options: RestoreOptions): Promise<string[]> {
  const seeded: string[] = [];
  for (const state of backup.states) {
    await withStore(state, options, async (store) => {
      // An interrupted transfer from peers may already be ahead of the backup.
      if (store.meta !== '' && store.meta !== SEEDING) return;
      await store.commit(new Map(), SEEDING, { partial: true });
      await load(backup, state, store, options);
      await store.commit(new Map(), SEEDED, { partial: true });
      seeded.push(state.machine);
    });
  }
  return seeded;
}

/**
 * The metadata of a store while it is being seeded, and afterwards. No other code reads the metadata of a partial
 * store.
 */
const [SEEDING, SEEDED] = ['seeding', 'seeded'];

/**
 * Writes the record, the states and the outcome logs as the member's own: the caller trusts the backup. Each state
 * keeps its own applied index. The call can be repeated until a node has used the directory.
 * @throws ProofError, QuorumcastError
 */
export async function restoreBackup(backup: Backup, options: RestoreOptions): Promise<void> {
  await restoreRecord(backup, options);
  for (const state of backup.states) await restoreState(backup, state, options);
}

/** Restores the state and the outcome log of one machine, as `restoreBackup` does for all. */
export async function restoreState(
  backup: Backup,
  state: BackupState,
  options: RestoreOptions,
): Promise<void> {
  await restoreOutcomes(backup, state, options);
  await withStore(state, options, async (store) => {
    await load(backup, state, store, options);
    await store.commit(new Map(), noteOf(state, options.definition));
  });
}

async function withStore(
  { machine }: BackupState,
  { storage, definition }: RestoreOptions,
  use: (store: StateStore) => Promise<void>,
): Promise<void> {
  const store = await storage.openState(machine, { owner: ownerOfStates(definition.name) });
  await use(store).finally(() => store.close());
}

async function load(backup: Backup, state: BackupState, store: StateStore, work: BackupWork): Promise<void> {
  const isLoaded = await loadState(store, {
    root: rootOf(state),
    pieceOf: async (subtree) => toByteString((await readPiece(backup, state, subtree)).bytes),
    onProgress: (keys) => reportProgress(work, `keys of "${state.machine}"`, keys, state.keys),
  });
  if (!isLoaded) throw damaged(MANIFEST_PATH, `the keys of "${state.machine}" do not lead to its root hash`);
}

function restoreRecord({ reader, end, origin, firstIndex }: Backup, options: RestoreOptions): Promise<void> {
  const note = { origin, before: firstIndex - 1, ends: [], certified: undefined, diverged: undefined };
  return refill('record', encodeNote(note), options, async function* () {
    for await (const { tile, entries } of checkedBundles({ reader, checkpoint: end }, 0, false)) {
      yield entries;
      reportProgress(options, 'entries', tile.index * TILE_WIDTH + tile.width, end.size);
    }
  });
}

async function restoreOutcomes(backup: Backup, state: BackupState, options: RestoreOptions): Promise<void> {
  const [first = state.edge, ...later] = await outcomeEdges(backup, state, options);
  await refill(
    `${state.machine}.outcomes`,
    encodeUtf8(String(state.log.base)),
    options,
    async function* (log) {
      log.beginAt(first);
      for (const edge of later) yield (await readBlock(backup, state, edge)).entries;
    },
  );
}

/** Replaces the entries of the log in a folder. */
async function refill(
  folder: string,
  note: Uint8Array,
  { storage }: RestoreOptions,
  entries: (log: MerkleLog) => AsyncIterable<readonly Uint8Array[]>,
): Promise<void> {
  const log = await MerkleLog.open({ folder: storage.openFolder(folder), sha256: nativeSha256 });
  try {
    await log.truncate(0);
    for await (const run of entries(log)) {
      for (const entry of run) log.append(entry);
      if (log.size % FLUSH_ENTRIES === 0) await log.flush(note);
    }
    await log.flush(note);
  } finally {
    await log.close();
  }
}
