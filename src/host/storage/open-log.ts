import { randomBytes } from 'node:crypto';
import { dirname, join } from 'node:path';
import { assert } from '../../base/assert.ts';
import { LOG_ID_BYTES } from '../../base/codec/handshake.ts';
import { codeOf, isError } from '../../base/realm.ts';
import type { LogIndex } from '../../node/log/log-index.ts';
import type { LogSummary } from '../../node/log/log-summary.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { removeDecisionFiles } from './decision-files.ts';
import type { Disk, HeldDirectory } from './disk.ts';
import { encodeSummary } from './log-summary.ts';
import { CHAIN_BYTES } from './record.ts';
import { type LogEnd, type Owner, recover } from './recovery.ts';
import type { RetentionNotice } from './retention.ts';
import { FORMAT_VERSION, listSegments, removeTrimmed, removeUnfinished, Segment } from './segment.ts';
import { agreementBytesIn } from './topics.ts';

/** Conditions of the store that an operator should know about. */
export type StoreNotice =
  | {
      /** A torn group of records at the end of the log was truncated. No sync had confirmed it. */
      readonly kind: 'tail-cut';
      readonly path: string;
      readonly offset: number;
      /** How many bytes were cut, zeros after them included. */
      readonly bytes: number;
      /** The first sequence number that was truncated. It will be reused. */
      readonly sequence: number;
    }
  /** The directory of a running store was deleted, so nothing that the store writes can be recovered. */
  | { readonly kind: 'directory-removed'; readonly dir: string }
  | RetentionNotice;

/** The random values that distinguish a new log: its id, and the sentinel that starts each of its records. */
export interface NewLogIdentity {
  readonly logId: Uint8Array;
  readonly sentinel: number;
}

/** Generates a random id and sentinel. The sentinel is never 0. */
export function newLogIdentity(random: (length: number) => Uint8Array): NewLogIdentity {
  return { logId: random(LOG_ID_BYTES), sentinel: Buffer.from(random(4)).readUInt32LE() || 1 };
}

/** What `openLog` needs to know. */
export interface LogOptions extends Owner {
  readonly dir: string;
  readonly disk: Disk;
  readonly segmentBytes: number;
  readonly onNotice: ((notice: StoreNotice) => void) | undefined;
  /** The identity of a new log; random if undefined. */
  readonly identity: NewLogIdentity | undefined;
  /** The state from which a new log starts; the empty state if undefined. */
  readonly seed: LogSummary | undefined;
  /** Whether the log belongs to a finished epoch, and is therefore only read. */
  readonly isOver: boolean;
}

/** A log that is ready for appending: its last segment is open, and any torn tail has been removed. */
export interface OpenedLog {
  readonly recovered: LogEnd;
  readonly segment: Segment;
}

/**
 * Reads the log of a locked directory into `logIndex`, or creates one. Cuts an unfinished group.
 *
 * The end of the log is written to a new file, which replaces the old one. If the process was killed, or a sync failed, the
 * last records may be in the kernel's memory only. After a failed sync the kernel considers those pages clean: another sync
 * of the old file would succeed without writing. A disk with transactions keeps what it has stored.
 */
export async function openLog(options: LogOptions, logIndex: LogIndex): Promise<OpenedLog> {
  const { dir, disk, segmentBytes } = options;
  const { segments, unfinished, trimmed } = await listSegments(dir, disk);
  await removeUnfinished(dir, unfinished, disk);
  const leftovers = trimmed.map((name) => join(dir, name));
  if (segments.length === 0) {
    await removeTrimmed(dir, leftovers, disk);
    return beginLog(options, logIndex);
  }
  const names = segments.map(({ name }) => name);
  const { last, end, torn, ...recovered } = await recover(dir, names, options, logIndex, (path) =>
    disk.read(path),
  );
  await removeTrimmed(dir, leftovers, disk);
  const path = join(dir, names.at(-1) ?? '');
  // The log of a finished epoch needs no rewrite if it ends cleanly with an empty group of records, which proves that
  // everything before that group was durable.
  const segment =
    options.isOver && recovered.sealed && !torn
      ? await Segment.reopen(path, disk, end, last.length)
      : await Segment.replace(path, disk, last.subarray(0, end), segmentBytes);
  if (torn) {
    const cut = { path, offset: end, bytes: last.length - end, sequence: recovered.nextSequence };
    options.onNotice?.({ kind: 'tail-cut', ...cut });
  }
  return { recovered, segment };
}

async function beginLog(options: LogOptions, logIndex: LogIndex): Promise<OpenedLog> {
  const { dir, disk, segmentBytes, cluster, committee, self, seed } = options;
  const { logId, sentinel } =
    options.identity ?? newLogIdentity((length) => new Uint8Array(randomBytes(length)));
  assert(logId.length === LOG_ID_BYTES, 'a log identifier must have 16 bytes');
  const identity = { logId, cluster, self, members: committee.n, sentinel, version: FORMAT_VERSION };
  const chain = new Uint8Array(CHAIN_BYTES);
  const summarised = seed !== undefined;
  const header = { ...identity, firstSequence: 1, chain, summarised, withSkips: summarised };
  const front = seed && encodeSummary(seed, true, true);
  if (seed !== undefined) logIndex.begin(seed);
  await syncAbove(dir, disk);
  const segment = await Segment.create(dir, disk, header, segmentBytes, front);
  const first = { path: segment.path, bytes: 0, agreementBytes: agreementBytesIn(seed) };
  const recovered: LogEnd = {
    identity,
    segments: [{ ...first, atMs: seed?.atMs, watermark: logIndex.watermark }],
    nextSequence: 1,
    chain,
    sealed: true,
  };
  return { recovered, segment };
}

/** Makes the directory, with mode 0700, if it is not there. */
export async function makeDirectory(dir: string, disk: Disk): Promise<void> {
  try {
    await disk.makeDirectory(dir);
  } catch (error) {
    throw unusable(dir, error);
  }
}

/** @throws QuorumcastError ERR_DATA_DIR_LOCKED, ERR_DATA_DIR */
export function lockDirectory(dir: string, disk: Disk): Promise<HeldDirectory> {
  return disk.lock(dir).catch((error: unknown) => Promise.reject(unusable(dir, error)));
}

/**
 * Deletes all files of a closed log. An interrupted call leaves an invalid log behind, and the caller must repeat it.
 */
export async function removeLog(dir: string, disk: Disk): Promise<void> {
  const found = await listSegments(dir, disk).catch((error: unknown) => {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw error;
  });
  if (found === undefined) return;
  await removeDecisionFiles(dir, disk);
  for (const name of [
    ...found.unfinished,
    ...found.trimmed,
    ...found.segments.map((segment) => segment.name),
  ])
    await disk.remove(join(dir, name));
  await disk.syncDirectory(dir);
}

/**
 * Syncs the entries of all parent folders of `dir`. An earlier run may have created any of them and been killed before
 * it synced them.
 */
async function syncAbove(dir: string, disk: Disk): Promise<void> {
  for (let at = dirname(dir); ; at = dirname(at)) {
    try {
      await disk.syncDirectory(at);
    } catch (error) {
      // This user cannot have created entries in a folder that is inaccessible or read-only.
      if (FOREIGN.has(codeOf(error))) return;
      throw error;
    }
    if (at === dirname(at)) return;
  }
}

const FOREIGN: ReadonlySet<string> = new Set(['EACCES', 'EPERM', 'EROFS', 'EINVAL', 'ENOTSUP']);

/** Wraps a file system error in one that names the data directory. Returns other errors unchanged. */
export function unusable(dir: string, error: unknown): unknown {
  if (!isError(error) || !('code' in error)) return error;
  if (error instanceof QuorumcastError) return error;
  return new QuorumcastError('ERR_DATA_DIR', `cannot use the data directory ${dir}: ${error.message}`, {
    hint:
      codeOf(error) === 'ENOSPC'
        ? 'Free bytes or inodes, enlarge the disk, or move the whole directory; delete nothing in it. A start needs room for one more ' +
          'file of the log (about 64 MiB at most) and for what the member has missed. A lower retention takes effect only after that.'
        : 'It must be a directory that this user can read and write, on a disk with room for one more file of the log ' +
          '(about 64 MiB at most).',
    cause: error,
  });
}
