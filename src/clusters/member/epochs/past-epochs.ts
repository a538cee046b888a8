import { join } from 'node:path';
import type { NodeId } from '../../../base/committee/committee.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { FileStore } from '../../../host/storage/file-store.ts';
import { deliveredBefore } from '../../../host/storage/recovery.ts';
import type { Store } from '../../../node/log/store.ts';
import { follows } from '../../../proof/definition.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { checkLog, type LogProgress } from '../../host/storage/check-log.ts';
import { EpochDirectory, type EpochRecord } from './epoch-directory.ts';
import type { Host } from './internals.ts';

/** An epoch that has ended: its log is read-only. */
export interface ClosedEpoch {
  readonly store: Store;
  readonly cluster: ClusterDefinition;
  /** Present if the epoch ended at a cut: by sender name, its last ordered message. Later messages in the log are void. */
  readonly lastSeqs?: ReadonlyMap<string, number> | undefined;
}

/** The log of an epoch that is over: only readers need it. */
interface PastLog {
  readonly dir: string;
  readonly cluster: ClusterDefinition;
  readonly self: NodeId;
  /**
   * The number of the last delivery, according to the log of the next epoch; undefined if that log no longer has this
   * information.
   */
  readonly lastNumber: number | undefined;
}

/**
 * The logs of past epochs in a data directory, oldest first: those that were downloaded, then those of epochs in which this
 * member took part. Skips removed ones.
 */
export async function findPastLogs(
  dataDir: string,
  {
    past,
    now,
    joins,
  }: {
    readonly past: readonly EpochRecord[];
    readonly now: Pick<EpochRecord, 'cluster' | 'dir'>;
    readonly joins: boolean;
  },
  name: string,
  host: Host,
): Promise<readonly PastLog[]> {
  const history = await EpochDirectory.open(historyFolder(dataDir), host);
  const downloaded = joins ? [] : history.records;
  const logs = [
    ...downloaded.map((record) => ({ record, self: ownerOf(record.cluster) })),
    ...past.map((record) => ({ record, self: record.cluster.memberNamed(name)?.id })),
  ];
  const found: PastLog[] = [];
  for (const { record, self } of logs) {
    if (self === undefined || !(await history.hasBegun(record))) continue;
    const next = [...downloaded, ...past, now].find((later) => follows(record.cluster, later.cluster));
    found.push(await pastLogOf(record, self, next, host));
  }
  return found;
}

/** Describes one log. `next`: the epoch that follows it. */
export async function pastLogOf(
  { dir, cluster }: EpochRecord,
  self: NodeId,
  next: Pick<EpochRecord, 'cluster' | 'dir'> | undefined,
  { disk }: Host,
): Promise<PastLog> {
  const owner = next && { cluster: next.cluster.digest, committee: next.cluster.committee };
  return { dir, cluster, self, lastNumber: next && owner && (await deliveredBefore(next.dir, owner, disk)) };
}

/**
 * Opens a log for reading. `isLocked` is true if the caller holds the lock of the data directory.
 * @throws QuorumcastError ERR_STORAGE_CORRUPT, ERR_DATA_DIR, ERR_DATA_DIR_LOCKED
 */
export async function openPast(log: PastLog, { disk, clock }: Host, isLocked = false): Promise<ClosedEpoch> {
  const { dir, cluster, self } = log;
  const { digest, committee } = cluster;
  const opening = FileStore.open({
    dir,
    cluster: digest,
    committee,
    self,
    disk,
    nowMs: clock.wallMs,
    isOver: true,
    isLocked,
  });
  const store = await opening.catch((error: unknown) => throwWithRemovalHint(error, dir, cluster));
  if (store.deliveredCount >= (log.lastNumber ?? 0)) return { store, cluster };
  await store.close();
  return throwWithRemovalHint(endsEarly(log, store.deliveredCount), dir, cluster);
}

/** Reads a log as `openPast` does, and changes nothing in it. @throws QuorumcastError */
export async function checkPast(log: PastLog, onProgress: LogProgress): Promise<void> {
  const { dir, cluster, self } = log;
  const { digest, committee } = cluster;
  const reading = checkLog(dir, { cluster: digest, committee, self }, onProgress, true);
  const delivered = await reading.catch((error: unknown) => throwWithRemovalHint(error, dir, cluster));
  if (delivered !== undefined && delivered < (log.lastNumber ?? 0))
    throwWithRemovalHint(endsEarly(log, delivered), dir, cluster);
}

/**
 * The error for a truncated log. Only the next epoch's log reveals this: by itself a truncated log resembles one whose
 * process was killed, and peers do not check the logs of past epochs.
 */
function endsEarly({ dir, lastNumber }: PastLog, delivered: number): QuorumcastError {
  return new QuorumcastError(
    'ERR_STORAGE_CORRUPT',
    `the log in ${dir} ends with delivery ${delivered}, but the next epoch began after delivery ${lastNumber}`,
  );
}

/**
 * Rethrows the error. For a damaged log it adds a hint to remove the files: unlike the present log, a member can run
 * without those of past epochs.
 */
function throwWithRemovalHint(error: unknown, dir: string, { epoch }: ClusterDefinition): never {
  if (!(error instanceof QuorumcastError) || error.code !== 'ERR_STORAGE_CORRUPT') throw error;
  throw new QuorumcastError(error.code, error.message, {
    hint: `epoch ${epoch} is over, and the member runs without the messages up to its end: move the files log-*.qcl out of ${dir}`,
    cause: error,
  });
}

/** The folder of downloaded epochs, which is organised like a data directory. */
export function historyFolder(dir: string): string {
  return join(dir, 'history');
}

/**
 * The member to name as the owner in the log of a downloaded epoch. The log format requires an owner, and this member
 * took no part in that epoch, so member 0 stands in.
 */
export function ownerOf({ committee }: ClusterDefinition): ReturnType<typeof committee.member> {
  return committee.member(0);
}
