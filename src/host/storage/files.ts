import { dirname, join } from 'node:path';
import { codeOf } from '../../base/realm.ts';
import type { Files } from '../../node/ports.ts';
import { cannotWrite, replaceThrough } from '../platform/durable-file.ts';
import type { Disk } from './disk.ts';

/** The text files of a folder. */
export function filesIn(dir: string, disk: Disk): Files {
  return {
    read: async (name) => (await readIfThere(join(dir, name), disk))?.toString('utf8'),
    write: async (name, text) => {
      const path = join(dir, name);
      const fd = await replaceFile(path, Buffer.from(text), disk);
      await disk.close(fd).catch((cause: unknown) => Promise.reject(cannotWrite(path, cause)));
    },
  };
}

/** Returns undefined if there is no such file. @throws other errors of the file system */
export function readIfThere(path: string, disk: Disk): Promise<Buffer | undefined> {
  return disk.read(path).catch((error: unknown) => {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw error;
  });
}

/** The synchronous version of `readIfThere`. */
export function readNowIfThere(path: string, disk: Disk): Buffer | undefined {
  try {
    return disk.readNow(path);
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/**
 * Replaces a file atomically and durably, and returns an open descriptor of the new file. `sameBytes` is as in `Disk.replace`.
 * @throws QuorumcastError ERR_STORAGE_FAILED
 */
export async function replaceFile(
  path: string,
  bytes: Uint8Array,
  disk: Disk,
  sameBytes = 0,
): Promise<number> {
  try {
    await disk.makeDirectory(dirname(path));
    const draft = `${path}.new`;
    if (disk.replace === undefined) return await replaceThrough(draft, path, bytes, disk);
    // An earlier release may have left one.
    await disk.remove(draft);
    return await disk.replace(path, [bytes], sameBytes);
  } catch (cause) {
    throw cannotWrite(path, cause);
  }
}
