/**
 * Manages the readers of a node's deliveries, and the calls that wait for one particular message. A consumer
 * is a named reader whose acknowledged position is stored in the log.
 *
 * Invariants:
 * - Readers see only durable deliveries, in log order.
 * - A named consumer has at most one reader at a time.
 * - A reader never misses messages silently: skipped ones cause `onGap` or an error, and trimmed ones an
 *   error. A consumer without a position begins with the very first message, unless `from` says otherwise.
 *
 * Limits: a reader holds one page of messages in memory, and fails if it falls behind what the log retains.
 */

import { assert } from '../../base/assert.ts';
import { checkCall } from '../../base/call-options.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { onAbort, type Signal } from '../../base/signal.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import type { MemberEffect } from '../../protocol/member/effect.ts';
import { type CursorOwner, cursorOf, ownCursor, type RecoveryMark, taggedCursor } from './cursors.ts';
import {
  type AnyReader,
  BatchReader,
  DeliveryReader,
  type DeliverySource,
  gapError,
  messageOf,
  nameOf,
  ORDERED_PREFIX,
  whyNotKept,
} from './deliveries.ts';
import { type DeliveryLog, NAME_BYTES_MAX, type StoredDelivery } from './log.ts';
import type { Members, Platform } from './members.ts';
import type {
  ConsumerView,
  DeliveriesOptions,
  Delivery,
  DeliveryBatch,
  InstanceRef,
  NodeEvents,
  NodeStatus,
} from './node.ts';
import { Condition } from './wait.ts';

/** Options of `Consumers`. */
export interface ConsumersOptions {
  readonly log: DeliveryLog;
  readonly cluster: Members;
  readonly owner: CursorOwner;
  readonly platform: Platform;
  /** The recoveries of the cluster, the oldest first. Default: none. */
  readonly recoveries?: (() => readonly RecoveryMark[]) | undefined;
  /** See `DeliverySource`. Default: false. */
  readonly beganAtRecovery?: (() => boolean) | undefined;
  /** Number of deliveries kept for readers; undefined if the disk keeps them. */
  readonly backlogMessages: number | undefined;
  /** Called when a reader falls so far behind that it may soon be cut off. */
  readonly onSlow: (slow: NodeEvents['consumer:slow']) => void;
  /** Waits until there may be more. Default: awaits the promise. In virtual time it must advance the clock. */
  readonly wait?: ((more: Promise<void>) => Promise<void>) | undefined;
}

/**
 * All readers of one delivery log.
 *
 * A node has one instance for its deliveries, and another for the total order if there is one. Applications
 * call `open` or `openBatches`. The engine reports new messages with `onDelivered` or `onKnown`, `advance`
 * follows a change of epoch, and `close` ends all readers.
 */
export class Consumers {
  readonly #options: ConsumersOptions;
  #log: DeliveryLog;
  #cluster: Members;
  readonly #wake = new Condition();
  /** The calls that are waiting for a message to be delivered, by its sender and sequence number. */
  readonly #awaited = new Map<NodeId, Map<number, Set<Resolve>>>();
  /** Batches that are being read for `find`, by sender and instance. */
  readonly #reads = new Map<string, Promise<StoredDelivery | undefined>>();
  readonly #readers = new OpenReaders();
  #endedEarly = 0;
  readonly #slow = new WeakSet<AnyReader>();
  readonly #source: DeliverySource & { log: DeliveryLog };
  #ended = false;
  #lost = 0;

  constructor(options: ConsumersOptions) {
    this.#options = options;
    const { log, platform } = options;
    this.#log = log;
    this.#cluster = options.cluster;
    this.#source = {
      log,
      platform,
      owner: options.owner,
      cursorAt: (number) => this.cursorAt(number),
      recoveries: options.recoveries ?? (() => []),
      beganAtRecovery: options.beganAtRecovery ?? (() => false),
      senderName: (id: NodeId) => this.#cluster.member(id).name,
      senderNow: (id, name) => (name === undefined ? id : this.#numberNow(id, name)),
      more: (signal) => {
        const more = waitOrAbort(this.#wake, signal);
        return options.wait?.(more) ?? more;
      },
      wake: () => this.#wake.notify(),
      ended: () => this.#ended,
    };
  }

  /** Makes all readers continue in another log, which has the same deliveries and consumers so far. */
  continueIn(log: DeliveryLog): void {
    this.#log = log;
    this.#source.log = log;
  }

  /** An instance was delivered durably: resolves calls that wait for its messages. */
  onDelivered(effect: Extract<MemberEffect, { readonly kind: 'deliver' }>): void {
    this.#wake.notify();
    this.#watchSlow();
    const { sender, instance, firstSeq, count, digest } = effect;
    const awaited = this.#awaited.get(sender);
    if (awaited === undefined) return;
    const payload = this.#log.lend?.(effect.payload) ?? effect.payload;
    const firstNumber = this.#log.find(sender, firstSeq)?.number ?? 0;
    const stored = { firstNumber, sender, instance, firstSeq, count, digest, payload };
    // A batch may hold thousands of messages with one waiting call, or the reverse: iterate over the smaller side.
    const seqs = awaited.size < count ? [...awaited.keys()] : range(firstSeq, count);
    for (const seq of seqs) {
      if (seq < firstSeq || seq >= firstSeq + count) continue;
      const waiters = awaited.get(seq);
      if (waiters === undefined) continue;
      this.#forget(sender, seq);
      for (const resolve of waiters) resolve(messageOf(stored, firstNumber + seq - firstSeq, this.#source));
    }
  }

  /**
   * Switches to a new epoch, in which member ids may differ. Calls that wait for messages of removed members
   * are ended.
   */
  advance(cluster: Members): void {
    const before = this.#cluster;
    this.#cluster = cluster;
    const waiting = [...this.#awaited];
    this.#awaited.clear();
    for (const [sender, awaited] of waiting) {
      const { id } = cluster.memberNamed(before.member(sender).name) ?? {};
      if (id !== undefined) this.#awaited.set(id, awaited);
      else for (const waiters of awaited.values()) for (const resolve of waiters) resolve(undefined);
    }
    this.#wake.notify();
  }

  #numberNow(id: NodeId, name: string): NodeId {
    const cluster = this.#cluster;
    // Fast path: this runs for every message, and member ids rarely change.
    if (id < cluster.committee.n && cluster.member(id).name === name) return id;
    return cluster.memberNamed(name)?.id ?? id;
  }

  /**
   * The cursor that points after the delivery with this number, in the numbering since the latest disaster recovery.
   */
  cursorAt(number: number): string {
    const { owner, recoveries } = this.#source;
    return taggedCursor(cursorOf(number, this.#log.cursorLetter, recoveries()), owner);
  }

  /** Strips the tag and the member from a cursor. @throws QuorumcastError ERR_CURSOR if they are another's */
  untagged(cursor: string): string {
    return ownCursor(cursor, this.#source.owner);
  }

  /** Opens a reader of messages. @throws QuorumcastError ERR_CONSUMER_BUSY, ERR_CURSOR, ERR_RETENTION, ERR_USAGE */
  open(options: DeliveriesOptions): DeliveryReader {
    this.#check(options);
    const reader = new DeliveryReader(this.#source, options, this.#release);
    this.#readers.add(reader);
    return reader;
  }

  /** As `open`, for reading by the batch. @throws QuorumcastError ERR_CONSUMER_BUSY, ERR_CURSOR, ERR_RETENTION, ERR_USAGE */
  openBatches(options: DeliveriesOptions): AsyncIterableIterator<DeliveryBatch> & AsyncDisposable {
    this.#check(options);
    const reader = new BatchReader(this.#source, options, this.#release);
    this.#readers.add(reader);
    return reader;
  }

  /** The delivered message sender#seq; undefined if it is not delivered here. @throws QuorumcastError ERR_CLOSED */
  async find(ref: InstanceRef): Promise<Delivery | undefined> {
    const found = this.#isDelivered(ref) ? this.#log.find(ref.sender, ref.seq) : undefined;
    if (found === undefined) return undefined;
    if (found.number === 0) return this.#recall(ref);
    if (this.#ended) throw new QuorumcastError('ERR_CLOSED', 'this node is closed and cannot be read');
    const read = await this.#read(ref.sender, found);
    // The shared read is keyed by instance number, which restarts in each epoch, so check that it returned the right
    // batch.
    const isIt = read !== undefined && contains(read, found.number);
    const stored = isIt ? read : await this.#log.deliveryAt(found.number);
    return messageOf(stored, found.number, this.#source);
  }

  /** Finds a message in an old epoch, whose log has to be read first. */
  async #recall(ref: InstanceRef): Promise<Delivery | undefined> {
    const recall = this.#log.recall?.(ref.sender, ref.seq);
    if (recall === undefined) throw this.#notKept(ref);
    const { name } = this.#cluster.member(ref.sender);
    await recall();
    const sender = this.#cluster.memberNamed(name)?.id;
    return sender === undefined ? undefined : this.find({ sender, seq: ref.seq });
  }

  /**
   * Thousands of calls may wait for messages of one batch and look for them at the same time: reads the batch once for
   * all.
   */
  #read(
    sender: NodeId,
    { instance, number }: { readonly instance: number; readonly number: number },
  ): Promise<StoredDelivery | undefined> {
    const key = `${sender}:${instance}`;
    const known = this.#reads.get(key);
    if (known !== undefined) return known;
    const reading = this.#log.deliveryAt(number).finally(() => this.#reads.delete(key));
    this.#reads.set(key, reading);
    return reading;
  }

  /** All messages of a stored delivery. */
  messages(stored: StoredDelivery): readonly Delivery[] {
    const { firstNumber, count } = stored;
    return [...range(firstNumber, count)].flatMap((number) => messageOf(stored, number, this.#source) ?? []);
  }

  /** Resolves when name#seq is delivered here; resolves to undefined when the node ends or `signal` fires. */
  async awaitDelivery(name: string, seq: number, signal: Signal | undefined): Promise<Delivery | undefined> {
    const ref = this.#refNow(name, seq);
    if (this.#isDelivered(ref)) return this.find(ref);
    // If the wait ended without a message, look again: `find` throws if the message was skipped meanwhile.
    return (await this.#await(ref, signal)) ?? this.find(this.#refNow(name, seq));
  }

  /** As `awaitDelivery`, but without the message. */
  async delivered(name: string, seq: number, signal: Signal | undefined): Promise<boolean> {
    const ref = this.#refNow(name, seq);
    if (this.#isDelivered(ref) || (await this.#await(ref, signal)) !== undefined) return true;
    return this.#isDelivered(this.#refNow(name, seq));
  }

  /**
   * Resolves a member name to its current id. Ids change with the epoch, so do not keep the result across an
   * `await`.
   */
  #refNow(name: string, seq: number): InstanceRef {
    const member = this.#cluster.memberNamed(name);
    assert(member !== undefined, 'the sender of an awaited message must be a member of the current epoch');
    return { sender: member.id, seq };
  }

  /** Ends every reader. */
  close(): void {
    this.#ended = true;
    this.#wake.notify();
    const waiting = [...this.#awaited.values()].flatMap((awaited) => [...awaited.values()]);
    this.#awaited.clear();
    for (const waiters of waiting) for (const resolve of waiters) resolve(undefined);
  }

  /** Ends every reader immediately, even with deliveries left: the node stopped without closing. */
  dropReaders(): void {
    for (const reader of [...this.#readers]) void reader.return();
  }

  /** Registers a waiter for a message, and unregisters it if the signal fires. */
  #await({ sender, seq }: InstanceRef, signal: Signal | undefined): Promise<Delivery | undefined> {
    if (this.#ended || signal?.aborted === true) return Promise.resolve(undefined);
    const awaited = this.#awaited.get(sender) ?? new Map<number, Set<Resolve>>();
    this.#awaited.set(sender, awaited);
    const waiters = awaited.get(seq) ?? new Set<Resolve>();
    awaited.set(seq, waiters);
    return new Promise((resolve) => {
      const giveUp = (): void => {
        waiters.delete(end);
        if (waiters.size === 0 && awaited.get(seq) === waiters) awaited.delete(seq);
        if (awaited.size === 0 && this.#awaited.get(sender) === awaited) this.#awaited.delete(sender);
        resolve(undefined);
      };
      const release = signal && onAbort(signal, giveUp);
      const end: Resolve = (delivery) => {
        release?.();
        resolve(delivery);
      };
      waiters.add(end);
    });
  }

  /**
   * Called when the deliveries up to this number were trimmed. Reports unnamed readers that missed some, and
   * wakes all readers.
   */
  onDropped(upTo: number): void {
    for (const reader of this.#readers) {
      if (reader.position >= upTo || reader.consumer !== undefined) continue;
      this.#options.onSlow({ consumer: undefined, lag: this.#log.deliveredCount - reader.position });
    }
    this.#wake.notify();
  }

  countLost(messages: number): void {
    this.#lost += messages;
  }

  /** The progress of named consumers. */
  view(): NodeStatus['consumers'] {
    const places = [...this.#log.consumers().values()];
    const lag = places.length === 0 ? 0 : this.#log.deliveredCount - Math.min(...places);
    return { named: places.length, lag, lost: this.#lost };
  }

  /**
   * How much is left to read. `messages` adds up the lag of open readers and of consumers whose names lack the prefix.
   * `endedEarly` counts the readers that have ended before the last delivery, as those that read one page do.
   */
  unread(ignoredPrefix: string): { readonly messages: number; readonly endedEarly: number } {
    const lags = [
      ...this.list().flatMap(({ name, lag }) => (name.startsWith(ignoredPrefix) ? [] : [lag])),
      ...Array.from(this.#readers, ({ position }) => this.#log.deliveredCount - position),
    ];
    return { messages: lags.reduce((sum, lag) => sum + Math.max(0, lag), 0), endedEarly: this.#endedEarly };
  }

  list(): readonly ConsumerView[] {
    const { deliveredCount } = this.#log;
    const own = [...this.#log.consumers()].filter(([name]) => !name.startsWith(ORDERED_PREFIX));
    return own.map(([name, number]) => ({
      name,
      cursor: this.cursorAt(number),
      lag: deliveredCount - number,
      reading: [...this.#readers].some(({ consumer }) => consumer === name),
    }));
  }

  /** Deletes a named consumer durably. False if there is none. @throws QuorumcastError ERR_CONSUMER_BUSY, ERR_USAGE */
  async delete(name: string): Promise<boolean> {
    this.#checkName(name);
    if (!this.#log.consumers().has(name)) return false;
    this.#log.append({ kind: 'cursor', consumer: name, number: 0 });
    await this.#log.sync();
    return true;
  }

  /** The store now has these messages, or has skipped them durably: resolves the calls that wait for them. */
  onKnown(sender: NodeId, fromSeq: number, nextSeq: number): void {
    this.#wake.notify();
    const awaited = this.#awaited.get(sender);
    for (const seq of [...(awaited?.keys() ?? [])]) {
      if (seq < fromSeq || seq >= nextSeq) continue;
      const waiters = awaited?.get(seq);
      this.#forget(sender, seq);
      for (const resolve of waiters ?? []) resolve(undefined);
    }
  }

  #notKept({ sender, seq }: InstanceRef): QuorumcastError {
    const { name } = this.#cluster.member(sender);
    const isGap = this.#options.log.gaps.some(
      (gap) =>
        gap.sender === sender && gap.senderName === undefined && gap.fromSeq <= seq && seq <= gap.toSeq,
    );
    if (isGap) return gapError({ senderName: name, from: seq, to: seq });
    return new QuorumcastError(
      'ERR_RETENTION',
      `${name}#${seq} is not kept here: it is older than what this node has`,
      {
        hint: `other members may still have it; ${whyNotKept(this.#log.firstNumber)}`,
      },
    );
  }

  /** Removes the set of waiters for this message. */
  #forget(sender: NodeId, seq: number): void {
    const awaited = this.#awaited.get(sender);
    awaited?.delete(seq);
    if (awaited?.size === 0) this.#awaited.delete(sender);
  }

  readonly #release = (reader: AnyReader): void => {
    if (reader.position < this.#log.deliveredCount) this.#endedEarly += 1;
    this.#readers.delete(reader);
    this.#slow.delete(reader);
  };

  #isDelivered({ sender, seq }: InstanceRef): boolean {
    const isMember = this.#cluster.committee.node(sender) !== undefined;
    return isMember && this.#log.find(sender, seq) !== undefined;
  }

  #check(options: DeliveriesOptions): void {
    checkCall('deliveries', options, ['from', 'consumer', 'onGap', 'signal']);
    const { consumer } = options;
    // The stored name must also fit its prefixes: `ORDERED_PREFIX` once for a consumer of the total order, and twice
    // for a consumer of deliveries in a cluster that delivers messages only once they are ordered.
    const isOrdered = this.#log !== this.#options.log;
    const prefix = ORDERED_PREFIX.length * (this.#log.cursorLetter === 'o' ? 1 : isOrdered ? 2 : 0);
    if (consumer !== undefined) this.#checkName(consumer, NAME_BYTES_MAX - prefix);
  }

  #checkName(name: string, bytesMax = NAME_BYTES_MAX): void {
    const isShort = typeof name === 'string' && name.length <= NAME_BYTES_MAX;
    const bytes = isShort ? encodeUtf8(name).length : 0;
    if (bytes < 1 || bytes > bytesMax || /\p{Surrogate}/u.test(name)) {
      throw new QuorumcastError(
        'ERR_USAGE',
        `a consumer name must be well-formed text of 1 to ${bytesMax} bytes, without a lone surrogate`,
      );
    }
    for (const { consumer } of this.#readers) {
      if (consumer !== name) continue;
      throw new QuorumcastError(
        'ERR_CONSUMER_BUSY',
        `another reader already uses the consumer "${nameOf(name)}"`,
        {
          hint: 'end that reader first, or use another name',
          retryable: true,
        },
      );
    }
  }

  /** Emits `consumer:slow` once a reader lags by more than half of the deliveries that an in-memory node keeps. */
  #watchSlow(): void {
    const { backlogMessages, onSlow } = this.#options;
    if (backlogMessages === undefined) return;
    const { firstNumber, deliveredCount } = this.#log;
    for (const reader of this.#readers) {
      const lag = deliveredCount - reader.position;
      const isOld = firstNumber > 1 && lag * 2 > deliveredCount - firstNumber;
      if (!isOld && lag * 2 <= backlogMessages) this.#slow.delete(reader);
      else if (!this.#slow.has(reader)) {
        this.#slow.add(reader);
        onSlow({ consumer: reader.consumer, lag });
      }
    }
  }
}

/**
 * The readers that have not ended. Those without a name are held weakly: many programs call `next` once and forget the
 * reader, which has a whole page in memory.
 */
class OpenReaders implements Iterable<AnyReader> {
  readonly #named = new Set<AnyReader>();
  readonly #others = new Set<WeakRef<AnyReader>>();
  readonly #refs = new WeakMap<AnyReader, WeakRef<AnyReader>>();
  readonly #forgotten = new FinalizationRegistry<WeakRef<AnyReader>>((ref) => this.#others.delete(ref));

  add(reader: AnyReader): void {
    if (reader.consumer !== undefined) {
      this.#named.add(reader);
      return;
    }
    const ref = new WeakRef(reader);
    this.#others.add(ref);
    this.#refs.set(reader, ref);
    this.#forgotten.register(reader, ref);
  }

  delete(reader: AnyReader): void {
    this.#named.delete(reader);
    const ref = this.#refs.get(reader);
    if (ref !== undefined) this.#others.delete(ref);
  }

  *[Symbol.iterator](): Iterator<AnyReader> {
    for (const reader of this.#named) {
      // An aborted reader frees its consumer name at once, even if `next` is never called again.
      if (reader.isAborted) this.#named.delete(reader);
      else yield reader;
    }
    for (const ref of this.#others) {
      const reader = ref.deref();
      if (reader !== undefined) yield reader;
    }
  }
}

/** Resolves at the next `notify`, or when `signal` fires. */
async function waitOrAbort(wake: Condition, signal: Signal | undefined): Promise<void> {
  if (signal === undefined) return wake.wait();
  const release = onAbort(signal, () => wake.notify());
  await wake.wait();
  release();
}

type Resolve = (delivery: Delivery | undefined) => void;

function* range(from: number, count: number): Iterable<number> {
  for (let value = from; value < from + count; value += 1) yield value;
}

function contains({ firstNumber, count }: StoredDelivery, number: number): boolean {
  return firstNumber <= number && number < firstNumber + count;
}
