import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf, reasonOf } from '../../base/index.ts';
import { type FetchPath, fileBytesMax, ProofError } from '../../proof/index.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { DISK, type Disk, readIfThere } from '../storage/index.ts';

/** The files of an exported record or a backup, which may be a stranger's. */
export function folderSource(dir: string, disk: Disk = DISK): FetchPath {
  if (disk !== DISK) return (path) => readIfThere(join(dir, path), disk);
  return async (path) => {
    const file = join(dir, path);
    const unreadable = (cause: unknown): undefined => {
      if (codeOf(cause) === 'ENOENT' || codeOf(cause) === 'ENOTDIR') return undefined;
      const message = `${file} cannot be read: ${reasonOf(cause)}`;
      throw new QuorumcastError('ERR_USAGE', message, { hint: 'check the path', cause });
    };
    const found = await stat(file).catch(unreadable);
    // A pipe would never end.
    if (found?.isFile() !== true) return undefined;
    const bytesMax = fileBytesMax(path);
    if (found.size > bytesMax)
      throw new ProofError(
        'too-large',
        `${file} is longer than ${bytesMax} bytes, which no file of its kind is`,
      );
    // Files of /proc claim to be empty, and may not end either.
    return found.size === 0 ? new Uint8Array(0) : readFile(file).catch(unreadable);
  };
}
