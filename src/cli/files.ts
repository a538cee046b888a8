import { randomBytes } from 'node:crypto';
import { access, open, readFile, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { expandHome } from '../base/home.ts';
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

/** Replaces a file atomically: readers see the old or the new text, also after a crash. @throws CommandError ERR_CONFIG */
export async function replaceFile(path: string, text: string | Uint8Array, mode = 0o644): Promise<void> {
  const temporary = join(dirname(path), `.${randomBytes(6).toString('hex')}.tmp`);
  try {
    const file = await open(temporary, 'wx', mode);
    try {
      await file.writeFile(text);
      // Loaded lazily: commands that only use HTTP start much faster without it.
      const { syncFile } = await import('../host/platform/durable-file.ts');
      await syncFile(file.fd);
    } finally {
      await file.close();
    }
    await rename(temporary, path);
  } catch (cause) {
    await rm(temporary, { force: true });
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
