import { randomBytes } from 'node:crypto';
import { close, fdatasync, fsync, open as openDescriptor, writeFile } from 'node:fs';
import { mkdir, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { reasonOf } from '../../base/reason.ts';
import { QuorumcastError } from './errors.ts';
import { openFilesHint } from './open-files-hint.ts';

/** The error for a file of the data directory that could not be written. */
export function cannotWrite(path: string, cause: unknown): QuorumcastError {
  return new QuorumcastError('ERR_STORAGE_FAILED', `cannot write ${path}: ${reasonOf(cause)}`, {
    hint:
      openFilesHint(cause) ??
      'free space (bytes and inodes) or repair the disk, then start the member again from the same directory',
    definite: false,
    cause,
  });
}

/**
 * Creates a folder with missing parents. `mkdir` with `recursive` would never return if the file system reports an existing
 * folder as missing, as /proc does.
 * @returns the topmost created folder; undefined if there was nothing to create.
 * @throws errors of the file system; ENOTDIR if the path is a file.
 */
export async function makeFolder(path: string, mode = 0o777): Promise<string | undefined> {
  const refusal = await tryMake(path, mode);
  if (refusal === undefined) return path;
  const above = dirname(path);
  if (refusal.code === 'ENOENT' && above !== path) {
    const first = await makeFolder(above, mode);
    const again = await tryMake(path, mode);
    if (again === undefined) return first ?? path;
    if (again.code !== 'EEXIST') throw again;
  } else if (refusal.code !== 'EEXIST') throw refusal;
  // The path may be a broken link or a file.
  if (!(await stat(path)).isDirectory()) {
    throw Object.assign(new Error(`ENOTDIR: not a directory, mkdir '${path}'`), { code: 'ENOTDIR' });
  }
  return undefined;
}

async function tryMake(path: string, mode: number): Promise<NodeJS.ErrnoException | undefined> {
  try {
    await mkdir(path, { mode });
    return undefined;
  } catch (error) {
    return error as NodeJS.ErrnoException;
  }
}

// Uses descriptors, because the file handles of Yarn's Plug'n'Play cannot sync. The annotations keep these functions out
// of the bundle for browsers.

/** Resolves when everything written to the file survives a power failure. */
export const syncFile: (fd: number) => Promise<void> = /* @__PURE__ */ promisify(fsync);

/** Like `syncFile`, but only for the file's content and the metadata needed to read it. */
export const syncData: (fd: number) => Promise<void> = /* @__PURE__ */ promisify(fdatasync);

const openFile = /* @__PURE__ */ promisify(openDescriptor);
const closeFile = /* @__PURE__ */ promisify(close);
const writeWhole = /* @__PURE__ */ promisify(writeFile);

/** Makes the entries of a folder durable. Windows cannot sync folders, and journals directory changes itself. */
export async function syncFolder(path: string, platform: NodeJS.Platform = process.platform): Promise<void> {
  if (platform === 'win32') return;
  const fd = await openFile(path, 'r');
  await syncFile(fd).finally(() => closeFile(fd));
}

/** The calls to a file system with which `replaceThrough` replaces a file. */
export interface ReplaceCalls {
  remove(path: string): Promise<void>;
  open(path: string, how: 'new'): Promise<number>;
  write(fd: number, parts: readonly [Uint8Array], position: 0): Promise<void>;
  sync(fd: number): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  syncDirectory(dir: string): Promise<void>;
  close(fd: number): Promise<void>;
}

/**
 * Replaces a file atomically and durably: writes the temporary file `draft`, which must lie in the same folder, and
 * renames it. After a crash the file has its old or its new bytes. Returns an open descriptor of the new file.
 * @throws errors of the file system
 */
export async function replaceThrough(
  draft: string,
  path: string,
  bytes: Uint8Array,
  calls: ReplaceCalls,
): Promise<number> {
  let fd: number | undefined;
  try {
    await calls.remove(draft);
    fd = await calls.open(draft, 'new');
    await calls.write(fd, [bytes], 0);
    await calls.sync(fd);
    await calls.rename(draft, path);
    await calls.syncDirectory(dirname(path));
    return fd;
  } catch (error) {
    if (fd !== undefined) await calls.close(fd).catch(() => undefined);
    // Remove the draft, so that it does not waste space on a full disk.
    await calls.remove(draft).catch(() => undefined);
    throw error;
  }
}

/**
 * Replaces a file outside the data directory. No lock guards such a folder, so the draft has a random name.
 * @throws errors of the file system
 */
export async function replaceUserFile(
  path: string,
  contents: string | Uint8Array,
  mode: number,
  syncDirectory: (dir: string) => Promise<void> = syncFolder,
): Promise<void> {
  const draft = join(dirname(path), `.${randomBytes(6).toString('hex')}.tmp`);
  const fd = await replaceThrough(
    draft,
    path,
    typeof contents === 'string' ? Buffer.from(contents) : contents,
    {
      remove: (name) => rm(name, { force: true }),
      open: (name) => openFile(name, 'wx', mode),
      write: (file, [bytes]) => writeWhole(file, bytes),
      sync: syncFile,
      rename,
      syncDirectory,
      close: closeFile,
    },
  );
  await closeFile(fd);
}
