import { setImmediate } from 'node:timers/promises';
import { bytesEqual } from '../../../base/bytes.ts';
import { batchBytesMax } from '../../../base/codec/batch.ts';
import { nativeHashBytes } from '../../../host/platform/sha256.ts';
import { DISK, type Disk } from '../../../host/storage/disk.ts';
import { FileStore, type FileStoreOptions } from '../../../host/storage/file-store.ts';
import { filesIn } from '../../../host/storage/files.ts';
import { type NewLogIdentity, newLogIdentity } from '../../../host/storage/open-log.ts';
import { openOrderLog } from '../../../host/storage/order-file.ts';
import { storeRetention } from '../../../host/storage/retention.ts';
import { markStaleLog, refuseStaleLog } from '../../../host/storage/stale-log.ts';
import type { NodeClock } from '../../../node/clock.ts';
import type { EpochDefinition } from '../../../node/engine/assemble.ts';
import { backlogsBytesMax } from '../../../node/engine/backlog/limits.ts';
import { WRITTEN_BYTES_MAX } from '../../../node/engine/driver.ts';
import { INBOUND_BYTES_MAX } from '../../../node/engine/inbound-queue.ts';
import { OrderLog } from '../../../node/engine/ordering/order-log.ts';
import type { NodePlatform, StoragePort } from '../../../node/ports.ts';
import { MemoryFolder } from '../../../node/record/folder.ts';
import { MemoryStates } from '../../../proof/trie/memory.ts';
import { openDiskState } from '../lmdb/open.ts';
import type { Logger, NodeLimits, RetentionLimits } from '../options/api.ts';
import { diskBoundBytes, passNotice } from '../options/store-notices.ts';
import { DiskFolder } from '../storage/disk-folder.ts';
import { keepsExpiredHistory, removeExpiredHistories } from '../storage/expired-histories.ts';
import { openMemoryStore } from '../storage/memory-store.ts';

const ORDER_REPAIRED =
  'a crash or damage has cut this file short: what followed is derived again from the log or the peers';
const NOT_REMOVED =
  'commands stay beyond retention.ageSeconds until this works: check the owner of the files, and the disk';
const HISTORY_KEPT =
  'an earlier release began this directory, so retention.ageSeconds does not delete the history of its machines: set `expiredHistory` to `drop` once your sinks have caught up, or to `keep`';
const LOG_ID_DIFFERS =
  'it refers to a log other than that of its epoch: the log takes precedence, and nothing is lost; check the disk';

/** Options of `diskStorage`. */
export interface DiskStorageOptions<Definition extends EpochDefinition> {
  /** The data directory. */
  readonly dir: string;
  /** Default: the file system of this machine. */
  readonly disk: Disk | undefined;
  readonly clock: NodeClock;
  readonly random: NodePlatform['random'];
  readonly retention: RetentionLimits;
  /** The node's option of this name. */
  readonly expiredHistory?: 'keep' | 'drop' | undefined;
  /** Overrides the sizes derived from `retention`. Simulations need smaller logs than operators may configure. */
  readonly sizes?: Pick<FileStoreOptions, 'retention' | 'segmentBytes'> | undefined;
  /** Finds the folder and the identity that were recorded for the log of an epoch. Default: the data directory itself. */
  readonly recordOf?: (
    cluster: Definition,
  ) => { readonly dir: string; readonly identity: NewLogIdentity; readonly path?: string } | undefined;
  /** Lists the definitions that the data directory records for an epoch. Default: none. */
  readonly inEpoch?: (epoch: number) => readonly Definition[];
  readonly keepKeys?: FileStoreOptions['keepKeys'];
  readonly logger?: Logger | undefined;
}

/** The storage of a node with a data directory, on a real disk or a virtual one. */
export function diskStorage<Definition extends EpochDefinition>(
  options: DiskStorageOptions<Definition>,
): StoragePort<Definition> {
  const { dir, disk = DISK, clock, random, retention, sizes, recordOf, logger } = options;
  const ageMs = retention.ageSeconds * 1_000;
  let expiredHistory = options.expiredHistory;
  const historyAgeMs = (): number => (expiredHistory === 'drop' ? ageMs : Number.POSITIVE_INFINITY);
  return {
    dataDir: dir,
    files: filesIn(dir, disk),
    async openLog(cluster, { self, hasher, start, notices }) {
      const record = recordOf?.(cluster);
      await refuseStaleLog(record?.dir ?? dir, disk);
      if (expiredHistory === undefined && Number.isFinite(ageMs)) {
        expiredHistory = (await keepsExpiredHistory(dir, disk, cluster)) ? 'keep' : 'drop';
        if (expiredHistory === 'keep') logger?.warn('storage.history-kept', { hint: HISTORY_KEPT });
      }
      const store = await FileStore.open({
        dir: record?.dir ?? dir,
        cluster: cluster.digest,
        committee: cluster.committee,
        self,
        hasher,
        // The log of a later epoch takes the recorded identity, which peers have seen before that epoch starts. Any
        // other new log gets a fresh identity, so that peers recognise it as new.
        identity: (start && record?.identity) ?? newLogIdentity(random),
        ...(start && { seed: start }),
        ...(options.disk && { disk }),
        ...(sizes ?? storeRetention(retention)),
        keepKeys: options.keepKeys,
        nowMs: clock.wallMs,
        stopwatchMs: clock.nowMs,
        onNotice: (notice) => passNotice(notice, notices, logger),
      });
      // Warn if the log id recorded in the epoch's file differs from the log's own. Files of earlier releases have no
      // checksum, so this is the only sign of damage. The first epoch is exempt: its log does not take its id from the
      // file.
      if (
        cluster.previous !== undefined &&
        record !== undefined &&
        !bytesEqual(record.identity.logId, store.logId)
      )
        logger?.warn('epoch.file-damaged', { file: record.path, hint: LOG_ID_DIFFERS });
      return store;
    },
    openOrder: (cluster, joined, { self, log }) =>
      openOrderLog(
        dir,
        { cluster, member: cluster.member(self).name, logId: log.logId },
        {
          inEpoch: options.inEpoch,
          joined,
          witness: { committee: cluster.committee, log },
          disk,
          onDamage: (file, byte) => logger?.warn('order.repaired', { file, byte, hint: ORDER_REPAIRED }),
        },
      ),
    openState: (machine, state) =>
      openDiskState({
        ...state,
        dir,
        machine,
        disk,
        onInMemory: (reason, hint) => logger?.warn('state.in-memory', { machine, reason, hint }),
      }),
    openFolder: (name) => new DiskFolder(dir, name, disk),
    historyBytes: retention.bytes / 4,
    get historyAgeMs() {
      return historyAgeMs();
    },
    async expireHistories() {
      if (!Number.isFinite(historyAgeMs())) return;
      await removeExpiredHistories(dir, disk, clock.wallMs() - ageMs, (reason) =>
        logger?.warn('storage.not-removed', { reason, hint: NOT_REMOVED }),
      );
    },
    boundBytes: (cluster) => diskBoundOf(cluster, retention),
    disown: (cluster, error) => markStaleLog(recordOf?.(cluster)?.dir ?? dir, error, disk, clock.wallMs()),
  };
}

/** The storage of a node without a data directory: nothing survives its process. */
export function volatileStorage({ backlogMessages, backlogBytes }: NodeLimits): StoragePort<EpochDefinition> {
  const backlog = { messages: backlogMessages, bytes: backlogBytes };
  const states = new MemoryStates(nativeHashBytes, () => setImmediate());
  return {
    dataDir: undefined,
    files: undefined,
    openLog: ({ committee }, { self }) => openMemoryStore({ self, committee, backlog }),
    openOrder: (_, joined) => new OrderLog([], joined),
    openState: async (name, options) => states.open(name, options),
    openFolder: (name) => new MemoryFolder(name),
    boundBytes: () => 0,
  };
}

/** Upper bound for the bytes on disk of a member's log in this cluster. */
export function diskBoundOf(
  { committee, limits }: Pick<EpochDefinition, 'committee' | 'limits'>,
  retention: RetentionLimits,
): number {
  const batch = batchBytesMax(limits);
  // The most bytes that one event loop turn can append. Received frames can double in size when stored as records. This
  // member's own messages and the unwritten data of earlier turns come on top.
  const turn = 2 * INBOUND_BYTES_MAX + limits.bytesPerSender + batch + WRITTEN_BYTES_MAX;
  const open = committee.n * (limits.bytesPerSender + 2 * batch);
  return diskBoundBytes(retention, turn, open + backlogsBytesMax(committee, limits));
}
