import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { toHex } from '../../../base/bytes.ts';
import { codeOf, isError } from '../../../base/realm.ts';
import { makeFolder } from '../../../host/platform/durable-file.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { DISK } from '../../../host/storage/disk.ts';
import type { OpenRecord } from '../../../proof/audit.ts';
import { parseCheckpoint } from '../../../proof/checkpoint.ts';
import { newestEpoch } from '../../../proof/epochs.ts';
import { ProofError } from '../../../proof/error.ts';
import { CHECKPOINT_PATH } from '../../../proof/layout.ts';
import { type FetchPath, RecordReader } from '../../../proof/reader.ts';
import { parseReceipt } from '../../../proof/receipt.ts';
import { rootOver, spanOf, tileAt, tilePath } from '../../../proof/tile.ts';
import { edgeSubtrees, foldSubtrees, splitHashes, type TreeHead } from '../../../proof/tree.ts';
import { type Backup, backupOf } from '../backup/backup.ts';
import { type BackupWork, checkRecord, reportProgress } from '../backup/contents.ts';
import {
  formatManifest,
  type ListedState,
  listState,
  MANIFEST_PATH,
  type Manifest,
  parseManifest,
  REPAIR_HINT,
  receiptPath,
} from '../backup/layout.ts';
import type { BackupSource, MachineSource } from '../backup/source.ts';
import { FILE_TOPICS, readTopics, topicFiles, topicsPath } from '../backup/topics.ts';
import { copyTree, exportOnce, type Pass } from './export.ts';
import { ExportFolder } from './folder.ts';
import { closeToOthers } from './private-folder.ts';
import { type CopiedState, copyState, removeUnused } from './states.ts';
import type { Unanswered } from './unanswered.ts';

/**
 * How long to wait for a signed checkpoint of the record that covers the copied states. Its signatures may arrive just
 * after those on a state's seal.
 */
const CHECKPOINT_WAIT_MS = 5_000;
const CHECKPOINT_PAUSE_MS = 100;

/** Options of `makeBackup`. */
export interface MakeOptions extends BackupWork {
  readonly signal: AbortSignal;
  /** Whether to check the record and the outcome logs in the folder from their start, and replace damaged files. */
  readonly isRepair?: boolean | undefined;
  /** For a running member: learns which members may have the payloads that are missing. */
  readonly unanswered?: Unanswered | undefined;
  /** Whether to add all messages that a stopped member has applied, also those that no quorum has signed. */
  readonly withTail?: boolean | undefined;
}

/** The result of `makeBackup`. */
export interface MadeBackup {
  readonly backup: Backup;
  /** How many record entries, payloads and bytes of state this run has copied from the member. */
  readonly copied: { readonly entries: number; readonly payloads: number; readonly stateBytes: number };
  /** For each machine whose state the member did not give: why. */
  readonly failures: readonly { readonly machine: string; readonly reason: string }[];
}

/**
 * Makes a backup of a member, or updates one: exports the record, copies the states, and writes the manifest last. The
 * files of the earlier backup stay intact until the new manifest has replaced the old one.
 * @throws ProofError, QuorumcastError
 */
export async function makeBackup(
  dir: string,
  source: BackupSource,
  options: MakeOptions,
): Promise<MadeBackup> {
  const folder = await ExportFolder.open(dir);
  const reopen = await closeToOthers(dir);
  try {
    await folder.requireOwn('.lock');
    const release = await lock(dir);
    return await copyAll(dir, folder, source, options).finally(release);
  } catch (error) {
    // The folder belongs to another cluster, and has got nothing of this one.
    if (error instanceof ProofError && error.reason === 'other-record') await reopen();
    throw ifFull(dir, error);
  }
}

async function copyAll(
  dir: string,
  folder: ExportFolder,
  source: BackupSource,
  options: MakeOptions,
): Promise<MadeBackup> {
  const { signal, isRepair = false } = options;
  const earlier = await earlierManifest(folder, isRepair);
  const pass: Pass = {
    folder,
    node: source.isStopped ? withNewerCheckpoint(source.record, folder) : source.record,
    withPayloads: true,
    unanswered: options.unanswered,
    takesRetired: true,
    isRepair,
    signal,
    show: ({ checked, total }) => reportProgress(options, 'entries', checked, total),
  };
  const exported = await exportOnce(pass);
  const copies: CopiedState[] = [];
  const failures: MadeBackup['failures'][number][] = [];
  const beforeOf = (name: string): ListedState | undefined =>
    earlier?.states.find(({ machine }) => machine === name);
  for (const machine of source.machines) {
    const before = beforeOf(machine.name);
    const state = await snapshotOf(machine);
    if (typeof state === 'string') failures.push({ machine: machine.name, reason: state });
    else if (before === undefined || !(await isBetter(before, state, folder, earlier as Manifest)))
      copies.push(await copyState({ folder, source: machine, state, before, isRepair, work: options }));
  }
  const fresh = copies.map(({ state }) => state);
  const has = (list: readonly ListedState[], name: string): boolean =>
    list.some(({ machine }) => machine === name);
  const states = [...fresh, ...(earlier?.states ?? []).filter(({ machine }) => !has(fresh, machine))];
  const applied = options.withTail === true ? source.machines.map((one) => one.appliedIndex?.() ?? 0) : [];
  const { record, tail, entries, payloads } = await exportForStates(
    { ...pass, isRepair: false },
    fresh,
    [...states, ...applied.map((index) => ({ index }))],
    exported.record,
  );
  const topics = await copyTopics(folder, source, earlier, isRepair);
  const manifest: Manifest = {
    checkpoint: record.report.seen.checkpoint,
    lastEpoch: newestEpoch(record.report.epochs).number,
    tail: tail && { size: tail.size, root: toHex(tail.root) },
    states: states.sort((a, b) => (a.machine < b.machine ? -1 : 1)),
    lacking: [
      ...new Set([...failures.map(({ machine }) => machine), ...(source.knownMachines ?? [])]),
    ].filter((name) => !has(states, name)),
    topics: topics.length > 0 ? topics : undefined,
  };
  // Parse and verify the new manifest first: one that readers would reject must not replace the earlier one.
  const text = formatManifest(manifest);
  const backup = await replayable(folder, parseManifest(Buffer.from(text)), options);
  for (const { machine, log } of fresh) {
    // If the machine has restarted from its initial state, the new state replaces the old one in the manifest. Keep the
    // old state's receipt, because a replay still needs the outcomes from before that restart.
    const before = beforeOf(machine);
    if (before !== undefined && before.log.base !== log.base) await keepReceipt(folder, before);
  }
  await folder.commit(MANIFEST_PATH, text);
  for (const copy of copies) await removeUnused(dir, copy, beforeOf(copy.state.machine));
  for (const name of earlier?.topics ?? []) if (!topics.includes(name)) await folder.remove(topicsPath(name));
  const stateBytes = copies.reduce((sum, { bytes }) => sum + bytes, 0);
  const copied = { entries: exported.entries + entries, payloads: exported.payloads + payloads, stateBytes };
  return { backup, copied, failures };
}

/** Writes the topics of the member and those of the earlier backup, and returns the names of their files. */
async function copyTopics(
  folder: ExportFolder,
  source: BackupSource,
  earlier: Manifest | undefined,
  isRepair: boolean,
): Promise<string[]> {
  const pages: (readonly Uint8Array[])[] = [];
  do pages.push((await source.topicsAfter?.(pages.at(-1)?.at(-1))) ?? []);
  while (pages.at(-1)?.length === FILE_TOPICS);
  for (const name of earlier?.topics ?? [])
    try {
      pages.push(await readTopics(folder.read, [name]));
    } catch (error) {
      if (!isRepair || !(error instanceof ProofError)) throw error;
    }
  const files = topicFiles(pages.flat());
  for (const [name, bytes] of files) await folder.write(topicsPath(name), bytes);
  return [...files.keys()];
}

/**
 * Saves the receipt (inclusion proof) of a copied state at the path that exports use. Keeps the existing file if an
 * export has already stored a later receipt there.
 */
async function keepReceipt(folder: ExportFolder, { machine, log, receipt }: ListedState): Promise<void> {
  if (receipt === undefined) return;
  const path = receiptPath({ machine, base: log.base });
  const exported = await folder.readUnlessDamaged(path);
  if (exported === undefined || leafOf(exported) < log.size) await folder.commit(path, receipt);
}

/** Returns -1 for a damaged receipt. */
function leafOf(receipt: Uint8Array): number {
  try {
    return parseReceipt(receipt).leaf;
  } catch (error) {
    if (error instanceof ProofError) return -1;
    throw error;
  }
}

/**
 * Opens the backup that this manifest describes, and checks that the folder has the payloads of all messages after its
 * states, so that they can be replayed. @throws ProofError
 */
async function replayable(folder: ExportFolder, manifest: Manifest, work: BackupWork): Promise<Backup> {
  const backup = await backupOf(folder.read, manifest, {
    origin: parseCheckpoint(manifest.checkpoint).origin,
  });
  const applied = Math.min(backup.end.index, ...backup.states.map(({ index }) => index));
  await checkRecord(backup, applied + 1 - backup.firstIndex, work);
  return backup;
}

/**
 * Whether to keep the state that the backup already has (`before`) instead of the member's. If both or neither are
 * signed by a quorum, the later one wins. A signed state also wins over an unsigned one, as long as the folder has all
 * messages after it.
 */
async function isBetter(
  before: ListedState,
  state: ListedState,
  folder: ExportFolder,
  earlier: Manifest,
): Promise<boolean> {
  if ((before.receipt === undefined) === (state.receipt === undefined)) return before.index > state.index;
  if (before.receipt === undefined || before.log.base !== state.log.base) return false;
  const checkpoint = String(await folder.read(CHECKPOINT_PATH));
  // Later exports may have added epochs to the folder since the earlier backup. Include them, because their keys may
  // have signed the folder's present checkpoint.
  let { lastEpoch } = earlier;
  while ((await folder.read(`epochs/${lastEpoch + 1}/cluster.json`)) !== undefined) lastEpoch += 1;
  return replayable(folder, { checkpoint, lastEpoch, states: [before], lacking: [] }, {}).then(
    () => true,
    () => false,
  );
}

/** Asks the member for a snapshot of a machine's state. If it has none to give, returns the reason as a string. */
async function snapshotOf(machine: MachineSource): Promise<ListedState | string> {
  try {
    return listState(machine.name, await machine.snapshot());
  } catch (error) {
    // Only quorumcast's own errors have the property `definite`. Any other error indicates a bug.
    if (!isError(error) || !('definite' in error)) throw error;
    if (['ERR_ABORTED', 'ERR_UNREACHABLE', 'ERR_INTERNAL'].includes(codeOf(error))) throw error;
    return error.message;
  }
}

/**
 * Exports the record again after the states were copied, so that the backup has every message that those states have
 * applied. `tail` is set if the signed checkpoint does not cover all of these messages.
 */
async function exportForStates(
  pass: Pass,
  fresh: readonly ListedState[],
  states: readonly Pick<ListedState, 'index'>[],
  { report }: OpenRecord,
): Promise<{ record: OpenRecord; tail: TreeHead | undefined; entries: number; payloads: number }> {
  const sizeAt = ({ index }: Pick<ListedState, 'index'>): number =>
    Math.max(0, index + 1 - (report.epochs.firstIndex ?? 1));
  const signed = Math.max(0, ...fresh.filter(({ receipt }) => receipt !== undefined).map(sizeAt));
  // An earlier export may lack payloads that these states need.
  const again = Math.min(...fresh.map(sizeAt));
  let [entries, payloads] = [0, 0];
  for (let endMs: number | undefined; ; ) {
    const { record, ...done } = await exportOnce({ ...pass, again });
    entries += done.entries;
    payloads += done.payloads;
    const size = Math.max(record.checkpoint.size, ...states.map(sizeAt));
    if (size === record.checkpoint.size) return { record, tail: undefined, entries, payloads };
    endMs ??= performance.now() + CHECKPOINT_WAIT_MS;
    if (signed > record.checkpoint.size && performance.now() < endMs)
      await sleep(CHECKPOINT_PAUSE_MS, undefined, { signal: pass.signal }).catch(() => undefined);
    else {
      const tail = await headAt(pass.node, size);
      const reader = new RecordReader({ sha256: nativeSha256, fetch: pass.node, tree: tail });
      if (toHex(await reader.rootAt(record.checkpoint.size)) !== toHex(record.checkpoint.root))
        throw new ProofError(
          'fork',
          'the record of this member contradicts its own checkpoint: the log entries do not match the signed root hash',
          'back up another member',
        );
      payloads += await copyTree(pass, { reader, checkpoint: tail }, record.checkpoint.size);
      return { record, tail, entries: entries + size - record.checkpoint.size, payloads };
    }
  }
}

/** Computes the Merkle root of the record at this size from the member's tiles. No quorum has signed that root. */
async function headAt(node: FetchPath, size: number): Promise<TreeHead> {
  const roots: Uint8Array[] = [];
  for (const { level, index, from, count } of edgeSubtrees(size).map(spanOf)) {
    const tile = tileAt(level, index, size);
    const hashes = splitHashes((tile && (await node(tilePath(tile)))) ?? new Uint8Array(0));
    if (hashes.length !== tile?.width)
      throw new ProofError(
        'missing',
        `a state has applied ${size} entries of the record, and this member has fewer`,
        'start the member for some seconds, so that it derives them again, or back up another one',
      );
    roots.push(rootOver(nativeSha256, hashes.slice(from, from + count)));
  }
  return { size, root: foldSubtrees(nativeSha256, roots) };
}

/**
 * Wraps a stopped member's files so that the folder's checkpoint is returned if it is newer. A member that was killed
 * may not have saved a checkpoint that an earlier backup got from it.
 */
function withNewerCheckpoint(node: FetchPath, folder: ExportFolder): FetchPath {
  return async (path) => {
    const own = await node(path);
    const saved = path === CHECKPOINT_PATH ? await folder.readUnlessDamaged(path) : undefined;
    if (own === undefined || saved === undefined) return own;
    try {
      const [ours, theirs] = [parseCheckpoint(own), parseCheckpoint(saved)];
      return ours.origin === theirs.origin && ours.size < theirs.size ? saved : own;
    } catch {
      // Ignore a damaged checkpoint here: the export that follows reports it.
      return own;
    }
  };
}

async function earlierManifest(folder: ExportFolder, isRepair: boolean): Promise<Manifest | undefined> {
  try {
    const bytes = await folder.read(MANIFEST_PATH);
    return bytes && parseManifest(bytes);
  } catch (error) {
    if (!(error instanceof ProofError) || error.reason === 'unknown-version') throw error;
    if (isRepair) return undefined;
    throw new ProofError('damaged', `the earlier backup cannot be read: ${error.message}`, REPAIR_HINT);
  }
}

/**
 * Locks the folder, because two concurrent backups would remove each other's files, and returns the function that
 * unlocks it. The lock is a socket, so the backup runs unlocked on a file system without sockets.
 */
async function lock(dir: string): Promise<() => Promise<void>> {
  const path = join(dir, '.lock');
  try {
    await makeFolder(path);
    const held = await DISK.lock(path);
    return () => held.release();
  } catch (error) {
    if (codeOf(error) !== 'ERR_DATA_DIR_LOCKED') return async () => undefined;
    throw new QuorumcastError('ERR_DATA_DIR_LOCKED', `another backup is being written to ${dir}`, {
      hint: 'wait until it has ended',
      retryable: true,
    });
  }
}

function ifFull(dir: string, error: unknown): unknown {
  const cause = isError(error) ? error.cause : undefined;
  if (!['ENOSPC', 'EDQUOT', 'EFBIG'].includes(codeOf(cause))) return error;
  return new QuorumcastError('ERR_STORAGE_FAILED', `there is no room for the backup in ${dir}`, {
    hint: 'any earlier backup there is still valid: make room and run this again, which goes on from here',
    cause,
  });
}
