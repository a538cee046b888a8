/**
 * The path of an application's message from `broadcast` to the driver: validation, backpressure, idempotency
 * keys, and the promises that resolve as the message becomes durable, delivered, ordered and certified.
 *
 * Invariants:
 * - Sequence numbers follow the order of submission, without gaps.
 * - An idempotency key becomes durable together with its message, and a key that is still remembered never
 *   causes a second broadcast.
 * - An error marked `definite` means that nothing was sent.
 *
 * Limits: messages that wait for the send window may take `pendingBytesMax`; a key has at most 256
 * characters.
 */

import { toHex } from '../../base/bytes.ts';
import { checkCall, SIGNAL_ONLY } from '../../base/call-options.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { isBytes } from '../../base/realm.ts';
import type { Signal } from '../../base/signal.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { Consumers } from './consumers.ts';
import type { CallerRecord, NodeLog } from './log.ts';
import { type Platform, reworded } from './members.ts';
import { MessageCopier } from './message-copier.ts';
import type {
  Broadcast,
  BroadcastManyOptions,
  BroadcastOptions,
  BroadcastRange,
  Delivery,
  OrderedDelivery,
} from './node.ts';
import { type KeyUse, PendingBroadcasts } from './pending-broadcasts.ts';
import type { NodePolicy } from './policy.ts';
import { noRecord, type Receipt } from './record.ts';
import { checkNotReserved } from './reserved.ts';
import { bytesOfText } from './text.ts';
import { abortError, Condition, ignoreUnhandledClose, withSignal } from './wait.ts';

/** Longest idempotency key, characters. */
const KEY_LENGTH_MAX = 256;
/** Memory of a waiting message in addition to its bytes. */
export const PENDING_OVERHEAD_BYTES = 64;

/** The methods of the record that a publisher uses. */
interface Certifying {
  /** Speeds up signing, because a checkpoint will soon be needed. */
  hurry(): void;
  whenCertified(index: number, signal?: Signal): Promise<unknown>;
  receipt(index: number, signal?: Signal): Promise<Receipt>;
}

/** Options of `Publisher`. */
export interface PublisherOptions {
  readonly self: NodeId;
  /** The publisher of the previous epoch, whose pending calls this one takes over. */
  readonly previous?: Publisher | undefined;
  /** This member's name, which unlike its id stays the same in later epochs. */
  readonly name: string;
  /** The sequence number of this member's last message before startup; 0 if there is none. */
  readonly lastSeq: number;
  readonly limits: Limits;
  /** How many bytes of messages may wait for the send window before `broadcast` rejects. */
  readonly pendingBytesMax: number;
  /** Whether this member accepts a message. */
  readonly accepts: (candidate: { readonly sender: NodeId; readonly payload: Uint8Array }) => boolean;
  readonly policy?: Pick<NodePolicy, 'checkNew' | 'earlierUse'> | undefined;
  /** Throws if the messages exceed this member's quota. Undefined without `keepMs`. */
  readonly quota?: { checkNew(messages: readonly Uint8Array[]): void } | undefined;
  readonly log: NodeLog;
  readonly platform: Platform;
  readonly consumers: Consumers;
  /**
   * The readers of the total order, used to wait for a message's index; undefined if the cluster has no
   * order.
   */
  readonly ordered: Consumers | undefined;
  /** The record that issues receipts; undefined if the cluster has none. */
  readonly record: Certifying | undefined;
  readonly pending: () => { readonly messages: number; readonly bytes: number };
  /** Passes a message to the member. Returns its number. */
  readonly submit: (payload: Uint8Array) => number;
  /** Passes several messages to the member. Returns the number of the last. Copies them. */
  readonly submitMany: (payloads: readonly Uint8Array[]) => number;
  /** Waits for the delivery of an own message. Default: awaits the promise. In virtual time it must advance the clock. */
  readonly wait?: (<Value>(delivered: Promise<Value>, seq: number) => Promise<Value>) | undefined;
}

/**
 * Broadcasts this node's own messages.
 *
 * `broadcast` checks a message and submits it to the `Driver`. The call resolves when the driver reports through
 * `accepted` that the message is durable, or later if the caller asked to wait for more. `close` rejects the calls that
 * are not accepted yet. A repeated idempotency key that is still known sends nothing again.
 */
export class Publisher {
  readonly #options: Omit<PublisherOptions, 'previous'>;
  readonly #own: PendingBroadcasts;
  readonly #wake: Condition;
  /**
   * The calls of `fail` in all epochs of this process. Those before `#firstFailure` are from earlier epochs, and do not
   * apply to new messages that reuse the same sequence numbers.
   */
  readonly #failures: { readonly fromSeq: number; readonly error: QuorumcastError }[];
  readonly #firstFailure: number;
  readonly #copier = new MessageCopier();
  #lastSeq: number;
  /** The latest run of messages that `drained` does not wait for: those after `after`, up to `last`. */
  #excluded = { after: 0, last: 0 };
  #closed = false;

  constructor({ previous, ...options }: PublisherOptions) {
    this.#options = options;
    this.#own = previous === undefined ? new PendingBroadcasts() : previous.#own;
    this.#wake = previous === undefined ? new Condition() : previous.#wake;
    this.#failures = previous === undefined ? [] : previous.#failures;
    this.#firstFailure = this.#failures.length;
    this.#lastSeq = options.lastSeq;
  }

  /** The number of the last message submitted; 0 if none was. */
  get lastSeq(): number {
    return this.#lastSeq;
  }

  broadcast(payload: Uint8Array | string, options: BroadcastOptions): Promise<Broadcast> {
    try {
      return this.#begin(payload, options);
    } catch (error) {
      return ignoreUnhandledClose(Promise.reject(error));
    }
  }

  #begin(payload: Uint8Array | string, options: BroadcastOptions): Promise<Broadcast> {
    checkBroadcast(options);
    const { signal, idempotencyKey: key, waitFor } = options;
    if (signal?.aborted === true) throw definite(abortError(signal, 'the broadcast'));
    this.#check(payload, key, options);
    const message = messageBytes(payload);
    if (key !== undefined || signal !== undefined || (waitFor ?? 'accepted') !== 'accepted') {
      return ignoreUnhandledClose(this.#follow(message, message === payload, options));
    }
    // The common case needs a single promise.
    const bytes = this.#admit(message, message === payload);
    const seq = this.#options.submit(bytes);
    this.#lastSeq = seq;
    return this.#own.add(seq, 1, this.#broadcast(seq, bytes, undefined, false));
  }

  /**
   * Validates a new message, and returns bytes that will not change. They are copied if `isLent`, which means
   * that the caller may reuse its buffer.
   */
  #admit(message: Uint8Array, isLent: boolean): Uint8Array {
    this.#checkNew([message]);
    return isLent ? this.#copier.copy(message) : message;
  }

  async #follow(
    message: Uint8Array,
    isLent: boolean,
    { signal, idempotencyKey: key, waitFor }: BroadcastOptions,
  ): Promise<Broadcast> {
    const use = key === undefined ? undefined : { key, digest: this.#options.platform.digestOf(message) };
    const known = use && this.#known(use);
    // A duplicate is not submitted again, so its bytes need no validation or copy.
    const bytes = known === undefined ? this.#admit(message, isLent) : message;
    const seq = known?.seq ?? this.#options.submit(bytes);
    if (known === undefined) this.#lastSeq = seq;
    const broadcast = this.#broadcast(seq, bytes, use?.digest, known !== undefined);
    const accepted = known?.accepted ?? this.#own.add(seq, 1, broadcast, use && [use]);
    await withSignal(accepted, signal, 'the broadcast');
    const asked = signal === undefined ? {} : { signal };
    try {
      if (waitFor === 'delivered') await broadcast.delivered(asked);
      if (waitFor === 'ordered') await broadcast.ordered(asked);
      if (waitFor === 'certified') await this.#certified(seq, asked);
    } catch (error) {
      if (known === undefined || !isDropped(error)) throw error;
    }
    return broadcast;
  }

  async broadcastMany(
    payloads: readonly (Uint8Array | string)[],
    options: BroadcastManyOptions,
  ): Promise<BroadcastRange> {
    checkBroadcastMany(payloads, options);
    const { signal, idempotencyKeys: keys } = options;
    if (signal?.aborted === true) throw definite(abortError(signal, 'the broadcast'));
    for (const [at, payload] of payloads.entries()) this.#check(payload, keys?.[at], options);
    const messages = payloads.map(messageBytes);
    const { self } = this.#options;
    const lastBefore = this.#lastSeq;
    const { last, firstSeq, seqs, accepted } =
      keys === undefined ? this.#submitAll(messages) : this.#submitKeyed(messages, keys);
    await withSignal(accepted, signal, 'the broadcast');
    const wait =
      (what: Stage) =>
      (asked?: Asked): Promise<void> =>
        this.#until(
          this.#waitFor(last, asked, what).then(() => undefined),
          last,
        );
    const [delivered, ordered] = [wait('delivered'), wait('ordered')];
    const certified = (asked?: Asked): Promise<void> => this.#certified(last, asked);
    const asked = signal === undefined ? {} : { signal };
    try {
      if (options.waitFor === 'delivered') await delivered(asked);
      if (options.waitFor === 'ordered') await ordered(asked);
      if (options.waitFor === 'certified') await certified(asked);
    } catch (error) {
      if (last > lastBefore || !isDropped(error)) throw error;
    }
    return {
      sender: self,
      firstSeq,
      count: messages.length,
      delivered,
      ordered,
      certified,
      get seqs() {
        return seqs();
      },
    };
  }

  #submitAll(messages: readonly Uint8Array[], uses?: readonly KeyUse[]): Submission {
    this.#checkNew(messages);
    const last = this.#options.submitMany(messages);
    this.#lastSeq = last;
    const firstSeq = last - messages.length + 1;
    return {
      last,
      firstSeq,
      seqs: () => messages.map((_, i) => firstSeq + i),
      accepted: this.#own.add(last, messages.length, undefined, uses),
    };
  }

  /** Submits the messages whose idempotency keys have not been used before. */
  #submitKeyed(messages: readonly Uint8Array[], keys: readonly string[]): Submission {
    const fresh = new Map<string, KeyUse & { readonly message: Uint8Array }>();
    const known = messages.map((message, i) => {
      const key = keys[i] ?? '';
      const use = { key, digest: this.#options.platform.digestOf(message), message };
      const earlier = fresh.get(key);
      if (earlier !== undefined && earlier.digest !== use.digest) throw conflict(key, 'in this list');
      const before = this.#known(use);
      if (before === undefined) fresh.set(key, earlier ?? use);
      return before;
    });
    const uses = [...fresh.values()];
    const added =
      uses.length === 0
        ? undefined
        : this.#submitAll(
            uses.map(({ message }) => message),
            uses,
          );
    const seqOf = new Map(uses.map(({ key }, i) => [key, (added?.firstSeq ?? 0) + i]));
    const seqs = known.map((before, i) => before?.seq ?? seqOf.get(keys[i] ?? '') ?? 0);
    return {
      last: seqs.reduce((most, seq) => Math.max(most, seq), 0),
      firstSeq: seqs[0] ?? 0,
      seqs: () => seqs,
      accepted: Promise.all([added?.accepted, ...known.map((before) => before?.accepted)]),
    };
  }

  /** The message that was broadcast under this key, durable or pending. */
  used(key: string): { readonly seq: number; readonly digest: string } | undefined {
    const pending = this.#own.pendingKey(key);
    if (pending !== undefined) return { seq: pending.seq, digest: pending.digest };
    const stored = this.#options.log.keyOf(key);
    return stored && { seq: stored.seq, digest: toHex(stored.digest) };
  }

  /** The records that make the keys of own messages durable with them. */
  keyRecords(firstSeq: number, count: number): Iterable<CallerRecord> {
    return this.#own.keyRecords(firstSeq, count);
  }

  accepted(firstSeq: number, count: number): void {
    this.#own.accept(firstSeq, count);
    if (this.#own.size === 0) this.#wake.notify();
  }

  /** Rejects the calls that are not accepted, and all present and later waits for this member's messages from `fromSeq` on. */
  fail(fromSeq: number, error: QuorumcastError): void {
    const { self, consumers, ordered } = this.#options;
    this.#failures.push({ fromSeq, error });
    this.#own.abandon(error);
    this.#wake.notify();
    for (const waiting of [consumers, ordered]) waiting?.onKnown(self, fromSeq, Number.POSITIVE_INFINITY);
  }

  /** @throws QuorumcastError if `fail` was called for this message */
  #refuseFailed(seq: number): void {
    const failure = this.#failures.find(({ fromSeq }, at) => at >= this.#firstFailure && fromSeq <= seq);
    if (failure !== undefined) throw failure.error;
  }

  /** `drained` will not wait for the last `count` messages, unless a later one needs them. */
  excludeFromDrain(count: number): void {
    const before = this.#lastSeq - count;
    const { after, last } = this.#excluded;
    this.#excluded = { after: last === before ? after : before, last: this.#lastSeq };
  }

  /** The last message for which `drained` waits. */
  get drainSeq(): number {
    return this.#excluded.last === this.#lastSeq ? this.#excluded.after : this.#lastSeq;
  }

  /** Resolves when every own message is delivered here, except those of `excludeFromDrain`. */
  async drained(signal: Signal | undefined): Promise<void> {
    while (this.#own.size > 0 && !this.#closed && this.drainSeq === this.#lastSeq)
      await withSignal(this.#wake.wait(), signal, 'draining');
    const seq = this.drainSeq;
    if (seq === 0) return;
    const { consumers, name } = this.#options;
    this.#refuseFailed(seq);
    if (await consumers.delivered(name, seq, signal)) return;
    this.#refuseFailed(seq);
    if (signal?.aborted === true) throw abortError(signal, 'draining');
    throw new QuorumcastError('ERR_CLOSED', 'the node closed before all its messages were delivered here', {
      hint: 'it resumes with the accepted ones after the next start',
      definite: false,
      retryable: true,
    });
  }

  /**
   * Rejects all pending broadcasts and returns their number. `sure` means that they are certain not to have
   * become durable.
   */
  close(sure: boolean): number {
    this.#closed = true;
    this.#wake.notify();
    const hint = sure
      ? 'it was not broadcast: repeat it once the node runs again'
      : 'repeat it with the same idempotency key once the node runs again';
    return this.#own.abandon(
      new QuorumcastError('ERR_CLOSED', 'the node closed before this message was durable', {
        hint,
        definite: sure,
        retryable: true,
      }),
    );
  }

  /** Refuses payloads that are too long before it copies them. */
  #check(payload: Uint8Array | string, key: string | undefined, { waitFor }: BroadcastOptions): void {
    const { limits } = this.#options;
    const bytes = lengthOf(payload, limits.payloadBytes);
    // A repeated message may have been accepted under the higher limit of an earlier epoch.
    if (bytes > limits.payloadBytes && (key === undefined || this.used(key) === undefined)) {
      throw new QuorumcastError(
        'ERR_PAYLOAD_TOO_LARGE',
        `${typeof payload === 'string' ? `a text of ${payload.length} characters` : `a message of ${bytes} bytes`} is over this cluster's limit of ${limits.payloadBytes} bytes`,
        {
          hint: 'split it, or raise limits.payloadBytes in the next epoch: `quorumcast cluster propose --payload-bytes SIZE`, or `cluster next` without a total order',
        },
      );
    }
    if (waitFor === 'ordered' && this.#options.ordered === undefined) throw noOrder();
    if (waitFor === 'certified' && this.#options.record === undefined) throw noRecord();
  }

  #checkNew(messages: readonly Uint8Array[]): void {
    const { pending, pendingBytesMax, accepts, policy, quota } = this.#options;
    policy?.checkNew(messages);
    quota?.checkNew(messages);
    if (!messages.every((payload) => accepts({ sender: this.#options.self, payload }))) {
      throw usage(
        "this node's own `validate` refuses the message: no member would vote for it",
        'nothing was broadcast; a refused message would hold up all later ones of this node',
      );
    }
    let bytes = (messages.length - 1) * PENDING_OVERHEAD_BYTES;
    for (const { length } of messages) bytes += length;
    if (messages.length > 1 && bytes > pendingBytesMax) {
      throw new QuorumcastError(
        'ERR_PAYLOAD_TOO_LARGE',
        `a list of ${messages.length} messages (${bytes} bytes) is over this node's limit of ${pendingBytesMax}`,
        { hint: 'split it into shorter lists, or raise `limits.pendingBytes` of this node' },
      );
    }
    const waiting = pending();
    const waitingBytes = waiting.bytes + waiting.messages * PENDING_OVERHEAD_BYTES;
    // Never refuse a single message if no other is waiting: otherwise one above the limit could never be sent.
    if (waiting.messages + messages.length > 1 && waitingBytes + bytes > pendingBytesMax) {
      throw new QuorumcastError(
        'ERR_BACKLOG_FULL',
        `${waiting.messages} messages (${waiting.bytes} bytes) are already waiting for room in the send window`,
        {
          hint: 'send more slowly; if this continues, `quorumcast status` shows which members are missing',
          retryable: true,
        },
      );
    }
  }

  /** An earlier use of the key, durable or on its way. @throws QuorumcastError if it had other bytes. */
  #known({ key, digest }: KeyUse): { readonly seq: number; readonly accepted: Promise<unknown> } | undefined {
    const pending = this.#own.pendingKey(key);
    const logged = pending === undefined ? this.#options.log.keyOf(key) : undefined;
    const forgotten = (pending ?? logged) === undefined ? this.#options.policy?.earlierUse(key) : undefined;
    const stored = logged ?? forgotten;
    const earlier = pending?.digest ?? (logged && toHex(logged.digest)) ?? forgotten?.digestPrefix;
    if (earlier === undefined) return undefined;
    if (!digest.startsWith(earlier)) {
      const seq = pending?.seq ?? stored?.seq;
      throw conflict(key, `message ${seq}, ${earlier.slice(0, 8)}`);
    }
    if (pending !== undefined) return pending;
    return stored && { seq: stored.seq, accepted: Promise.resolve() };
  }

  /** Creates the result of a broadcast. `bytes` must not change, because their digest is computed lazily. */
  #broadcast(seq: number, bytes: Uint8Array, digest: string | undefined, duplicate: boolean): Broadcast {
    const { digestOf } = this.#options.platform;
    return new AcceptedBroadcast(
      { sender: this.#options.self, seq, bytes, digest, duplicate, digestOf },
      this.#await,
    );
  }

  readonly #await: Awaiting = {
    delivered: (seq, asked) =>
      this.#until(reworded(this.#waitFor(seq, asked, 'delivered'), this.#options.platform), seq),
    ordered: (seq, asked) =>
      this.#until(reworded(this.#waitFor(seq, asked, 'ordered'), this.#options.platform), seq),
    certified: (seq, asked) =>
      this.#fromRecord(seq, asked, (record, index) => record.receipt(index, asked?.signal)),
  };

  /** Waits until a signed checkpoint covers the message, without building a receipt. */
  #certified(seq: number, asked: Asked): Promise<void> {
    return this.#fromRecord(
      seq,
      asked,
      async (record, index) => void (await record.whenCertified(index, asked?.signal)),
    );
  }

  #fromRecord<Value>(
    seq: number,
    asked: Asked,
    ask: (record: Certifying, index: number) => Promise<Value>,
  ): Promise<Value> {
    const { record } = this.#options;
    if (record === undefined) return Promise.reject(noRecord());
    record.hurry();
    const ordered = this.#waitFor(seq, asked, 'ordered') as Promise<OrderedDelivery>;
    return this.#until(
      ordered.then(({ index }) => ask(record, index)),
      seq,
    );
  }

  #until<Value>(waiting: Promise<Value>, seq: number): Promise<Value> {
    return this.#options.wait?.(waiting, seq) ?? ignoreUnhandledClose(waiting);
  }

  async #waitFor(seq: number, asked: Asked = {}, what: Stage): Promise<Delivery> {
    checkCall(what, asked, SIGNAL_ONLY);
    const { signal } = asked;
    const consumers = what === 'ordered' ? this.#options.ordered : this.#options.consumers;
    if (consumers === undefined) throw noOrder();
    this.#refuseFailed(seq);
    let delivery: Delivery | undefined;
    try {
      delivery = await consumers.awaitDelivery(this.#options.name, seq, signal);
    } catch (error) {
      if (!isDropped(error)) throw error;
      throw new QuorumcastError(error.code, error.message, {
        hint: `it was broadcast, so do not send it under another key; ${error.hint}`,
        definite: false,
      });
    }
    this.#refuseFailed(seq);
    if (delivery !== undefined) return delivery;
    const noun = what === 'ordered' ? 'index in the order' : 'delivery';
    if (signal?.aborted === true) throw abortError(signal, `waiting for the ${noun} of message ${seq}`);
    throw new QuorumcastError('ERR_CLOSED', `the node closed before message ${seq} was ${what} here`, {
      hint: 'it is accepted: the node resumes it after the next start',
      definite: false,
      retryable: true,
    });
  }
}

/** Submitted messages: their sequence numbers, and a promise that resolves when all are durable. */
interface Submission {
  readonly seqs: () => readonly number[];
  readonly firstSeq: number;
  /** The highest sequence number among the messages. */
  readonly last: number;
  readonly accepted: Promise<unknown>;
}

type Asked = { readonly signal?: Signal } | undefined;
type Stage = 'delivered' | 'ordered';
type Awaited = (seq: number, asked: Asked) => Promise<Delivery>;

/** How to wait for the delivery of an own message. */
interface Awaiting {
  readonly delivered: Awaited;
  readonly ordered: Awaited;
  readonly certified: (seq: number, asked: Asked) => Promise<Receipt>;
}

/** A group words this error in its own way. */
export class NoOrderError extends QuorumcastError {}

/** The error for calls that need the total order in a cluster that has none. */
export function noOrder(): QuorumcastError {
  return new NoOrderError('ERR_USAGE', 'this cluster has no total order', {
    hint: 'messages are ordered only per sender; enable the total order with `cluster init --ordered`, or with `cluster next --ordered` for a running cluster',
  });
}

/** The result of one broadcast. */
class AcceptedBroadcast implements Broadcast {
  readonly sender: NodeId;
  readonly seq: number;
  readonly duplicate: boolean;
  readonly #bytes: Uint8Array;
  readonly #digestOf: Platform['digestOf'];
  readonly #await: Awaiting;
  #digest: string | undefined;

  constructor(
    about: {
      readonly sender: NodeId;
      readonly seq: number;
      readonly bytes: Uint8Array;
      readonly digest: string | undefined;
      readonly duplicate: boolean;
      readonly digestOf: Platform['digestOf'];
    },
    awaited: Awaiting,
  ) {
    this.sender = about.sender;
    this.seq = about.seq;
    this.duplicate = about.duplicate;
    this.#bytes = about.bytes;
    this.#digestOf = about.digestOf;
    this.#digest = about.digest;
    this.#await = awaited;
  }

  /**
   * Keeps Vue from wrapping this in a proxy, through which private fields cannot be read. A string tag would too, but tests
   * would then find this unequal to a plain object.
   */
  get __v_skip(): boolean {
    return true;
  }

  get digest(): string {
    this.#digest ??= this.#digestOf(this.#bytes);
    return this.#digest;
  }

  // A getter that returns a closure, so that it also works when destructured:
  // `const { seq, delivered } = await node.broadcast(…)`.
  get delivered(): Broadcast['delivered'] {
    return (asked) => this.#await.delivered(this.seq, asked);
  }

  get ordered(): Broadcast['ordered'] {
    return (asked) => this.#await.ordered(this.seq, asked) as ReturnType<Broadcast['ordered']>;
  }

  get certified(): Broadcast['certified'] {
    return (asked) => this.#await.certified(this.seq, asked);
  }
}

/**
 * The length of a message: exact if it exceeds `max`, otherwise at most `max`. Does not encode short texts, since a code unit
 * takes at most three bytes.
 * @throws QuorumcastError ERR_USAGE
 */
function lengthOf(payload: Uint8Array | string, max: number): number {
  if (typeof payload !== 'string') return messageBytes(payload).length;
  // A UTF-16 code unit takes one to three bytes of UTF-8, so the exact length matters only if those bounds straddle
  // `max`.
  const isClear = 3 * payload.length <= max || payload.length > max;
  return isClear ? payload.length : utf8Bytes(payload);
}

/** The message as bytes. @throws QuorumcastError ERR_USAGE */
export function messageBytes(payload: Uint8Array | string): Uint8Array {
  if (typeof payload === 'string') return bytesOfText(payload);
  if (isBytes(payload)) return checkNotReserved(payload);
  throw usage(
    `a message must be a string or a Uint8Array, not ${payload === null ? 'null' : typeof payload}`,
    'JSON.stringify turns other values into text',
  );
}

/** The checks of a broadcast that do not depend on the cluster. @throws QuorumcastError ERR_USAGE */
export function checkBroadcast(options: BroadcastOptions): void {
  checkCall('broadcast', options, ['idempotencyKey', 'waitFor', 'signal']);
  checkWaitFor(options);
  if (options.idempotencyKey !== undefined) checkKey(options.idempotencyKey);
}

/** As `checkBroadcast`, for a list. */
export function checkBroadcastMany(payloads: readonly unknown[], options: BroadcastManyOptions): void {
  checkCall('broadcastMany', options, ['idempotencyKeys', 'waitFor', 'signal']);
  if (!Array.isArray(payloads) || payloads.length === 0)
    throw usage('broadcastMany requires a non-empty array of messages');
  checkWaitFor(options);
  const { idempotencyKeys: keys } = options;
  if (keys === undefined) return;
  if (!Array.isArray(keys) || keys.length !== payloads.length)
    throw usage('`idempotencyKeys` must have one key for each message');
  for (const key of keys) checkKey(key);
}

function checkWaitFor({ waitFor }: Pick<BroadcastOptions, 'waitFor'>): void {
  if (waitFor !== undefined && !['accepted', 'delivered', 'ordered', 'certified'].includes(waitFor))
    throw usage(
      `waitFor must be 'accepted', 'delivered', 'ordered' or 'certified', not '${String(waitFor)}'`,
    );
}

/** @throws QuorumcastError ERR_USAGE */
function checkKey(key: unknown): void {
  if (typeof key !== 'string' || key.length === 0 || key.length > KEY_LENGTH_MAX) {
    throw usage(`an idempotency key must have 1 to ${KEY_LENGTH_MAX} characters`);
  }
  // A key with a lone surrogate would change when it is written as UTF-8 and read back.
  if (/\p{Surrogate}/u.test(key))
    throw usage('an idempotency key must be well-formed text, without a lone surrogate');
}

/** Whether the log no longer has a message. For a duplicate that means success, since keys outlive messages. */
function isDropped(error: unknown): error is QuorumcastError {
  return error instanceof QuorumcastError && error.code === 'ERR_RETENTION';
}

function conflict(key: string, where: string): QuorumcastError {
  return new QuorumcastError(
    'ERR_IDEMPOTENCY_CONFLICT',
    `key "${key}" was already used for a different message (${where})`,
    {
      hint: 'use a new key for a new message',
    },
  );
}

function usage(message: string, hint = ''): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', message, { hint });
}

/** Marks an error as `definite`, which tells the caller that nothing was sent. */
function definite(error: QuorumcastError): QuorumcastError {
  const { code, message, hint, cause } = error;
  return new QuorumcastError(code, message, { hint, cause, definite: true, retryable: true });
}
