import { QuorumcastError, reasonOf } from '../../base/index.ts';

/** The error of a commit that the disk has refused. */
export function cannotCommit(place: string, cause: unknown): QuorumcastError {
  return new QuorumcastError('ERR_STORAGE_FAILED', `cannot write the state in ${place}: ${reasonOf(cause)}`, {
    hint: 'free space (bytes and inodes) or repair the disk',
    definite: false,
    retryable: true,
    cause,
  });
}
