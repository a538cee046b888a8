// Disks that fail as real ones do, to stand under the log of a member.
import { setTimeout as pause } from 'node:timers/promises';
import { DISK } from '../../../dist/host/storage/disk.js';

/** @import { Disk } from '../../../dist/host/storage/disk.js' */

/** How long a sync of the volatile disk takes besides. */
const SYNC_MS = 5;
/** How much later than it says the lying disk writes. */
const LIE_MS = 300;

/**
 * Keeps in this process what is not synced yet: `kill -9`, to which a kernel would be no witness, costs it what a
 * loss of power costs a real disk. Syncs take a while, as they do there.
 * @returns {Disk}
 */
export function volatileDisk() {
  /** @type {Map<number, { bytes: Uint8Array, position: number }[]>} */
  const unsynced = new Map();
  return {
    ...DISK,
    write: async (fd, parts, position) => {
      const writes = unsynced.get(fd) ?? [];
      unsynced.set(fd, [...writes, { bytes: Buffer.concat(parts), position }]);
    },
    sync: async (fd) => {
      const writes = unsynced.get(fd) ?? [];
      unsynced.delete(fd);
      await pause(SYNC_MS);
      for (const { bytes, position } of writes) await DISK.write(fd, [bytes], position);
      await DISK.sync(fd);
    },
  };
}

/**
 * Says of every sync of the log at once that it is done, and does it later: what no member can survive, and a test has to notice.
 * @returns {Disk}
 */
export function lyingDisk() {
  const honest = volatileDisk();
  const ofTheLog = new Set();
  return {
    ...honest,
    open: async (path, how) => {
      const fd = await honest.open(path, how);
      if (path.includes('.qcl')) ofTheLog.add(fd);
      else ofTheLog.delete(fd);
      return fd;
    },
    sync: async (fd) => {
      if (!ofTheLog.has(fd)) return honest.sync(fd);
      setTimeout(() => void honest.sync(fd).catch(() => undefined), LIE_MS);
    },
  };
}

/**
 * A disk over another one that fails when it is told to, until that has hit a file of votes: a member goes on without others, such as
 * evidence. Whatever comes after succeeds, as kernels make it do.
 */
export class FailingDisk {
  /** @type {'write' | 'sync' | undefined} */
  #failing;
  /** By descriptor. @type {Map<number, string>} */
  #paths = new Map();
  /** @type {Disk} */
  disk;

  /** @param {Disk} below */
  constructor(below) {
    this.disk = {
      ...below,
      open: async (path, how) => {
        const fd = await below.open(path, how);
        this.#paths.set(fd, path);
        return fd;
      },
      write: async (fd, parts, position) => {
        this.#fail(fd, 'write', 'ENOSPC: no space left on device, write');
        await below.write(fd, parts, position);
      },
      sync: async (fd) => {
        this.#fail(fd, 'sync', 'EIO: i/o error, fdatasync');
        await below.sync(fd);
      },
    };
  }

  /** @param {'write' | 'sync'} what */
  failNext(what) {
    this.#failing = what;
  }

  /** @param {number} fd @param {'write' | 'sync'} what @param {string} message */
  #fail(fd, what, message) {
    if (this.#failing !== what) return;
    if (/\.qc[lo]\b/.test(this.#paths.get(fd) ?? '')) this.#failing = undefined;
    throw Object.assign(new Error(message), { code: message.slice(0, message.indexOf(':')) });
  }
}
