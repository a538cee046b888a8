import { toHex } from '../../base/bytes.ts';
import { portableSha256 } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { reasonOf } from '../../base/reason.ts';
import { randomBytes } from '../../client/key.ts';
import { portableCipher } from '../links/cipher.ts';
import { deleteDatabase, openDatabase } from './indexeddb-disk.ts';
import { logStorage } from './log-storage.ts';
import type { GroupPlatform, PlatformClock, StoragePlace } from './platform.ts';

/** After a reload, the page before may hold its lock for a moment longer. */
const LOCK_WAIT_MS = 2_000;

interface Locks {
  request(name: string, options: { signal: AbortSignal }, hold: () => Promise<void>): Promise<void>;
}

const tasks: (() => void)[] = [];
let channel: InstanceType<typeof MessageChannel> | undefined;

const clock: PlatformClock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  // Unlike a timer, a message to oneself is delayed neither by 4 ms nor in a hidden tab.
  soon(run) {
    if (channel === undefined) {
      channel = new MessageChannel();
      Object.assign(channel.port1, { onmessage: () => tasks.shift()?.() });
    }
    tasks.push(run);
    channel.port2.postMessage(0);
  },
  after(ms, run) {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  },
};

/** Takes the Web Lock of a member, and returns the function that releases it. A page without HTTPS has no such locks. */
async function lock({ storage, id }: StoragePlace): Promise<() => Promise<void>> {
  if (storage !== 'memory' && storage !== 'indexeddb')
    throw new QuorumcastError('ERR_CONFIG', "in a browser, `storage` must be 'indexeddb' or 'memory'");
  const locks = (globalThis as { readonly navigator?: { readonly locks?: Locks } }).navigator?.locks;
  if (locks === undefined) {
    if (storage === 'memory') return async () => undefined;
    throw new QuorumcastError(
      'ERR_CONFIG',
      'this page has no Web Locks, so it cannot keep a second tab out of its storage',
      {
        hint: 'serve it over HTTPS, or from localhost',
      },
    );
  }
  const signal = AbortSignal.timeout(LOCK_WAIT_MS);
  return new Promise((resolve, reject) => {
    const hold = (): Promise<void> =>
      new Promise((release) =>
        resolve(() => {
          release();
          return released;
        }),
      );
    const released = locks
      .request(databaseOf(id), { signal }, hold)
      .catch((cause: unknown) =>
        reject(
          signal.aborted
            ? new QuorumcastError('ERR_DATA_DIR_LOCKED', 'this member is running in another tab')
            : unusable(cause),
        ),
      );
  });
}

function databaseOf(id: string): string {
  return `quorumcast-group/${id}`;
}

function unusable(cause: unknown): QuorumcastError {
  return new QuorumcastError('ERR_DATA_DIR', `cannot use this site's storage: ${reasonOf(cause)}`, {
    hint: 'the browser may block storage for this site, or a later version of quorumcast has written it',
    cause,
  });
}

/** What a browser provides for a group. The engine hashes and encrypts within a turn, so it cannot await WebCrypto. */
export const PLATFORM: GroupPlatform = {
  clock,
  cipher: () => portableCipher,
  sha256: portableSha256,
  digestOf: (payload) => toHex(portableSha256(payload)),
  random: randomBytes,
  listenerThrew: (message, error) => console.error(message, error),
  async openStorage(place, retentionBytes) {
    const unlock = await lock(place);
    if (place.storage === 'memory') return { durable: undefined, release: unlock };
    try {
      const { disk, close } = await openDatabase(databaseOf(place.id));
      const release = (): Promise<void> => {
        close();
        return unlock();
      };
      return {
        durable: logStorage({ dir: place.id, disk, retentionBytes, clock, random: randomBytes }),
        release,
      };
    } catch (cause) {
      await unlock();
      throw unusable(cause);
    }
  },
  async deleteStorage(place) {
    const unlock = await lock(place);
    try {
      if (place.storage !== 'memory') await deleteDatabase(databaseOf(place.id));
    } catch (cause) {
      throw unusable(cause);
    } finally {
      await unlock();
    }
  },
};
