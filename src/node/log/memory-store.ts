import { assert } from '../../base/assert.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { StoredDelivery } from '../calls/log.ts';
import { Column } from './column.ts';
import { closedError, IndexedStore } from './indexed-store.ts';
import { LogIndex } from './log-index.ts';
import type { MemoryLog } from './memory-log.ts';
import { MemoryPayloads } from './memory-payloads.ts';
import type { Store, StoreMemory, StoreRecord, StoreStats, UnorderedHold } from './store.ts';

/**
 * The index is shortened only once this many messages or instances have left the backlog, so that the work is done in
 * bounded batches.
 */
const INDEX_STEP = 4_096;

const NO_HORIZON: Backlog = { messages: Number.POSITIVE_INFINITY, bytes: Number.POSITIVE_INFINITY };

export interface MemoryStoreOptions {
  readonly committee: Committee;
  readonly self: NodeId;
  /** 16 bytes that no other log has. */
  readonly logId: Uint8Array;
  /** A secret odd number that seeds the hash function of `PayloadTable`, so that senders cannot provoke collisions. */
  readonly salt: number;
  /** How many delivered messages and bytes are retained. Default: all. */
  readonly backlog?: Backlog;
  /**
   * Simulated durable storage. A store that is given the log of an earlier store resumes as after `kill -9`.
   * Without a log, nothing survives the store.
   */
  readonly log?: MemoryLog;
  /** Whether the archive keeps decisions, and not only their topics. Default true. */
  readonly keepsDecisions?: boolean;
  /** How many bytes the idempotency keys of dropped messages may take. */
  readonly keysBytesMax?: number;
}

/**
 * A `Store` in memory, for tests and measurements. Each store has a new log identity unless it is given an
 * existing `MemoryLog`, so peers refuse a member that restarts within an epoch as having lost its state.
 *
 * Payloads are dropped when they fall outside the backlog limits, unless they are unordered. Their index entries are dropped later, in
 * batches.
 */
export class MemoryStore extends IndexedStore implements Store {
  readonly logId: Uint8Array;
  readonly failed: QuorumcastError | undefined = undefined;
  readonly bytesOnDisk = 0;
  readonly countedBytes = 0;
  readonly #logIndex: LogIndex;
  readonly #payloads: MemoryPayloads;
  readonly #horizon: MemoryRetention;
  readonly #stats = { records: 0, syncs: 0, syncSecondsLast: 0, syncSecondsTotal: 0 };
  readonly #log: MemoryLog | undefined;
  /** The sequence number of the last record, and of the last durable one. */
  #appended: number;
  #position: number;
  #deliveredCount: number;
  #memory: StoreMemory | undefined;
  /**
   * The oldest retained delivery at the time when the index was last shortened: its delivery number, and its position
   * among delivered instances.
   */
  #shortened = { number: 1, order: 0 };
  #closed = false;

  constructor(options: MemoryStoreOptions) {
    const { committee, self, salt, log } = options;
    const logIndex = new LogIndex(
      committee,
      self,
      salt,
      options.keysBytesMax,
      undefined,
      options.keepsDecisions,
    );
    super(logIndex);
    this.logId = options.logId;
    this.#horizon = new MemoryRetention(options.backlog ?? NO_HORIZON);
    this.#logIndex = logIndex;
    this.#payloads = new MemoryPayloads(logIndex.payloads);
    for (const record of log?.recover() ?? []) this.#apply(record);
    logIndex.forgetLoose();
    this.#log = log;
    this.#appended = log?.length ?? 0;
    this.#position = this.#appended;
    this.#deliveredCount = logIndex.deliveredCount;
    this.#memory = logIndex.memory((digest) => {
      const payload = this.payload(digest);
      assert(payload !== undefined, 'the payload of every undelivered broadcast must be in memory');
      return payload;
    });
  }

  get position(): number {
    return this.#position;
  }

  get deliveredCount(): number {
    return this.#deliveredCount;
  }

  get firstNumber(): number {
    return this.#horizon.firstNumber;
  }

  get stats(): StoreStats {
    return this.#stats;
  }

  append(record: StoreRecord): void {
    if (this.#closed) throw closedError();
    this.#memory = undefined;
    if (!this.#apply(record)) return;
    this.#log?.append(record);
    this.#appended += 1;
    this.#stats.records += 1;
  }

  /** Applies a record. Returns false if the record is redundant. */
  #apply(record: StoreRecord): boolean {
    if (record.kind === 'keep') return this.#keep(record);
    if (record.kind !== 'delivered') return this.#logIndex.apply(record);
    this.#deliver(record);
    return true;
  }

  #keep(record: Extract<StoreRecord, { readonly kind: 'keep' }>): boolean {
    const { payloads } = this.#logIndex;
    const before = record.replaces === true ? payloads.row(record.digest) : -1;
    if (!this.#logIndex.apply(record)) return false;
    this.#payloads.delete(before);
    this.#payloads.set(payloads.row(record.digest), record.payload);
    return true;
  }

  #deliver(record: Extract<StoreRecord, { readonly kind: 'delivered' }>): void {
    const vouched = this.#logIndex.vouchedRow(record.sender, record.instance);
    this.#logIndex.apply(record);
    const row = this.#logIndex.order.row(this.#logIndex.order.length - 1);
    // If this member echoed a different payload than the delivered one, nobody needs that payload any more.
    if (vouched !== row) this.#payloads.delete(vouched);
    const { next } = this.#horizon;
    this.#horizon.delivered(this.#payloads.lengthOf(row), this.#logIndex.deliveredCount);
    this.#payloads.delivered(row, next);
    this.#drop();
  }

  #drop(): void {
    const { first } = this.#horizon;
    this.#horizon.drop();
    for (let gone = first; gone < this.#horizon.first; gone += 1) {
      this.#payloads.delete(this.#logIndex.order.row(gone));
    }
    this.#payloads.dropBelow(this.#horizon.first);
    const messages = this.firstNumber - this.#shortened.number;
    const instances = this.#horizon.first - this.#shortened.order;
    if (Math.max(messages, instances) >= INDEX_STEP) this.#shortenIndex();
  }

  /** Marks all appended records as durable. There is no disk, so this completes synchronously. */
  sync(): Promise<never> | undefined {
    if (this.#closed) return Promise.reject(closedError());
    if (this.#position === this.#appended) return undefined;
    this.#log?.sync();
    this.#position = this.#appended;
    this.#deliveredCount = this.#logIndex.deliveredCount;
    this.#stats.syncs += 1;
    return undefined;
  }

  restored(): StoreMemory {
    assert(
      this.#memory !== undefined,
      'the state restored from the log is only available before the first append',
    );
    return this.#memory;
  }

  payload(digest: Digest): Uint8Array | undefined {
    return this.load(this.#logIndex.payloads.row(digest));
  }

  protected load(row: number): Uint8Array | undefined {
    return this.#payloads.get(row);
  }

  protected lengthOf(row: number): number {
    return this.#payloads.lengthOf(row);
  }

  override async deliveries(
    fromNumber: number,
    limitMessages: number,
    limitBytes?: number,
  ): Promise<StoredDelivery[]> {
    if (fromNumber < this.firstNumber && fromNumber >= 1) throw beyondHorizonError();
    return super.deliveries(fromNumber, limitMessages, limitBytes);
  }

  /** All deliveries that are kept. */
  delivered(): readonly StoredDelivery[] {
    const { order } = this.#logIndex;
    const deliveries: StoredDelivery[] = [];
    for (let index = this.#horizon.first; index < order.length; index += 1) {
      const place = order.place(index);
      if (place === undefined || place.firstNumber > this.#deliveredCount || place.count === 0) continue;
      const { row, ...delivery } = place;
      const payload = this.load(row);
      if (payload !== undefined) deliveries.push({ ...delivery, payload });
    }
    return deliveries;
  }

  override firstInstance(sender: NodeId) {
    return this.#logIndex.firstInstance(sender, this.#horizon.first);
  }

  /** Does nothing: see `holdUnordered`. */
  holdBack(): void {}

  pin(needed: () => number): void {
    this.#horizon.pin(needed);
  }

  holdUnordered({ everywhere, here, bytesMax }: UnorderedHold): void {
    const logIndex = this.#logIndex;
    this.#horizon.hold({
      everywhere: () => logIndex.settledUntil(everywhere),
      here: () => logIndex.settledUntil(here),
      bytesMax,
    });
  }

  async trim(): Promise<void> {
    this.#drop();
  }

  async close(): Promise<void> {
    this.#closed = true;
  }

  /** Drops the index entries of deliveries whose payloads are no longer retained. */
  #shortenIndex(): void {
    const logIndex = this.#logIndex;
    const { first: order, firstNumber } = this.#horizon;
    this.#shortened = { number: firstNumber, order };
    logIndex.dropKeysBelow(order);
    const oldest = logIndex.order.place(order);
    if (oldest === undefined || order === logIndex.order.first) return;
    const watermark = { deliveredCount: oldest.firstNumber - 1, order, firstRow: oldest.row };
    for (const row of logIndex.stragglers(watermark)) {
      this.#payloads.moved(row, logIndex.rewritten(logIndex.payloads.digest(row)));
    }
    logIndex.dropBelow(watermark);
    this.#payloads.forgetBelow(watermark.firstRow);
  }
}

/** The error for a payload that a node without a data directory has dropped. */
function beyondHorizonError(): QuorumcastError {
  return new QuorumcastError(
    'ERR_BACKLOG_FULL',
    'this message was delivered here, and is no longer kept in memory',
    {
      hint: 'read faster, raise limits.backlogMessages and limits.backlogBytes, or give the node a data directory',
    },
  );
}

/**
 * How many bytes beyond the backlog limit `pin` may retain. Without this cap, a stream that the total order
 * cannot get past would retain payloads for ever.
 */
const PINNED_BYTES_MAX = 268_435_456;
/** Approximate memory of an instance in addition to its payload. */
const INSTANCE_BYTES = 256;

/** How much a store in memory keeps of what was delivered. */
export interface Backlog {
  readonly messages: number;
  readonly bytes: number;
}

/** As `UnorderedHold`, with positions in the order of local deliveries. */
interface HeldPositions {
  readonly everywhere: () => number;
  readonly here: () => number;
  readonly bytesMax: number;
}

/**
 * Decides which delivered payloads a memory store retains. The oldest are dropped first when the backlog
 * limits are exceeded. The newest instance is always retained.
 */
class MemoryRetention {
  readonly #backlog: Backlog;
  /**
   * For each retained instance, in delivery order: the delivery number of its last message, and the length of its
   * payload.
   */
  readonly #lastNumbers = Column.wide();
  readonly #lengths = Column.narrow();
  #bytes = 0;
  #firstNumber = 1;
  #needed = (): number => Number.POSITIVE_INFINITY;
  #held: HeldPositions | undefined;

  constructor(backlog: Backlog) {
    this.#backlog = backlog;
  }

  /** The lowest delivery number that is kept. */
  get firstNumber(): number {
    return this.#firstNumber;
  }

  /** The position of the oldest retained instance in the order of local deliveries. */
  get first(): number {
    return this.#lengths.first;
  }

  /** The place in the local order of the next instance to be delivered. */
  get next(): number {
    return this.#lengths.length;
  }

  pin(needed: () => number): void {
    this.#needed = needed;
  }

  hold(held: HeldPositions): void {
    this.#held = held;
  }

  /** Accounts for the next delivered instance, given its payload length and the delivery number of its last message. */
  delivered(bytes: number, lastNumber: number): void {
    this.#lastNumbers.push(lastNumber);
    this.#lengths.push(bytes);
    this.#bytes += bytes;
  }

  /** Drops the oldest instances while a limit is exceeded. */
  drop(): void {
    while (this.#isOver()) {
      const oldest = this.first;
      this.#bytes -= this.#lengths.at(oldest);
      this.#firstNumber = this.#lastNumbers.at(oldest) + 1;
      this.#lastNumbers.dropBelow(oldest + 1);
      this.#lengths.dropBelow(oldest + 1);
    }
  }

  #isOver(): boolean {
    const { first, length } = this.#lengths;
    if (first >= length - 1) return false;
    const { messages, bytes } = this.#backlog;
    const oldest = this.#lastNumbers.at(first);
    if (this.#bytes <= bytes && this.#lastNumbers.at(length - 1) - oldest < messages) return false;
    const excess = this.#bytes + INSTANCE_BYTES * (length - first) - bytes;
    const held = this.#held;
    const isWanted = held !== undefined && first >= held.here();
    if (!isWanted && oldest < this.#needed()) return true;
    if (excess <= Math.max(PINNED_BYTES_MAX, held?.bytesMax ?? 0)) return false;
    return !isWanted || first < held.everywhere();
  }
}
