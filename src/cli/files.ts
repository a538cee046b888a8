import { access, readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { expandHome } from '../base/home.ts';
import { codeOf } from '../base/realm.ts';
import { reasonOf } from '../base/reason.ts';
import { decodeText } from '../base/text.ts';
import { CommandError } from './command-error.ts';

/** Resolves a path from the command line or a variable: "~" is the home folder, wherever it appears. */
export function pathFrom(cwd: string, word: string): string {
  return resolve(cwd, expandHome(word, homedir));
}

/** Whether the path exists. */
export async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

/** Some shared file systems cannot sync a folder, and nobody can sync one that they may write but not read. */
const CANNOT_SYNC: readonly unknown[] = ['EINVAL', 'ENOTSUP', 'EACCES'];

/**
 * Replaces a file atomically and durably: readers see the old or the new text, also after a crash. A caller that writes many files
 * can pass `syncsFolder: false`, and sync their folders itself.
 * @throws CommandError ERR_CONFIG
 */
export async function replaceFile(
  path: string,
  text: string | Uint8Array,
  { syncsFolder = true } = {},
): Promise<void> {
  // Loaded lazily: commands that only use HTTP start much faster without it.
  const { replaceUserFile, syncFolder } = await import('../host/platform/durable-file.ts');
  const sync = async (dir: string): Promise<void> => {
    try {
      if (syncsFolder) await syncFolder(dir);
    } catch (error) {
      if (!CANNOT_SYNC.includes(codeOf(error))) throw error;
    }
  };
  try {
    await replaceUserFile(path, text, 0o644, sync);
  } catch (cause) {
    throw new CommandError('ERR_CONFIG', `${path} cannot be written: ${reasonOf(cause)}`, {
      hint: 'check the folder',
      cause,
    });
  }
}

/** Reads a text file in UTF-8 or UTF-16. @throws CommandError */
export async function readText(path: string, hint = 'check the path'): Promise<string> {
  try {
    return decodeText(await readFile(path));
  } catch (cause) {
    throw new CommandError('ERR_USAGE', `${path} cannot be read: ${reasonOf(cause)}`, { hint, cause });
  }
}
