import { stat } from 'node:fs/promises';
import { shellWord } from '../../base/shell-word.ts';
import { QuorumcastError } from '../platform/errors.ts';

/**
 * Refuses a secret that all users can read. One that is shared with a group passes, as containers need it. Windows has no such
 * modes. `what` names the file in the error.
 * @throws QuorumcastError ERR_CONFIG
 */
export async function refuseReadableByAll(what: string, path: string): Promise<void> {
  // The caller's read reports a file that is missing.
  const found = await stat(path).catch(() => undefined);
  if (process.platform === 'win32' || found === undefined || (found.mode & 0o004) === 0) return;
  throw new QuorumcastError('ERR_CONFIG', `${what} ${path} can be read by every user of this computer`, {
    hint: `as its owner, run \`chmod o-rwx ${shellWord(path)}\`, and keep it readable for the member's user or group. For a mounted secret, set the mode 0440`,
  });
}
