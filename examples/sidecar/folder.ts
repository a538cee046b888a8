// A member's folder: its key, and an empty file for each name of a group that it has used.
import { createHash, randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { generateKey, type LocalKey, loadKey } from 'quorumcast/group';
import { failure } from './json-rpc.ts';

const IS_POSIX = process.platform !== 'win32';

/** Makes a key unless the folder has one. Returns the public key. */
export function makeKey(dir: string): string {
  if (!fs.existsSync(join(dir, 'key'))) {
    fs.mkdirSync(join(dir, 'used-names'), { recursive: true, mode: 0o700 });
    const draft = join(dir, `key.${randomUUID()}`);
    try {
      fs.writeFileSync(draft, generateKey().save(), { mode: 0o600, flush: true });
      // Unlike a rename, this never replaces a key that another process has just made.
      fs.linkSync(draft, join(dir, 'key'));
    } catch (error) {
      if (!fs.existsSync(join(dir, 'key'))) throw error;
    } finally {
      fs.rmSync(draft, { force: true });
    }
    syncFolder(dir);
  }
  return readKey(dir).publicKey;
}

export function readKey(dir: string): LocalKey {
  const path = join(dir, 'key');
  try {
    if ((fs.statSync(path).mode & 0o077) !== 0 && IS_POSIX)
      throw new Error(
        'other users have access to it. Give it the mode 600, or make a new key if they may have read it',
      );
    if (!fs.existsSync(join(dir, 'used-names')))
      throw new Error('the names that it has used are lost. Make a new key in a new folder');
    return loadKey(fs.readFileSync(path));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw failure(
      'ERR_IDENTITY',
      `${path} cannot be used: ${code === 'ENOENT' ? 'make it with the command `key`' : message}`,
    );
  }
}

/** Records a name durably, or refuses it if this key has used it, with whichever members. */
export function useName(dir: string, name: string): void {
  const folder = join(dir, 'used-names');
  try {
    fs.writeFileSync(join(folder, createHash('sha256').update(name).digest('hex')), '', {
      flag: 'wx',
      flush: true,
    });
    syncFolder(folder);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== 'EEXIST') throw failure('ERR_STORAGE_FAILED', `the name cannot be recorded: ${message}`);
    throw failure(
      'ERR_NAME_USED',
      `this key has used the name ${JSON.stringify(name)}: all members must begin again under a new one`,
    );
  }
}

function syncFolder(path: string): void {
  if (!IS_POSIX) return;
  const descriptor = fs.openSync(path, 'r');
  try {
    fs.fsyncSync(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
}
