import { rm } from 'node:fs/promises';
import { resolve } from 'node:path';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { CLOCK } from '../../host/platform/clock.ts';
import { PROCESS_PLATFORM } from '../../host/ports/process.ts';
import { type HeldDirectory, LOG_DISK } from '../../host/storage/disk.ts';
import { lockDirectory, makeDirectory, unusable } from '../../host/storage/open-log.ts';
import { logStorage } from './log-storage.ts';
import { fastestCipher, nodeExchange } from './node-ciphers.ts';
import type { GroupPlatform, StoragePlace } from './platform.ts';

/** Makes and locks the member's own folder in the directory that `storage` names. */
async function hold({
  storage,
  id,
}: StoragePlace): Promise<{ readonly dir: string; readonly lock: HeldDirectory }> {
  if (storage === 'indexeddb')
    throw new QuorumcastError('ERR_CONFIG', "`storage: 'indexeddb'` works only in browsers", {
      hint: 'in Node, pass the path of a directory',
    });
  const dir = resolve(storage, id);
  await makeDirectory(dir, LOG_DISK);
  return { dir, lock: await lockDirectory(dir, LOG_DISK) };
}

/** What Node provides for a group. */
export const PLATFORM: GroupPlatform = {
  ...PROCESS_PLATFORM,
  clock: CLOCK,
  cipher: fastestCipher,
  exchange: nodeExchange,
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
