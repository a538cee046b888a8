import { BATCH_FIRST_AT, lengthInBatch, nextInBatch } from '../../base/codec/batch.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { Signal } from '../../base/signal.ts';
import { cursorOf, ownCursor, positionOf, type RecoveryMark } from './cursors.ts';
import type { DeliveryLog, Gap, StoredDelivery } from './log.ts';
import type { Platform } from './members.ts';
import { ON_HEAP_BYTES_MAX } from './message-copier.ts';
import type { Cursor, DeliveriesOptions, Delivery, DeliveryBatch, DeliveryGap } from './node.ts';
import { ignoreUnhandledClose } from './wait.ts';

/** Messages read from the store at a time. */
const PAGE_MESSAGES = 256;
/** Bytes read from the store at a time, unless one batch is longer. */
const PAGE_BYTES = 262_144;

/** Prefix of the names of consumers of the total order, among those of deliveries. */
export const ORDERED_PREFIX = '\0';

/** Shared by readers: the source of deliveries, and notifications of new ones. */
export interface DeliverySource {
  readonly log: DeliveryLog;
  readonly platform: Platform;
  /** The name of the member that reads. */
  readonly member: string;
  readonly recoveries: () => readonly RecoveryMark[];
  readonly senderName: (id: NodeId) => string;
  /** The number of the member `name` in the present epoch; `id` if it has left, or no name is given. */
  readonly senderNow: (id: NodeId, name: string | undefined) => NodeId;
  /** Resolves when there may be more, the node has ended or `signal` has fired. */
  readonly more: (signal: Signal | undefined) => Promise<void>;
  /** Wakes all waiting readers. */
  readonly wake: () => void;
  readonly ended: () => boolean;
}

/** Moves a consumer past the delivery of this number. */
export type Acknowledge = (number: number) => Promise<void>;

/** One delivered message, as its reader gets it. */
class DeliveredMessage implements Delivery {
  readonly sender: NodeId;
  readonly senderName: string;
  readonly seq: number;
  readonly payload: Uint8Array;
  readonly #number: number;
  readonly #acknowledge: Acknowledge;
  readonly #source: Pick<DeliverySource, 'log' | 'platform' | 'recoveries'>;
  #digest: string | undefined;

  /** `number`: its place in the local order. Keeps the payload. */
  constructor(
    place: {
      readonly number: number;
      readonly sender: NodeId;
      readonly senderName: string;
      readonly seq: number;
    },
    payload: Uint8Array,
    acknowledge: Acknowledge,
    source: Pick<DeliverySource, 'log' | 'platform' | 'recoveries'>,
  ) {
    this.#source = source;
    this.sender = place.sender;
    this.senderName = place.senderName;
    this.seq = place.seq;
    this.payload = payload;
    this.#number = place.number;
    this.#acknowledge = acknowledge;
  }

  get cursor(): Cursor {
    return cursorOf(this.#number, this.#source.log.cursorLetter, this.#source.recoveries());
  }

  /** Its index in the total order if it was read from there, else in the local order. */
  get index(): number {
    return this.#number;
  }

  get deliveredAt(): Date | undefined {
    const atMs = this.#source.log.deliveredAtMs(this.#number);
    return atMs === undefined ? undefined : new Date(atMs);
  }

  get digest(): string {
    this.#digest ??= this.#source.platform.digestOf(this.payload);
    return this.#digest;
  }

  // Works when destructured, too: `for await (const { text, ack } of node.deliveries())`.
  get text(): () => string {
    return () => this.#source.platform.textOf(this.payload);
  }

  get json(): <Value>() => Value {
    return <Value>() => JSON.parse(withoutMark(this.#source.platform.textOf(this.payload))) as Value;
  }

  get ack(): () => Promise<void> {
    return () => this.#acknowledge(this.#number);
  }
}

/** Several messages of one instance, as their reader gets them. */
class DeliveredBatch implements DeliveryBatch {
  readonly sender: NodeId;
  readonly senderName: string;
  readonly firstSeq: number;
  readonly count: number;
  readonly cursor: Cursor;
  readonly #lastNumber: number;
  readonly #acknowledge: Acknowledge;
  #bytes: Uint8Array | undefined;
  #payloads: readonly Uint8Array[] | undefined;

  /** The unread part of a stored batch. */
  constructor(unread: BatchCursor, senderName: string, acknowledge: Acknowledge, source: DeliverySource) {
    this.sender = unread.sender;
    this.senderName = senderName;
    this.firstSeq = unread.seq;
    this.count = unread.left;
    this.cursor = cursorOf(unread.lastNumber, source.log.cursorLetter, source.recoveries());
    this.#lastNumber = unread.lastNumber;
    this.#acknowledge = acknowledge;
    this.#bytes = unread.rest();
  }

  get payloads(): readonly Uint8Array[] {
    this.#payloads ??= messagesFrom(this.#bytes ?? new Uint8Array(0), this.count);
    // The views keep the bytes in memory from here on.
    this.#bytes = undefined;
    return this.#payloads;
  }

  get ack(): () => Promise<void> {
    return () => this.#acknowledge(this.#lastNumber);
  }
}

/** The message with this number in a stored batch; undefined if the batch does not contain it. */
export function messageOf(
  stored: StoredDelivery | undefined,
  number: number,
  source: Pick<DeliverySource, 'log' | 'platform' | 'recoveries' | 'senderName'>,
): Delivery | undefined {
  if (stored === undefined) return undefined;
  const unread = new BatchCursor(stored);
  while (unread.left > 0 && unread.number < number) unread.skip();
  if (unread.left === 0 || unread.number !== number) return undefined;
  const { sender, seq } = unread;
  const place = { number, sender, senderName: unread.senderName ?? source.senderName(sender), seq };
  return new DeliveredMessage(place, unread.take(), () => Promise.resolve(), source);
}

/** JSON may begin with a byte order mark, which is not part of it. */
function withoutMark(text: string): string {
  return text.startsWith('\ufeff') ? text.slice(1) : text;
}

/** Reads what a node delivered, in its order, page by page: a slow reader costs one page of memory. */
abstract class PagedReader<Item> implements AsyncIterableIterator<Item>, AsyncDisposable {
  readonly consumer: string | undefined;
  protected readonly source: DeliverySource;
  protected readonly acknowledge: Acknowledge = (number) => ignoreUnhandledClose(this.#ack(number));
  readonly #signal: Signal | undefined;
  readonly #onGap: DeliveriesOptions['onGap'];
  readonly #release: (reader: PagedReader<Item>) => void;
  /** The last reported gap, or one before the start of the reader. */
  #gapTold: number;
  #page: readonly StoredDelivery[] = [];
  #pageAt = 0;
  #pageBytes = 0;
  #unread: BatchCursor | undefined;
  #position: number;
  #acked: number;
  /** Settles when that position is durable. */
  #ackSynced: Promise<void> | undefined;
  /** The last call of `next`, while it waits. */
  #waiting: Promise<unknown> | undefined;
  #done = false;

  /** `release` is called once, when the reading ends for whatever reason. @throws QuorumcastError ERR_CURSOR */
  constructor(
    source: DeliverySource,
    options: DeliveriesOptions,
    release: (reader: PagedReader<Item>) => void,
  ) {
    this.source = source;
    this.consumer = options.consumer;
    this.#signal = options.signal;
    this.#release = release;
    this.#onGap = options.onGap;
    this.#position = startOf(source, options);
    this.#gapTold = source.log.gaps.findLast(({ before }) => before <= this.#position)?.id ?? 0;
    this.#acked = this.consumer === undefined ? 0 : (source.log.consumers().get(this.consumer) ?? 0);
  }

  /** Continues in the batch that it has begun. */
  protected abstract take(unread: BatchCursor): Item;

  /** The number of the last returned delivery. */
  get position(): number {
    return this.#position;
  }

  /** Whether its signal has ended it. */
  get isAborted(): boolean {
    return this.#signal?.aborted === true;
  }

  /** Bytes of the current page. */
  get pageBytes(): number {
    return this.#pageBytes;
  }

  /** Whether the page is used up: the next call releases it. */
  get isPageRead(): boolean {
    return this.#pageAt >= this.#page.length && (this.#unread?.left ?? 0) === 0;
  }

  /** Whether it has read deliveries that it has not returned. */
  get isBehind(): boolean {
    return this.source.log.deliveredCount > this.#position;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** @throws QuorumcastError ERR_RETENTION or ERR_BACKLOG_FULL if the next delivery is no longer kept */
  next(): Promise<IteratorResult<Item>> {
    if (this.#waiting !== undefined || this.#gap() !== undefined) return this.#enqueue();
    // Avoids `await` for messages in memory: a turn of the microtask queue costs more than the read.
    const unread = this.#atHand();
    return unread === undefined ? this.#enqueue() : Promise.resolve(this.#hand(unread));
  }

  return(): Promise<IteratorResult<Item>> {
    this.#finish();
    // A pending call of `next` ends too.
    this.source.wake();
    return Promise.resolve({ done: true, value: undefined });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  /** Calls that wait together are answered one after another. */
  #enqueue(): Promise<IteratorResult<Item>> {
    const later = () => this.#later();
    const result: Promise<IteratorResult<Item>> = (this.#waiting?.then(later, later) ?? later()).finally(
      () => {
        if (this.#waiting === result) this.#waiting = undefined;
      },
    );
    this.#waiting = result;
    return result;
  }

  async #later(): Promise<IteratorResult<Item>> {
    try {
      const unread = await this.#upcoming();
      if (unread !== undefined) return this.#hand(unread);
    } catch (error) {
      this.#finish();
      // The store closes while the last page is read: that is an end, not a failure.
      if (!this.source.ended()) throw error;
    }
    this.#finish();
    return { done: true, value: undefined };
  }

  #hand(unread: BatchCursor): IteratorResult<Item> {
    // The page may be of an earlier epoch by now.
    unread.sender = this.source.senderNow(unread.sender, unread.senderName);
    const value = this.take(unread);
    this.#position = unread.number - 1;
    return { done: false, value };
  }

  async #upcoming(): Promise<BatchCursor | undefined> {
    const { log, more, ended } = this.source;
    while (!this.#done) {
      this.#reportGaps();
      const unread = this.#atHand();
      if (unread !== undefined) return unread;
      if (this.isAborted || ended()) return undefined;
      if (log.deliveredCount <= this.#position) await more(this.#signal);
      else await this.#read();
    }
    return undefined;
  }

  /** The unreported gap right before the next delivery. */
  #gap(): Gap | undefined {
    const { gaps } = this.source.log;
    if (gaps.length === 0 || this.#done) return undefined;
    return gaps.find(({ id, before }) => id > this.#gapTold && before <= this.#position + 1);
  }

  /** @throws QuorumcastError ERR_GAP without a handler for gaps. */
  #reportGaps(): void {
    for (let gap = this.#gap(); gap !== undefined; gap = this.#gap()) {
      this.#gapTold = gap.id;
      const { sender, fromSeq: from, toSeq: to } = gap;
      const told = { sender, senderName: gap.senderName ?? this.source.senderName(sender), from, to };
      if (this.#onGap === undefined) throw gapError(told);
      this.#onGap(told);
    }
  }

  /** The next batch of the page. */
  #atHand(): BatchCursor | undefined {
    if (this.#done || this.isAborted) return undefined;
    if (this.#unread !== undefined && this.#unread.left > 0) return this.#unread;
    for (let stored = this.#page[this.#pageAt]; stored !== undefined; stored = this.#page[this.#pageAt]) {
      this.#pageAt += 1;
      const unread = new BatchCursor(stored);
      while (unread.left > 0 && unread.number <= this.#position) unread.skip();
      if (unread.left > 0) {
        this.#unread = unread;
        return unread;
      }
    }
    this.#unread = undefined;
    this.#turnTo([]);
    return undefined;
  }

  async #read(): Promise<void> {
    this.#turnTo(await this.source.log.deliveries(this.#position + 1, PAGE_MESSAGES, PAGE_BYTES));
  }

  #turnTo(page: readonly StoredDelivery[]): void {
    this.#page = page;
    this.#pageAt = 0;
    this.#pageBytes = page.reduce((bytes, { payload }) => bytes + payload.length, 0);
  }

  async #ack(number: number): Promise<void> {
    if (this.consumer === undefined) return;
    const { log } = this.source;
    if (number <= this.#acked) {
      // The position that an earlier reader left may not be durable.
      this.#ackSynced ??= log.sync();
      return this.#ackSynced;
    }
    // This reader may have ended, and another one be further.
    if (number > (log.consumers().get(this.consumer) ?? 0))
      log.append({ kind: 'cursor', consumer: this.consumer, number });
    this.#acked = number;
    this.#ackSynced = log.sync();
    await this.#ackSynced;
  }

  #finish(): void {
    if (this.#done) return;
    this.#done = true;
    this.#turnTo([]);
    this.#unread = undefined;
    this.#release(this);
  }
}

/** A reader of whichever kind. */
export type AnyReader = Pick<PagedReader<unknown>, 'consumer' | 'position' | 'isAborted' | 'return'>;

/** The state of a reader. */
export type ReaderState = Pick<PagedReader<unknown>, 'pageBytes' | 'isPageRead' | 'isBehind'>;

/** Of a reader of a node; undefined for any other iterator. */
export function readerState(reader: object): ReaderState | undefined {
  return reader instanceof PagedReader ? reader : undefined;
}

/** One message after another. */
export class DeliveryReader extends PagedReader<DeliveredMessage> {
  protected override take(unread: BatchCursor): DeliveredMessage {
    const { number, sender, seq } = unread;
    const place = { number, sender, senderName: unread.senderName ?? this.source.senderName(sender), seq };
    return new DeliveredMessage(place, unread.take(), this.acknowledge, this.source);
  }
}

/** One batch after another. */
export class BatchReader extends PagedReader<DeliveryBatch> {
  protected override take(unread: BatchCursor): DeliveryBatch {
    const name = unread.senderName ?? this.source.senderName(unread.sender);
    const batch = new DeliveredBatch(unread, name, this.acknowledge, this.source);
    unread.finish();
    return batch;
  }
}

/** The error for readers without a handler for gaps, and for requests of a skipped message. */
export function gapError({ senderName, from, to }: Omit<DeliveryGap, 'sender'>): QuorumcastError {
  const which = from === to ? `${senderName}#${from} was` : `${senderName}#${from} to #${to} were`;
  return new QuorumcastError(
    'ERR_GAP',
    `${which} skipped here: this node was away for longer than its peers keep messages`,
    {
      hint: 'get them from a member that delivered them, or pass `onGap`: it receives the missing range, and reading continues',
    },
  );
}

function startOf({ log, member, recoveries }: DeliverySource, { from, consumer }: DeliveriesOptions): number {
  const left = consumer === undefined ? undefined : log.consumers().get(consumer);
  if (from === undefined && left !== undefined) return left;
  if (from === undefined || from === 'start') return log.firstNumber - 1;
  if (from === 'now') return log.deliveredCount;
  return positionOf(ownCursor(from, member), log.deliveredCount, log.cursorLetter, recoveries());
}

const LENGTH_BYTES = 4;

/** The `count` messages in `bytes`, which begins with the length of the first one. As views. */
function messagesFrom(bytes: Uint8Array, count: number): readonly Uint8Array[] {
  const messages: Uint8Array[] = [];
  const { buffer, byteOffset } = bytes;
  let at = LENGTH_BYTES;
  for (let i = 0; i < count; i += 1) {
    const length = lengthInBatch(bytes, at);
    // A third cheaper than `subarray`.
    messages.push(new Uint8Array(buffer, byteOffset + at, length));
    at += length + LENGTH_BYTES;
  }
  return messages;
}

/** The unread messages of a stored batch. */
class BatchCursor {
  sender: NodeId;
  /** Set by logs that span epochs. */
  readonly senderName: string | undefined;
  readonly lastNumber: number;
  readonly #payload: Uint8Array;
  /** Messages not yet read. */
  left: number;
  /** The number of the next message in the stream of its sender, and in the local order. */
  seq: number;
  number: number;
  #at = BATCH_FIRST_AT;

  /** Uses the message count that was determined at delivery, instead of parsing the batch again. */
  constructor({ firstNumber, sender, senderName, firstSeq, count, payload }: StoredDelivery) {
    this.sender = sender;
    this.senderName = senderName;
    this.seq = firstSeq;
    this.number = firstNumber;
    this.left = count;
    this.lastNumber = firstNumber + count - 1;
    this.#payload = payload;
  }

  /** The next message: a view, or a copy if that is cheaper. */
  take(): Uint8Array {
    const end = this.#at + lengthInBatch(this.#payload, this.#at);
    const bytes = viewOf(this.#payload, this.#at, end);
    this.skip();
    return bytes;
  }

  skip(): void {
    this.#at = nextInBatch(this.#payload, this.#at);
    this.left -= 1;
    this.seq += 1;
    this.number += 1;
  }

  /** Skips the rest. */
  finish(): void {
    this.seq += this.left;
    this.number += this.left;
    this.left = 0;
  }

  /** The unread bytes, from the length of the next message on. */
  rest(): Uint8Array {
    return this.#payload.subarray(this.#at - LENGTH_BYTES);
  }
}

/** What fits on the heap is copied byte by byte: that is faster than a view, and does not keep the batch in memory. */
function viewOf(bytes: Uint8Array, from: number, to: number): Uint8Array {
  if (to - from > ON_HEAP_BYTES_MAX) return bytes.subarray(from, to);
  const copy = new Uint8Array(to - from);
  for (let i = 0; i < copy.length; i += 1) copy[i] = bytes[from + i] as number;
  return copy;
}

/**
 * The hint for a message that is older than what a node has. `firstNumber` is the node's oldest kept delivery: if it has deleted
 * none, it never had the message, and retention is not the cause.
 */
export function whyNotKept(firstNumber: number): string {
  return firstNumber <= 1
    ? 'this node has deleted nothing: it joined later, or was away for too long'
    : 'if this node ever had it, a higher retention, or backlog of a node in memory, keeps such messages longer';
}
