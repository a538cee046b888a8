/** The storage of a group's member on any `Disk`: a node's log and order file, in their released formats. */

import type { Disk, HeldDirectory } from '../../host/storage/disk.ts';
import { DroppedKeys } from '../../host/storage/dropped-keys.ts';
import { FileStore, SHORTEST_SEGMENT_BYTES } from '../../host/storage/file-store.ts';
import { filesIn } from '../../host/storage/files.ts';
import { newLogIdentity, type StoreNotice } from '../../host/storage/open-log.ts';
import { openOrderLog } from '../../host/storage/order-file.ts';
import { storeRetention } from '../../host/storage/retention.ts';
import { markStaleLog, refuseStaleLog } from '../../host/storage/stale-log.ts';
import { nameOf } from '../../node/calls/deliveries.ts';
import type { StorageNotices } from '../../node/ports.ts';
import type { GroupPlatform, GroupStorage } from './platform.ts';

/** In a directory each start rewrites the newest file of the log, so files are longer than this only where there would be very many. */
const SEGMENT_BYTES = 8_388_608;
const SEGMENTS_MAX = 512;

/** Options of `logStorage`. */
export interface LogStorageOptions extends Pick<GroupPlatform, 'clock' | 'random'> {
  /** The member's directory, which the caller has made and locked. */
  readonly dir: string;
  readonly disk: Disk;
  /** Whether that lock still exists. Absent where the directory cannot be deleted unnoticed. */
  readonly lockStands?: HeldDirectory['stands'];
  readonly retentionBytes: number;
}

export function logStorage(options: LogStorageOptions): GroupStorage {
  const { dir, disk, lockStands, retentionBytes, clock, random } = options;
  const unlimited = Number.POSITIVE_INFINITY;
  const limits = {
    bytes: retentionBytes,
    laggardBytes: retentionBytes,
    messages: unlimited,
    ageSeconds: unlimited,
  };
  const { retention, segmentBytes: usual } = storeRetention(limits);
  // Only in the laboratory is the retention that short.
  const longest =
    retentionBytes < SEGMENT_BYTES
      ? SHORTEST_SEGMENT_BYTES
      : Math.max(SEGMENT_BYTES, Math.ceil(retentionBytes / SEGMENTS_MAX));
  return {
    files: filesIn(dir, disk),
    async openLog({ digest, committee }, { self, hasher, notices }, checkGapFiles) {
      await refuseStaleLog(dir, disk);
      return FileStore.open({
        dir,
        disk,
        isLocked: true,
        lockStands,
        cluster: digest,
        committee,
        self,
        hasher,
        identity: newLogIdentity(random),
        keepsDecisions: false,
        keepsKeys: true,
        async countGapFiles(kept) {
          const count = countTopicFiles(await disk.list(dir));
          if (count > 0) await checkGapFiles?.(count, kept);
          return count;
        },
        retention,
        segmentBytes: Math.min(usual, longest),
        nowMs: clock.wallMs,
        stopwatchMs: clock.nowMs,
        onNotice: (notice) => passNotice(notice, notices),
      });
    },
    openRuns: (runs) => DroppedKeys.open({ ...runs, dir, disk }),
    openOrder: (cluster, _, { self, log }) =>
      openOrderLog(dir, { cluster, member: cluster.member(self).name, logId: log.logId }, { disk }),
    disown: (_, error) => markStaleLog(dir, error, disk, clock.wallMs()),
  };
}

/** How many files `topics-N` there must be, by the highest number among these names. */
function countTopicFiles(names: readonly string[]): number {
  return names.reduce(
    (count, name) => Math.max(count, Number(/^topics-(\d+)$/.exec(name)?.[1] ?? -1) + 1),
    0,
  );
}

/** `docs/reference/group-limits.md` lists the warnings that come from notices. */
function passNotice(notice: StoreNotice, { dropped, slow, lost, warn }: StorageNotices): void {
  switch (notice.kind) {
    case 'dropped':
      dropped(notice.upTo);
      return;
    case 'consumer-holds-back':
      slow({ consumer: nameOf(notice.consumer), lag: notice.lag });
      return;
    case 'consumer-passed-over':
      lost({ consumer: nameOf(notice.consumer), lost: notice.lost });
      return;
    case 'directory-removed':
      warn({
        code: 'data-dir-removed',
        message: `the storage ${notice.dir} was deleted: nothing that this member accepts is durable`,
        hint: 'it works until it stops, and cannot return then',
      });
      return;
    case 'held-back':
      warn({
        code: 'log-held-back',
        message: `the log has ${notice.bytes} bytes, more than \`retentionBytes\`, and its oldest file is still needed`,
        hint: '`status()` says for whom the group waits',
      });
      return;
    case 'not-removed':
      warn({
        code: 'log-not-removed',
        message: `an old file of the log could not be removed: ${notice.reason}`,
        hint: 'the member tries again. Until it succeeds, the storage grows beyond `retentionBytes`',
      });
      return;
    default:
      // A crash can tear the last write, which nobody was told is stored. A group has only one epoch.
      notice.kind satisfies 'tail-cut' | 'epochs-dropped';
  }
}
