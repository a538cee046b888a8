/**
 * Keeps the names that a member must never use again once its logs no longer have them: the idempotency keys of its
 * broadcasts, and the topics of `agree` of past epochs. See `docs/reference/formats/log.md#used-keys-and-topics`.
 *
 * Invariants:
 * - The caller deletes nothing from a log before the call that adds its names has resolved.
 * - `used.json` is written before the first such call resolves. So a store that is lost does not pass for an empty one.
 */

import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { fromBase64, toBase64 } from '../../../base/base64.ts';
import { fromHex, toHex } from '../../../base/bytes.ts';
import { asDigest } from '../../../base/crypto/digest.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { codeOf } from '../../../base/realm.ts';
import { reasonOf } from '../../../base/reason.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { DISK, type Disk } from '../../../host/storage/disk.ts';
import { filesIn } from '../../../host/storage/files.ts';
import { topicKey } from '../../../node/log/decision-rows.ts';
import type { KeyedMessage } from '../../../node/log/idempotency-keys.ts';
import { TaskQueue } from '../../../node/promises/task-queue.ts';
import type { ByteString } from '../../../proof/trie/byte-string.ts';
import { decodeKey, encodeKey } from '../../../proof/trie/key.ts';
import type { StateStore } from '../../../proof/trie/store.ts';
import { checkState, type StateProgress, storedMachines } from '../../host/lmdb/check.ts';
import { openDiskState } from '../../host/lmdb/open.ts';
import type { Logger } from '../../host/options/api.ts';
import { JsonFormat } from '../../host/storage/json-checksum.ts';

const FOLDER = 'used';
const STORE = 'names';
const MARK_FILE = 'used.json';
const MARK = new JsonFormat('used', {});
const MISSING = 'it is missing or empty';
/** The names in one commit. */
const BATCH_NAMES = 16_384;
/** Preparing this many names takes about ten milliseconds. */
const SLICE_NAMES = 512;

export type UsedKeys = Iterable<readonly [key: string, message: KeyedMessage]>;

/** What the log of a past epoch has to leave behind. */
export interface EpochNames {
  readonly epoch: number;
  readonly keys: UsedKeys;
  /** The SHA-256 of each topic, in lists of any length. */
  readonly topics: AsyncIterable<Iterable<Uint8Array>>;
}

/** Call `open` before the first lookup, while the data directory is locked. The store is made when it gets its first name. */
export class UsedNames {
  readonly #dir: string;
  readonly #disk: Disk;
  readonly #logger: Logger | undefined;
  #store: StateStore | undefined;
  /** Whether `used.json` exists; undefined until that is known. */
  #isMarked: boolean | undefined;
  readonly #queue = new TaskQueue();
  #isClosed = false;

  constructor(dir: string, disk: Disk, logger: Logger | undefined) {
    this.#dir = dir;
    this.#disk = disk;
    this.#logger = logger;
  }

  /** @throws QuorumcastError ERR_STORAGE_CORRUPT, ERR_DATA_DIR */
  open(): Promise<void> {
    return this.#enqueue(async () => undefined);
  }

  /**
   * Reads the whole store of a stopped member in place of `open`, and changes nothing. Returns the number of names; undefined
   * if there are none yet. @throws QuorumcastError ERR_STORAGE_CORRUPT, ERR_DATA_DIR
   */
  async check(onProgress: StateProgress): Promise<number | undefined> {
    if (!(await this.#isStored())) return undefined;
    const { keys } = await checkState(join(this.#dir, FOLDER), STORE, onProgress).catch((error: unknown) =>
      Promise.reject(this.#explained(error)),
    );
    if (keys === 0) throw this.#damaged(MISSING);
    return keys;
  }

  /** The message that was sent under this idempotency key. @throws QuorumcastError ERR_STORAGE_CORRUPT */
  keyOf(key: string): KeyedMessage | undefined {
    const stored = this.#store && this.#get(nameOfKey(key));
    if (stored === undefined) return undefined;
    const [seq, text]: [number, string] = JSON.parse(stored);
    const digest = asDigest(fromBase64(text) ?? new Uint8Array(0));
    return digest && { seq, digest };
  }

  /** The past epoch that has used this topic; 0 if only others know which. @throws QuorumcastError ERR_STORAGE_CORRUPT */
  epochOf(topic: string): number | undefined {
    const stored = this.#store && this.#get(nameOfTopic(topicKey(nativeSha256, topic)));
    return stored === undefined ? undefined : Number(stored);
  }

  /** @throws QuorumcastError ERR_STORAGE_CORRUPT */
  hasTopic(hash: Uint8Array): boolean {
    return this.#store !== undefined && this.#get(nameOfTopic(hash)) !== undefined;
  }

  /** The hashes of topics that follow `after`, in ascending order. @throws QuorumcastError ERR_STORAGE_CORRUPT */
  topicsAfter(after: Uint8Array | undefined, limit: number): Uint8Array[] {
    const found = this.#store?.range({
      prefix: encodeKey(['topic']),
      after: after && nameOfTopic(after),
      limit,
    });
    return (found ?? []).map(([name]) => fromHex(String(decodeKey(name)[1])) as Uint8Array);
  }

  /** Keeps topics that peers or a backup have named. Resolves once they are durable. @throws QuorumcastError */
  addTopics(hashes: readonly Uint8Array[]): Promise<void> {
    return this.#enqueue(() =>
      this.#write(
        hashes.map((hash) => (this.hasTopic(hash) ? undefined : ([nameOfTopic(hash), '0'] as const))),
      ),
    );
  }

  /** Resolves once the keys are durable. @throws QuorumcastError */
  addKeys(keys: UsedKeys): Promise<void> {
    return this.#enqueue(() => this.#write(this.#keyWrites(keys)));
  }

  /** Resolves once the names are durable. Epochs must come in their order: one that was added before is skipped. @throws QuorumcastError */
  addEpoch({ epoch, keys, topics }: EpochNames): Promise<void> {
    return this.#enqueue(async () => {
      if (epoch <= Number(this.#store?.meta ?? 0)) return;
      await this.#write(this.#keyWrites(keys));
      for await (const hashes of topics)
        await this.#write(Array.from(hashes, (hash) => [nameOfTopic(hash), `${epoch}`] as const));
      await this.#store?.commit(new Map(), `${epoch}`);
    });
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#queue.idle.then(() => this.#store?.close());
  }

  /** An earlier release may have forgotten a key and used it again. Its last use counts, as it did there. */
  *#keyWrites(keys: UsedKeys): Generator<readonly [ByteString, string] | undefined> {
    for (const [key, { seq, digest }] of keys)
      yield seq > (this.keyOf(key)?.seq ?? 0)
        ? [nameOfKey(key), JSON.stringify([seq, toBase64(digest)])]
        : undefined;
  }

  async #write(entries: Iterable<readonly [ByteString, string] | undefined>): Promise<void> {
    let writes = new Map<ByteString, string>();
    let count = 0;
    for (const entry of entries) {
      if (entry !== undefined) writes.set(...entry);
      count += 1;
      // A simulated disk has no event loop to yield to.
      if (count % SLICE_NAMES === 0 && this.#disk === DISK) await setImmediate();
      if (writes.size < BATCH_NAMES) continue;
      await this.#commit(writes);
      writes = new Map();
    }
    if (writes.size > 0) await this.#commit(writes);
    if (this.#store === undefined || this.#store.size === 0 || this.#isMarked === true) return;
    await filesIn(this.#dir, this.#disk).write(MARK_FILE, MARK.format({}));
    this.#isMarked = true;
  }

  async #commit(writes: ReadonlyMap<ByteString, string>): Promise<void> {
    if (this.#isClosed) throw closedError();
    this.#store ??= await this.#openStore();
    await this.#store.commit(writes, this.#store.meta);
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    return this.#queue.run(async () => {
      if (this.#isClosed) throw closedError();
      await this.#openIfMarked();
      await work();
    });
  }

  async #openIfMarked(): Promise<void> {
    if (this.#isMarked !== undefined) return;
    const isMarked = await this.#isStored();
    const store = isMarked ? await this.#openStore() : undefined;
    if (store?.size === 0) {
      await store.close();
      throw this.#damaged(MISSING);
    }
    this.#store = store;
    this.#isMarked = isMarked;
  }

  /** Whether `used.json` exists. Opening a missing store would put an empty one in its place, so this throws instead. */
  async #isStored(): Promise<boolean> {
    if ((await filesIn(this.#dir, this.#disk).read(MARK_FILE)) === undefined) return false;
    if ((await storedMachines(join(this.#dir, FOLDER), this.#disk)).includes(STORE)) return true;
    throw this.#damaged(MISSING);
  }

  async #openStore(): Promise<StateStore> {
    const dir = join(this.#dir, FOLDER);
    await this.#disk.makeDirectory(dir);
    await this.#disk.syncDirectory(this.#dir);
    return openDiskState({
      dir,
      machine: STORE,
      owner: 'used names 1',
      disk: this.#disk,
      onInMemory: (reason) =>
        this.#logger?.warn('state.in-memory', {
          machine: FOLDER,
          reason,
          hint: 'old idempotency keys and topics take memory, and time at each start',
        }),
    }).catch((error: unknown) => Promise.reject(this.#explained(error)));
  }

  #get(name: ByteString): string | undefined {
    try {
      return this.#store?.get(name);
    } catch (error) {
      throw this.#explained(error);
    }
  }

  #explained(error: unknown): unknown {
    return codeOf(error) === 'ERR_STORAGE_CORRUPT' ? this.#damaged(reasonOf(error), error) : error;
  }

  #damaged(why: string, cause?: unknown): QuorumcastError {
    const [folder, mark] = [join(this.#dir, FOLDER), join(this.#dir, MARK_FILE)];
    return new QuorumcastError(
      'ERR_STORAGE_CORRUPT',
      `${folder} no longer has this member's old idempotency keys and topics: ${why}`,
      {
        hint: `put the folder back if it was moved. Otherwise stop the member, and remove it and ${mark}, and topics.json beside it: a retry of an old broadcast then goes out again, and this member no longer refuses old topics`,
        cause,
      },
    );
  }
}

/** Each of these hashes once, in ascending order. */
export function sortedTopics(hashes: readonly Uint8Array[]): Uint8Array[] {
  return [...new Set(hashes.map(toHex))].sort().flatMap((hex) => fromHex(hex) ?? []);
}

/** The SHA-256 of these hashes of topics, in hexadecimal. */
export function topicsDigest(hashes: readonly Uint8Array[]): string {
  return toHex(nativeSha256(Buffer.concat(hashes)));
}

function nameOfKey(key: string): ByteString {
  return encodeKey(['key', toHex(nativeSha256(encodeUtf8(key)))]);
}

function nameOfTopic(hash: Uint8Array): ByteString {
  return encodeKey(['topic', toHex(hash)]);
}

function closedError(): QuorumcastError {
  return new QuorumcastError('ERR_CLOSED', 'this node is closed');
}
