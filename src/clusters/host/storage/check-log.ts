import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { DecisionFiles } from '../../../host/storage/decision-files.ts';
import { DISK } from '../../../host/storage/disk.ts';
import { unusable } from '../../../host/storage/open-log.ts';
import { type Owner, recover } from '../../../host/storage/recovery.ts';
import { newSalt } from '../../../host/storage/salt.ts';
import { listSegments } from '../../../host/storage/segment.ts';
import { refuseStaleLog } from '../../../host/storage/stale-log.ts';
import { LogIndex } from '../../../node/log/log-index.ts';

/** Called after each file that was read. */
export type LogProgress = (files: number, total: number) => void;

/**
 * Validates a whole log as startup does, without modifying it. Returns the number of deliveries in the log; undefined
 * if there is no log. A log whose epoch `isOver` needs no files of decisions.
 * @throws QuorumcastError as a start would: ERR_DATA_DIR, ERR_DATA_DIR_LOCKED, ERR_STORAGE_CORRUPT, ERR_STATE_LOST, …
 */
export async function checkLog(
  dir: string,
  owner: Owner,
  onProgress: LogProgress,
  isOver = false,
): Promise<number | undefined> {
  await refuseStaleLog(dir, DISK);
  const { segments } = await listSegments(dir, DISK).catch(() => ({ segments: [] }));
  if (segments.length === 0) return undefined;
  try {
    const lock = await DISK.lock(dir);
    try {
      const logIndex = new LogIndex(owner.committee, owner.self, newSalt(), undefined, nativeSha256);
      const names = segments.map(({ name }) => name);
      let files = 0;
      const { summary } = await recover(dir, names, owner, logIndex, async (path) => {
        const bytes = await DISK.read(path);
        files += 1;
        onProgress(files, names.length);
        return bytes;
      });
      if (!isOver) {
        const decisions = new DecisionFiles(dir, DISK, logIndex.archive);
        await decisions.load(summary?.archive);
        await decisions.checkValues();
      }
      return logIndex.deliveredCount;
    } finally {
      await lock.release();
    }
  } catch (error) {
    throw unusable(dir, error);
  }
}
