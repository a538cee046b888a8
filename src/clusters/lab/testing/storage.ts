import { LOG_ID_BYTES } from '../../../base/codec/handshake.ts';
import { portableSha256 } from '../../../base/crypto/digest.ts';
import type { StoredDelivery } from '../../../node/calls/log.ts';
import type { EpochDefinition } from '../../../node/engine/assemble.ts';
import { type OrderJournal, OrderLog, type OrderRecord } from '../../../node/engine/ordering/order-log.ts';
import { MemoryLog } from '../../../node/log/memory-log.ts';
import { type Backlog, MemoryStore } from '../../../node/log/memory-store.ts';
import type { StoragePort } from '../../../node/ports.ts';
import { type Folder, MemoryFolder } from '../../../node/record/folder.ts';
import { hashBytesWith } from '../../../proof/trie/byte-string.ts';
import { MemoryStates } from '../../../proof/trie/memory.ts';

/** A fixed salt is safe here, because no attacker chooses payloads to cause hash collisions. */
const SALT = 1;

/** A store that returns copies, because applications may modify what they read. */
export class CopyingStore extends MemoryStore {
  override async deliveries(...wanted: Parameters<MemoryStore['deliveries']>): Promise<StoredDelivery[]> {
    const found = await super.deliveries(...wanted);
    return found.map((delivery) => ({ ...delivery, payload: this.lend(delivery.payload) }));
  }

  override delivered(): readonly StoredDelivery[] {
    return super.delivered().map((delivery) => ({ ...delivery, payload: this.lend(delivery.payload) }));
  }

  lend(payload: Uint8Array): Uint8Array {
    return payload.slice();
  }
}

/** What a member of a test cluster has stored. A restart finds what a real one would find in its data directory. */
export class MemoryDisk {
  readonly #log = new MemoryLog();
  readonly #order: OrderRecord[] = [];
  readonly #files = new Map<string, string>();
  readonly #states = new MemoryStates(hashBytesWith(portableSha256));
  readonly #folders = new Map<string, MemoryFolder>();
  #store: CopyingStore | undefined;
  /** The number of processes that have ended. An ended process can no longer write. */
  #ended = 0;
  readonly #retention: { readonly backlog?: Backlog };

  /** `backlog`: how much of what is delivered the log keeps. Default: all. */
  constructor(backlog?: Backlog) {
    this.#retention = backlog === undefined ? {} : { backlog };
  }

  /** The deliveries of the present process, or the last one. */
  get delivered(): readonly StoredDelivery[] {
    return this.#store?.delivered() ?? [];
  }

  /** Returns the storage of the next process. */
  open(): StoragePort<EpochDefinition> {
    const life = this.#ended;
    const isAlive = (): boolean => life === this.#ended;
    let unsynced: OrderRecord[] = [];
    const journal: OrderJournal = {
      append: (record) => void unsynced.push(record),
      sync: async () => {
        if (isAlive()) for (const record of unsynced) this.#order.push(record);
        unsynced = [];
      },
      shorten: () => undefined,
      close: async () => undefined,
    };
    return {
      dataDir: undefined,
      files: {
        read: async (name) => this.#files.get(name),
        write: async (name, text) => {
          if (isAlive()) this.#files.set(name, text);
        },
      },
      openLog: ({ committee }, { self }) => {
        const logId = new Uint8Array(LOG_ID_BYTES).fill(self + 1);
        this.#store = new CopyingStore({
          committee,
          self,
          logId,
          salt: SALT,
          log: this.#log,
          ...this.#retention,
        });
        return this.#store;
      },
      openOrder: (_, joined) => {
        const log = new OrderLog(this.#order, joined, journal);
        // As a real node does at startup, rewrite the order's journal without the records that are no longer valid.
        this.#order.length = 0;
        for (const record of log.records()) this.#order.push(record);
        return log;
      },
      openState: async (name, options) => this.#states.open(name, options, isAlive),
      openFolder: (name) => this.#folder(name, isAlive),
      boundBytes: () => 0,
    };
  }

  #folder(path: string, isAlive: () => boolean): Folder {
    const folder = this.#folders.get(path) ?? new MemoryFolder(path);
    this.#folders.set(path, folder);
    return {
      path,
      list: () => folder.list(),
      read: (name, position, length) => folder.read(name, position, length),
      write: (name, pieces) => (isAlive() ? folder.write(name, pieces) : undefined),
      remove: (name) => (isAlive() ? folder.remove(name) : undefined),
    };
  }

  /** Ends the present process, as `kill -9` does. */
  end(): void {
    this.#ended += 1;
    void this.#store?.close();
  }
}
