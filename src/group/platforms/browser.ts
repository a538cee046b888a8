import { toHex } from '../../base/bytes.ts';
import { portableSha256 } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { reasonOf } from '../../base/reason.ts';
import { randomBytes } from '../../keys/key.ts';
import { portableCipher } from '../links/cipher.ts';
import { Database, deleteDatabase, hasDatabase } from './indexeddb.ts';
import { diskOf } from './indexeddb-disk.ts';
import { logStorage } from './log-storage.ts';
import type { GroupPlatform, HeldStorage, PlatformClock, StoragePlace } from './platform.ts';
import { StaleMemberError } from './stale-member.ts';
import { UnusableStorageError } from './unusable-storage.ts';
import { takeLock, type Unlock } from './web-lock.ts';
import { webExchange } from './x25519.ts';

const tasks: (() => void)[] = [];
/** Open only while a member runs or a task waits: outside browsers an open channel keeps the process alive. */
let channel: InstanceType<typeof MessageChannel> | undefined;
let runningMembers = 0;

function runTask(): void {
  try {
    tasks.shift()?.();
  } finally {
    closeIdleChannel();
  }
}

function closeIdleChannel(): void {
  if (runningMembers === 0 && tasks.length === 0) closeChannel();
}

/** WebKit loses a message that is under way when it suspends the page. Every later task would then wait for the next one. */
function renewChannel(): void {
  closeChannel();
  for (const task of tasks.splice(0)) clock.soon(task);
}

function closeChannel(): void {
  channel?.port1.close();
  channel?.port2.close();
  channel = undefined;
}

const clock: PlatformClock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  // Unlike a timer, a message to oneself is delayed neither by 4 ms nor in a hidden tab.
  soon(run) {
    if (channel === undefined) {
      channel = new MessageChannel();
      Object.assign(channel.port1, { onmessage: runTask });
    }
    tasks.push(run);
    channel.port2.postMessage(0);
  },
  after(ms, run) {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  },
};

const noLock: Unlock = async () => undefined;

function checkStorage(storage: string): void {
  if (storage !== 'memory' && storage !== 'indexeddb')
    throw new QuorumcastError('ERR_CONFIG', "in a browser, `storage` must be 'indexeddb' or 'memory'");
}

/** A member in memory does without its lock where there are none: without HTTPS, or where storage is denied. */
async function lock({ storage, id }: StoragePlace): Promise<Unlock> {
  checkStorage(storage);
  return takeLock(databaseOf(id)).catch((cause: unknown) => {
    const isOurs = cause instanceof QuorumcastError;
    if (storage === 'memory' && !(isOurs && cause.code === 'ERR_DATA_DIR_LOCKED')) return noLock;
    throw isOurs ? cause : new UnusableStorageError(cause);
  });
}

type PageListener = (event: { readonly type: string; readonly persisted: boolean }) => void;
const page = globalThis as Partial<
  Record<'addEventListener' | 'removeEventListener', (type: string, listener: PageListener) => void>
>;
const PAGE_EVENTS = ['pagehide', 'pageshow'];

/**
 * A member's lock and database. WebKit takes the lock from a page that enters the back/forward cache. So such a page is paused until
 * it has returned, holds the lock again, and has seen that nobody else has opened the database.
 */
class PageStorage implements HeldStorage {
  durable: HeldStorage['durable'];
  onLost: HeldStorage['onLost'];
  readonly #place: StoragePlace;
  #unlock: Unlock;
  #database: Database | undefined;
  /** Ends the present pause with the outcome of its argument. Undefined unless the page is hidden. */
  #endPause: ((locked: Promise<void>) => void) | undefined;
  /** The pauses that have not ended well. */
  #pauses = 0;
  #relocked: Promise<void> = Promise.resolve();

  constructor(place: StoragePlace, unlock: Unlock) {
    this.#place = place;
    this.#unlock = unlock;
    runningMembers += 1;
    for (const type of PAGE_EVENTS) page.addEventListener?.(type, this.#onPageEvent);
  }

  get isPaused(): boolean {
    return this.#pauses > 0;
  }

  async open(retentionBytes: number): Promise<void> {
    const { id } = this.#place;
    const database = await Database.open(databaseOf(id));
    database.onStale = (error) => this.onLost?.(error);
    this.#database = database;
    this.durable = logStorage({
      dir: id,
      disk: diskOf(database),
      retentionBytes,
      clock,
      random: randomBytes,
    });
  }

  async release(): Promise<void> {
    for (const type of PAGE_EVENTS) page.removeEventListener?.(type, this.#onPageEvent);
    this.#database?.close();
    runningMembers -= 1;
    closeIdleChannel();
    await this.#relocked.catch(() => undefined);
    await this.#unlock();
  }

  readonly #onPageEvent: PageListener = ({ type, persisted }) => {
    if (!persisted) return;
    if (type === 'pagehide') {
      if (this.#endPause === undefined) void this.#pause();
      return;
    }
    renewChannel();
    this.#relocked = this.#relocked.then(() => this.#relock());
    this.#relocked.catch(() => undefined);
    this.#endPause?.(this.#relocked);
    this.#endPause = undefined;
  };

  async #pause(): Promise<void> {
    // Memory is never older than itself.
    if (this.#database === undefined) return;
    this.#pauses += 1;
    this.#database.pauseUntil(
      new Promise((resolve) => {
        this.#endPause = resolve;
      }),
    );
    try {
      await this.#database.read(() => undefined);
      this.#pauses -= 1;
    } catch (cause) {
      const reason = `cannot read this member's storage: ${reasonOf(cause)}`;
      this.onLost?.(
        cause instanceof QuorumcastError
          ? cause
          : new QuorumcastError('ERR_STORAGE_FAILED', reason, { cause }),
      );
    }
  }

  async #relock(): Promise<void> {
    void this.#unlock();
    this.#unlock = noLock;
    this.#unlock = await lock(this.#place).catch(() => Promise.reject(new StaleMemberError()));
  }
}

function databaseOf(id: string): string {
  return `quorumcast-group/${id}`;
}

/** What a browser provides for a group. The engine hashes and encrypts within a turn, so it cannot await WebCrypto. */
export const PLATFORM: GroupPlatform = {
  clock,
  cipher: () => portableCipher,
  exchange: webExchange,
  sha256: portableSha256,
  digestOf: (payload) => toHex(portableSha256(payload)),
  random: randomBytes,
  listenerThrew: (message, error) => console.error(message, error),
  durableStorage: 'indexeddb',
  async hasStorage({ storage, id }) {
    checkStorage(storage);
    return hasDatabase(databaseOf(id)).catch((cause: unknown) =>
      Promise.reject(new UnusableStorageError(cause)),
    );
  },
  async openStorage(place, retentionBytes) {
    const held = new PageStorage(place, await lock(place));
    try {
      if (place.storage !== 'memory') await held.open(retentionBytes);
      return held;
    } catch (cause) {
      await held.release();
      throw new UnusableStorageError(cause);
    }
  },
  async deleteStorage(place) {
    const unlock = await lock(place);
    try {
      if (place.storage !== 'memory') await deleteDatabase(databaseOf(place.id));
    } catch (cause) {
      throw new UnusableStorageError(cause);
    } finally {
      await unlock();
    }
  },
};
