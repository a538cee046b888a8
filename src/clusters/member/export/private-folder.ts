// A backup holds all of a cluster's data, so other users of the computer must not enter its folder.
import { chmod, realpath, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { shellWord } from '../../../base/shell-word.ts';
import { makeFolder } from '../../../host/platform/durable-file.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';

const OTHERS = 0o007;
const OTHERS_ENTER = 0o001;

/**
 * Makes a folder for its owner alone, or closes an existing one to all but its owner and group. Resolves to a function that
 * gives an existing one its mode back.
 * @throws QuorumcastError ERR_CONFIG if it stays open
 */
export async function closeToOthers(dir: string): Promise<() => Promise<void>> {
  // The first write reports a folder that cannot be made.
  await makeFolder(dir, 0o700).catch(() => undefined);
  const found = await stat(dir).catch(() => undefined);
  if (process.platform === 'win32' || found?.isDirectory() !== true || (found.mode & OTHERS) === 0)
    return async () => undefined;
  const setMode = (mode: number): Promise<void> => chmod(dir, mode & 0o7777).catch(() => undefined);
  await setMode(found.mode & ~OTHERS);
  // A file system without modes may report success, and change nothing.
  if (await canOthersEnter(await realpath(dir)))
    throw new QuorumcastError('ERR_CONFIG', `every user of this computer could read a backup in ${dir}`, {
      hint: `as its owner, run \`chmod o-rwx ${shellWord(dir)}\`. If its file system has no modes, mount it with umask=007 or dir_mode=0770, or below a folder that is closed to others`,
    });
  return () => setMode(found.mode);
}

async function canOthersEnter(path: string): Promise<boolean> {
  if (((await stat(path)).mode & OTHERS_ENTER) === 0) return false;
  return dirname(path) === path || canOthersEnter(dirname(path));
}
