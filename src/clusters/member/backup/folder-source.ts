import { lstat, readFile, realpath, stat } from 'node:fs/promises';
import { isAbsolute, join, relative, sep } from 'node:path';
import { codeOf } from '../../../base/realm.ts';
import { reasonOf } from '../../../base/reason.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { DISK, type Disk } from '../../../host/storage/disk.ts';
import { readIfThere } from '../../../host/storage/files.ts';
import { ProofError } from '../../../proof/error.ts';
import { fileBytesMax } from '../../../proof/layout.ts';
import type { FetchPath } from '../../../proof/reader.ts';

/**
 * Reads the files of an exported record or a backup. The folder is untrusted, so its symbolic links must stay inside
 * it.
 */
export function folderSource(dir: string, disk: Disk = DISK): FetchPath {
  if (disk !== DISK) return (path) => readIfThere(join(dir, path), disk);
  return async (path) => {
    const file = join(dir, path);
    const unreadable = (cause: unknown): undefined => {
      if (codeOf(cause) === 'ENOENT' || codeOf(cause) === 'ENOTDIR') return undefined;
      const message = `${file} cannot be read: ${reasonOf(cause)}`;
      throw new QuorumcastError('ERR_USAGE', message, { hint: 'check the path', cause });
    };
    const real = await realpath(file).catch(unreadable);
    if (real === undefined) return undefined;
    const way = relative((await realpath(dir).catch(unreadable)) ?? dir, real);
    if (way.split(sep)[0] === '..' || isAbsolute(way))
      throw new ProofError(
        'damaged',
        `a symbolic link leads from ${file} out of the folder`,
        'replace the link with the files themselves; only the folder as a whole may be a link',
      );
    const found = await stat(real).catch(unreadable);
    // Reading a named pipe could block for ever.
    if (found?.isFile() !== true) return undefined;
    const bytesMax = fileBytesMax(path);
    if (found.size > bytesMax)
      throw new ProofError(
        'too-large',
        `${file} is longer than ${bytesMax} bytes, the limit for this kind of file`,
      );
    // Files in /proc report a size of 0, and reading them may never end either.
    return found.size === 0 ? new Uint8Array(0) : readFile(real).catch(unreadable);
  };
}

/** Whether this path in a folder, or a part of it, is a symbolic link. Writing or removing through one would change other files. */
export async function hasLink(dir: string, path: string): Promise<boolean> {
  let at = dir;
  for (const name of path.split('/').filter((part) => part !== '.')) {
    at = join(at, name);
    const found = await lstat(at).catch(() => undefined);
    if (found === undefined || found.isSymbolicLink()) return found !== undefined;
  }
  return false;
}
