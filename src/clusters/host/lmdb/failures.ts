import { memoryHint } from '../../../base/memory-hint.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { codeOf } from '../../../base/realm.ts';
import { reasonOf } from '../../../base/reason.ts';
import { openFilesHint } from '../../../host/platform/open-files-hint.ts';

/** The error for a commit that failed on the disk. The caller may retry. */
export function cannotCommit(place: string, cause: unknown): QuorumcastError {
  return new QuorumcastError('ERR_STORAGE_FAILED', `cannot write the state in ${place}: ${reasonOf(cause)}`, {
    hint: openFilesHint(cause) ?? memoryHint(cause) ?? 'free space (bytes and inodes) or repair the disk',
    definite: false,
    retryable: true,
    cause,
  });
}

/**
 * The error for a commit after which lmdb rejects all further commits. The code is not ERR_STORAGE_FAILED, because
 * callers retry that one.
 */
export function needsRestart(place: string, cause: unknown): QuorumcastError {
  return new QuorumcastError(
    'ERR_DATA_DIR',
    `cannot write the state in ${place} until it is opened again: ${reasonOf(cause)}`,
    {
      hint: 'free space (bytes and inodes) or repair the disk, and restart the node. The state is intact: leave it where it is',
      definite: false,
      cause,
    },
  );
}

/** The error for a state whose files this user may not open; undefined if `cause` is something else. */
export function notPermitted(place: string, cause: unknown): QuorumcastError | undefined {
  if (codeOf(cause) !== 'EACCES' && codeOf(cause) !== 'EPERM') return undefined;
  return new QuorumcastError('ERR_DATA_DIR', `cannot open the state in ${place}: ${reasonOf(cause)}`, {
    hint: 'all its files must belong to the user that runs the node',
    cause,
  });
}
