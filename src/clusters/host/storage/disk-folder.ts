import { dirname, join } from 'node:path';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { codeOf } from '../../../base/realm.ts';
import { reasonOf } from '../../../base/reason.ts';
import { cannotWrite } from '../../../host/platform/durable-file.ts';
import type { Disk } from '../../../host/storage/disk.ts';
import type { FilePiece, Folder } from '../../../node/record/folder.ts';

/**
 * A folder inside the data directory, created by the first write. It keeps no file open, so it does not need to be
 * closed.
 */
export class DiskFolder implements Folder {
  readonly path: string;
  readonly #dataDir: string;
  readonly #disk: Disk;
  /** The files whose directory entries this process has synced. */
  readonly #named = new Set<string>();

  constructor(dataDir: string, name: string, disk: Disk) {
    this.path = join(dataDir, name);
    this.#dataDir = join(dataDir, '.');
    this.#disk = disk;
  }

  list(): Promise<readonly string[]> {
    return this.#disk.list(this.path).catch((cause: unknown) => ifAbsent(cause, this.path, []));
  }

  async read(name: string, position: number, length: number): Promise<Uint8Array> {
    const path = join(this.path, name);
    try {
      const file = await this.#disk.openToRead(path);
      try {
        const bytes = new Uint8Array(length);
        let filled = 0;
        while (filled < length) {
          const count = await file.read(bytes.subarray(filled), position + filled);
          if (count === 0) break;
          filled += count;
        }
        return bytes.subarray(0, filled);
      } finally {
        await file.close();
      }
    } catch (cause) {
      return ifAbsent(cause, path, new Uint8Array(0));
    }
  }

  async write(name: string, pieces: readonly FilePiece[]): Promise<void> {
    const disk = this.#disk;
    const path = join(this.path, name);
    try {
      const fd = await this.#open(name);
      try {
        for (const { position, bytes } of pieces) await disk.write(fd, [bytes], position);
        await disk.sync(fd);
      } finally {
        await disk.close(fd);
      }
      if (!this.#named.has(name)) await this.#syncNames();
      this.#named.add(name);
    } catch (cause) {
      this.#named.delete(name);
      throw cannotWrite(path, cause);
    }
  }

  async #open(name: string): Promise<number> {
    const path = join(this.path, name);
    if (this.#named.has(name)) {
      try {
        return await this.#disk.open(path, 'existing');
      } catch (error) {
        // The file was deleted externally. Readers treat that as corruption, and the data that is fetched again needs a
        // new file.
        if (codeOf(error) !== 'ENOENT') throw error;
        this.#named.delete(name);
      }
    }
    await this.#disk.makeDirectory(this.path);
    return this.#disk.open(path, (await this.#disk.list(this.path)).includes(name) ? 'existing' : 'new');
  }

  /** Syncs the folder's entries. For the first file it also syncs the parent folders, which may be new as well. */
  async #syncNames(): Promise<void> {
    await this.#disk.syncDirectory(this.path);
    if (this.#named.size > 0) return;
    for (let dir = this.path; dir !== this.#dataDir && dir !== dirname(dir); dir = dirname(dir))
      await this.#disk.syncDirectory(dirname(dir));
  }

  async remove(name: string): Promise<void> {
    const path = join(this.path, name);
    this.#named.delete(name);
    try {
      await this.#disk.remove(path);
      await this.#disk.syncDirectory(this.path);
    } catch (cause) {
      if (codeOf(cause) !== 'ENOENT') throw cannotWrite(path, cause);
    }
  }
}

function ifAbsent<Value>(cause: unknown, path: string, value: Value): Value {
  if (codeOf(cause) === 'ENOENT') return value;
  throw new QuorumcastError('ERR_DATA_DIR', `${path} cannot be read: ${reasonOf(cause)}`, {
    hint: 'it must belong to the user that runs the node',
    cause,
  });
}
