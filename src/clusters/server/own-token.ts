// The token that a listener makes when it is given none, and the file through which commands find it.
//
// Invariants: a token is made after the port is bound, and ends with its listener; it names the address of that listener; and
// its file counts only while the listener holds the lock of its folder.

import { hash, randomBytes } from 'node:crypto';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { readFile, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { makeFolder } from '../../host/platform/durable-file.ts';
import { DirectoryLock } from '../../host/storage/lock.ts';

/** The version, the address in base64url, the secret, and a checksum of those. */
const OWN_TOKEN = /^(qc1\.([\w-]+)\.[0-9a-f]{64})\.([0-9a-f]{8})$/;

const checksumOf = (text: string): string => hash('sha256', text).slice(0, 8);

/** Where the member with this data directory keeps its own token. */
export function ownTokenFile(dataDir: string): string {
  return join(dataDir, 'http', 'token');
}

/** A fresh token for the listener at `host:port`. */
export function makeOwnToken(address: string): string {
  const body = `qc1.${Buffer.from(address).toString('base64url')}.${randomBytes(32).toString('hex')}`;
  return `${body}.${checksumOf(body)}`;
}

/** The `host:port` of the listener that has made a token; undefined for any other text. */
export function listenerOf(token: string): string | undefined {
  const [, body = '', address = '', checksum] = OWN_TOKEN.exec(token) ?? [];
  return checksum === checksumOf(body) ? Buffer.from(address, 'base64url').toString() : undefined;
}

/** The own token of the member that runs in this data directory; undefined if there is none that this user can read. */
export async function findOwnToken(dataDir: string): Promise<string | undefined> {
  const path = ownTokenFile(dataDir);
  if (!(await DirectoryLock.isHeld(dirname(path)).catch(() => false))) return undefined;
  const token = (await readFile(path, 'utf8').catch(() => '')).trim();
  return listenerOf(token) === undefined ? undefined : token;
}

/** The file of a listener's own token. A failure to write it leaves the listener closed to commands, and never open. */
export class OwnTokenFile {
  readonly path: string;
  #lock: DirectoryLock | undefined;
  #failure: unknown;

  private constructor(path: string) {
    this.path = path;
  }

  /** Takes the file's folder. Call it before binding. Of a node's listeners, the first gets it. */
  static async claim(dataDir: string): Promise<OwnTokenFile> {
    const file = new OwnTokenFile(ownTokenFile(dataDir));
    try {
      await makeFolder(dirname(file.path), 0o700);
      file.#lock = await DirectoryLock.acquire(dirname(file.path));
    } catch (error) {
      file.#failure = error;
    }
    return file;
  }

  /** Why the file could not be written; undefined if nothing has failed. */
  get failure(): unknown {
    return this.#failure;
  }

  /** It is synchronous, so that the file exists before the first request is answered. It need not survive a crash. */
  write(token: string): void {
    if (this.#lock === undefined) return;
    const draft = `${this.path}.new`;
    try {
      rmSync(draft, { force: true });
      writeFileSync(draft, `${token}\n`, { mode: 0o600, flag: 'wx' });
      renameSync(draft, this.path);
    } catch (error) {
      this.#failure = error;
    }
  }

  /** Removes the file at once, and then its folder. Call it before giving up the port. Idempotent. */
  async release(): Promise<void> {
    const lock = this.#lock;
    this.#lock = undefined;
    if (lock === undefined) return;
    try {
      for (const path of [this.path, `${this.path}.new`]) rmSync(path, { force: true });
    } catch {
      // Without the lock, a file that remains counts for nothing.
    }
    await lock.release();
    await rmdir(dirname(this.path)).catch(() => undefined);
  }
}
