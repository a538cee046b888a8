import { readdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { bytesEqual } from '../../../base/bytes.ts';
import { reasonOf } from '../../../base/reason.ts';
import { makeFolder, syncFolder } from '../../../host/platform/durable-file.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { replaceFile } from '../../../host/platform/replace-file.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { CheckedBundle } from '../../../proof/audit.ts';
import { ProofError } from '../../../proof/error.ts';
import { type BundledPayload, CONTENTS_PATH, decodePayloads, payloadsPath } from '../../../proof/layout.ts';
import type { FetchPath } from '../../../proof/reader.ts';
import { TILE_WIDTH } from '../../../proof/tile.ts';
import { folderSource, hasLink } from '../backup/folder-source.ts';

/** The folder of an export. A file appears whole or not at all, and the checkpoint only after all that it covers is durable. */
export class ExportFolder {
  readonly read: FetchPath;
  readonly #dir: string;
  /** Folders with new directory entries that still need an fsync. */
  readonly #unsynced = new Set<string>();
  /** Folders of partial tiles. The full tile has been written, so the next commit deletes them. */
  readonly #superseded = new Set<string>();

  private constructor(dir: string) {
    this.#dir = dir;
    this.read = folderSource(dir);
  }

  /** @throws QuorumcastError if the folder holds something else. */
  static async open(dir: string): Promise<ExportFolder> {
    const names = await readdir(dir).catch((): string[] => []);
    const isForeign = names.some((name) => !name.startsWith('.') && name !== 'lost+found');
    if (!isForeign || names.includes(CONTENTS_PATH)) return new ExportFolder(dir);
    throw new QuorumcastError('ERR_CONFIG', `${dir} is not empty, and holds no exported record`, {
      hint: 'name a new folder',
    });
  }

  /**
   * Writes a file atomically, unless it already has these contents. The next `commit` makes it durable.
   * @throws QuorumcastError
   */
  async write(path: string, contents: string | Uint8Array): Promise<void> {
    const bytes = typeof contents === 'string' ? Buffer.from(contents) : contents;
    await this.requireOwn(dirname(path));
    const present = await this.readUnlessDamaged(path);
    const file = join(this.#dir, path);
    this.keep(path);
    if (present !== undefined && bytesEqual(present, bytes)) return;
    await makeFolder(dirname(file)).catch(cannotWrite(file));
    await replaceFile(file, bytes, { syncsFolder: false });
  }

  /**
   * Refuses a subfolder whose path leads through a symbolic link. The export folder may come from somebody else, and a
   * link in it could redirect writes to any other place.
   * @throws QuorumcastError
   */
  async requireOwn(folder: string): Promise<void> {
    if (!(await hasLink(this.#dir, folder))) return;
    throw new QuorumcastError(
      'ERR_CONFIG',
      `the path to ${join(this.#dir, folder)} leads through a symbolic link`,
      {
        hint: 'remove that link, or put a real folder in its place; only the folder as a whole may be a link',
      },
    );
  }

  /**
   * Makes the next commit fsync the folders above this file, even if the file is not rewritten. An earlier export may
   * have been interrupted before it synced them.
   */
  keep(path: string): void {
    for (let above = dirname(path); ; above = dirname(above)) {
      this.#unsynced.add(join(this.#dir, above));
      if (above === '.') break;
    }
  }

  /**
   * Writes a tile: a file of `width` hashes, entries or payloads. A full tile replaces its partial versions, which the
   * next commit deletes.
   */
  async writeTile(path: string, width: number, bytes: Uint8Array): Promise<void> {
    await this.write(path, bytes);
    if (width === TILE_WIDTH) this.#superseded.add(join(this.#dir, `${path}.p`));
  }

  /** Returns the bundle's payloads together with those that earlier exports saved, and that the member has deleted since. */
  async withSavedPayloads({ tile, digests, payloads }: CheckedBundle): Promise<BundledPayload[]> {
    const merged = digests.map((_, i) => payloads[i] ?? 'absent');
    const partials = join(this.#dir, `${payloadsPath({ index: tile.index, width: TILE_WIDTH })}.p`);
    const widths = (await readdir(partials).catch(() => [])).filter((name) => /^\d+$/.test(name)).map(Number);
    for (const width of [TILE_WIDTH, ...widths.sort((a, b) => b - a)]) {
      if (!merged.includes('absent')) break;
      const bytes = await this.readUnlessDamaged(payloadsPath({ index: tile.index, width }));
      const saved = bytes && decodePayloads(bytes, width);
      for (const [i, payload] of saved?.ok === true ? saved.value.entries() : []) {
        if (merged[i] !== 'absent') continue;
        if (typeof payload === 'string' || bytesEqual(nativeSha256(payload), digests[i] as Uint8Array))
          merged[i] = payload;
      }
    }
    return merged;
  }

  /** Makes all files so far durable, and then this one. */
  async commit(path: string, text: string): Promise<void> {
    await this.#sync();
    await this.write(path, text);
    await this.#sync();
    for (const partials of this.#superseded) await rm(partials, { recursive: true, force: true });
    this.#superseded.clear();
  }

  /** Makes all files so far durable, and then removes this one. */
  async commitRemoval(path: string): Promise<void> {
    await this.#sync();
    await this.remove(path);
  }

  /** Removes a file that nothing needs any more. If that fails it only takes room. */
  async remove(path: string): Promise<void> {
    if (await hasLink(this.#dir, dirname(path))) return;
    await rm(join(this.#dir, path), { force: true }).catch(() => undefined);
  }

  /** Reads a file. Returns undefined if it is missing, is too long, or links to a place outside the folder. */
  readUnlessDamaged(path: string): Promise<Uint8Array | undefined> {
    return this.read(path).catch((error: unknown) => {
      if (error instanceof ProofError) return undefined;
      throw error;
    });
  }

  async #sync(): Promise<void> {
    for (const folder of this.#unsynced) await syncFolder(folder).catch(cannotWrite(folder));
    this.#unsynced.clear();
  }
}

function cannotWrite(path: string): (cause: unknown) => never {
  return (cause) => {
    throw new QuorumcastError('ERR_CONFIG', `${path} cannot be written: ${reasonOf(cause)}`, {
      hint: 'check the folder',
      cause,
    });
  };
}
