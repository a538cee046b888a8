import { access, rm } from 'node:fs/promises';
import { resolve } from 'node:path';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { CLOCK } from '../../host/platform/clock.ts';
import { PROCESS_PLATFORM } from '../../host/ports/process.ts';
import { type HeldDirectory, LOG_DISK } from '../../host/storage/disk.ts';
import { lockDirectory, makeDirectory, unusable } from '../../host/storage/open-log.ts';
import { logStorage } from './log-storage.ts';
import { fastestCipher, nodeExchange } from './node-ciphers.ts';
import type { GroupPlatform, StoragePlace } from './platform.ts';

/** The member's own folder in the directory that `storage` names. */
function folderOf({ storage, id }: StoragePlace): string {
  if (storage === 'indexeddb')
    throw new QuorumcastError('ERR_CONFIG', "`storage: 'indexeddb'` works only in browsers", {
      hint: 'in Node, pass the path of a directory',
    });
  return resolve(storage, id);
}

/** Makes and locks that folder. */
async function hold(place: StoragePlace): Promise<{ readonly dir: string; readonly lock: HeldDirectory }> {
  const dir = folderOf(place);
  await makeDirectory(dir, LOG_DISK);
  return { dir, lock: await lockDirectory(dir, LOG_DISK) };
}

/** What Node provides for a group. */
export const PLATFORM: GroupPlatform = {
  ...PROCESS_PLATFORM,
  clock: CLOCK,
  cipher: fastestCipher,
  exchange: nodeExchange,
  durableStorage: 'data',
  async hasStorage(place) {
    const dir = folderOf(place);
    return access(dir).then(
      () => true,
      (error: NodeJS.ErrnoException) =>
        error.code === 'ENOENT' ? false : Promise.reject(unusable(dir, error)),
    );
  },
  async openStorage(place, retentionBytes) {
    if (place.storage === 'memory') return { durable: undefined, release: async () => undefined };
    const { dir, lock } = await hold(place);
    const durable = logStorage({
      dir,
      disk: LOG_DISK,
      lockStands: lock.stands?.bind(lock),
      retentionBytes,
      clock: CLOCK,
      random: PLATFORM.random,
    });
    return { durable, release: () => lock.release() };
  },
  async deleteStorage(place) {
    if (place.storage === 'memory') return;
    const { dir, lock } = await hold(place);
    await rm(dir, { recursive: true, force: true })
      .catch((error: unknown) => Promise.reject(unusable(dir, error)))
      .finally(() => lock.release());
  },
};
