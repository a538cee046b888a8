import { assert } from '../../base/assert.ts';
import { bytesEqual } from '../../base/bytes.ts';
import {
  BATCH_OVERHEAD_BYTES,
  batchBytesMax,
  batchedBytes,
  batchFits,
  copyForBatch,
  deliveredMessages,
  encodeBatch,
  encodeGroup,
  GROUP_MAX,
  joinBatches,
  SEAL_BYTES_MAX,
} from '../../base/codec/batch.ts';
import { encodeEnd, type StreamClaim, successorOf } from '../../base/codec/end.ts';
import { type EncodedMark, encodeMark } from '../../base/codec/mark.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import { SIGNATURE_BYTES } from '../../base/crypto/digest.ts';
import { UsageError } from '../../base/quorumcast-error.ts';
import type { MemberMemory } from './options.ts';
import type { BatchSigner } from './proof.ts';

/**
 * Packs this member's application messages into batches, one per broadcast instance, and applies flow
 * control. No instance is opened beyond the send window or the byte budget, so callers get backpressure. The
 * window starts at the *low base*: the (f+1)-th lowest progress that members have reported in this stream, so
 * f slow or faulty members cannot block it.
 */
export class Batcher {
  readonly #limits: Limits;
  readonly #sign: BatchSigner | undefined;
  #pending: (Uint8Array | Packed)[] = [];
  /** Number of entries at the front of `#pending` that are used already. */
  #taken = 0;
  #pendingMessages = 0;
  #pendingBytes = 0;
  /**
   * The payload sizes of this member's instances that still occupy the send window, oldest first. Entries before
   * index `#landed` have left the window.
   */
  #inFlight: number[];
  #landed = 0;
  #inFlightBytes: number;
  #inFlightFrom: number;
  #nextInstance: number;
  #nextSeq: number;
  #submittedSeq: number;
  /**
   * Messages may enter only instances below this one, because too many earlier messages are still unordered.
   */
  #closedFrom = Number.POSITIVE_INFINITY;
  /**
   * The backlog limit: messages may enter only instances below `#roomUntil`, and only while `#roomBytes` is
   * positive. It also applies after `close`.
   */
  #roomUntil = Number.POSITIVE_INFINITY;
  #roomBytes = Number.POSITIVE_INFINITY;
  /** Whether new messages are refused, because the epoch is ending. */
  #isClosed: boolean;
  /** The mark that is waiting to be sent. */
  #mark: Uint8Array | undefined;
  /** The END that is waiting to be sent. */
  #ending: Uint8Array | undefined;
  /** The digests of the next cluster definitions that sent or pending ENDs name. */
  readonly #ends: Uint8Array[];

  /**
   * `sign`: writes this member's signature into its batches. `next`: where a restarted member continues. `inFlight`: the
   * lengths of its undelivered payloads, oldest first. `ends`: the definitions named in the ENDs that it has sent.
   */
  constructor(
    limits: Limits,
    sign: BatchSigner | undefined,
    next = FIRST,
    inFlight: readonly number[] = [],
    ends: readonly Uint8Array[] = [],
  ) {
    this.#ends = [...ends];
    this.#isClosed = ends.length > 0;
    this.#limits = limits;
    this.#sign = sign;
    this.#nextInstance = next.nextInstance;
    this.#nextSeq = next.nextSeq;
    this.#submittedSeq = next.nextSeq;
    this.#inFlight = [...inFlight];
    this.#inFlightBytes = inFlight.reduce((sum, length) => sum + length, 0);
    this.#inFlightFrom = next.nextInstance - inFlight.length;
  }

  /** Application messages waiting for room in the window, and their bytes. */
  get pending(): { readonly messages: number; readonly bytes: number } {
    return { messages: this.#pendingMessages, bytes: this.#pendingBytes };
  }

  /** The application messages that wait for room in the window, oldest first. */
  pendingMessages(): readonly Uint8Array[] {
    return this.#pending
      .slice(this.#taken)
      .flatMap((entry) => ('payload' in entry ? deliveredMessages(entry.payload) : [entry]));
  }

  /**
   * Whether anything waits for room in the send window: application messages, a mark, or the END that
   * closes this member's stream.
   */
  get hasPending(): boolean {
    return this.#pending.length > this.#taken || this.#mark !== undefined || this.#ending !== undefined;
  }

  /** Whether an END is pending or was sent. */
  get isEnding(): boolean {
    return this.#ends.length > 0;
  }

  /**
   * Queues a mark, which gets an instance of its own. It follows the messages that are sent in the same turn,
   * so that it covers them, and overtakes those that wait for the window. Does nothing once an END is pending
   * or sent.
   */
  mark(mark: EncodedMark): void {
    if (this.#ends.length === 0) this.#mark = encodeMark(mark);
  }

  /**
   * Keeps application messages out of this instance and all later ones, until the next call. This is backpressure for
   * when too many earlier messages are still unordered.
   */
  closeFrom(instance: number): void {
    if (!this.#isClosed) this.#closedFrom = instance;
  }

  /**
   * Sets the backlog limit: until the next call, messages may enter only instances below `until`, and only until they
   * have used up `bytes`.
   */
  allow(until: number, bytes: number): void {
    this.#roomUntil = until;
    this.#roomBytes = bytes;
  }

  /** Whether new messages are refused, because the epoch is ending. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * Refuses further messages. Queued messages are no longer held back by `closeFrom`, because the end of an
   * epoch orders all messages.
   */
  close(): void {
    this.#isClosed = true;
    this.#closedFrom = Number.POSITIVE_INFINITY;
  }

  /**
   * Queues an END that names `successor`, to be sent after all submitted messages. An END without `claims` is
   * sent only once. An END with `claims` (about members that are given up) replaces a pending END, or follows
   * one that was sent.
   */
  end(successor: Uint8Array, claims: readonly StreamClaim[] = []): void {
    const last = this.#ends.at(-1);
    if (last !== undefined && (claims.length === 0 || bytesEqual(last, successor))) return;
    this.#ends.push(successor);
    this.#mark = undefined;
    this.close();
    this.#ending = encodeEnd(successor, claims);
  }

  /** The number of the last submitted message. */
  get lastSeq(): number {
    return this.#submittedSeq - 1;
  }

  /** The number the next instance of this member will have. */
  get nextInstance(): number {
    return this.#nextInstance;
  }

  /**
   * Queues one message without copying it, and returns its sequence number. @throws UsageError if it is too
   * long, or after `end`.
   */
  submit(message: Uint8Array): number {
    this.#check(message);
    return this.#enter(message, 1, message.length);
  }

  /**
   * Queues one or more messages, and returns the last sequence number. The messages are copied, directly into
   * batch payloads if they are large enough together. @throws UsageError as `submit`, before any message is
   * queued
   */
  submitMany(messages: readonly Uint8Array[]): number {
    for (const message of messages) this.#check(message);
    for (let at = 0; at < messages.length; ) {
      const { count, bytes } = this.#fill(messages, at);
      const some = messages.slice(at, at + count);
      if (count > 1 && bytes >= PACKED_BYTES_MIN) {
        this.#enter({ payload: encodeBatch(some), count }, count, bytes - count * EMPTY_BYTES);
      } else for (const message of some) this.#enter(copyForBatch(message), 1, message.length);
      at += count;
    }
    return this.#submittedSeq - 1;
  }

  /** How many of `messages`, starting at index `at`, fit into one batch (at least one), and their encoded size. */
  #fill(messages: readonly Uint8Array[], at: number): { readonly count: number; readonly bytes: number } {
    let count = 0;
    let bytes = 0;
    for (let next = messages[at]; next !== undefined; next = messages[at + count]) {
      const more = bytes + batchedBytes(next);
      if (count > 0 && !batchFits(more, count + 1, this.#limits)) break;
      bytes = more;
      count += 1;
    }
    return { count, bytes };
  }

  #check(message: Uint8Array): void {
    if (this.#isClosed) {
      throw new UsageError(
        'cannot broadcast: this member has ended its stream: its next message belongs to the next epoch',
      );
    }
    if (message.length > this.#limits.payloadBytes) {
      throw new UsageError(
        `a message of ${message.length} bytes is over this cluster's limit of ${this.#limits.payloadBytes}`,
      );
    }
  }

  #enter(entry: Uint8Array | Packed, count: number, bytes: number): number {
    this.#pending.push(entry);
    this.#pendingMessages += count;
    this.#pendingBytes += bytes;
    this.#submittedSeq += count;
    return this.#submittedSeq - 1;
  }

  /** Builds as many batches from the queue as the send window, which starts at `lowBase`, allows. */
  next(lowBase: number): readonly Batch[] {
    this.#forgetBelow(lowBase);
    // Check the byte budget before messages use it up, so that they cannot starve a mark. A mark
    // may exceed the budget, but only one at a time.
    const mayMark = this.#hasRoom(0);
    const drafts: Draft[] = [];
    for (let draft = this.#draft(lowBase); draft !== undefined; draft = this.#draft(lowBase))
      drafts.push(draft);
    if (this.#mark !== undefined && mayMark && this.#nextInstance < lowBase + this.#limits.window) {
      const payload = this.#mark;
      this.#mark = undefined;
      drafts.push(this.#add({ payload, count: 0 }, 0, payload.length));
    }
    return sealed(drafts, this.#sign, this.#limits);
  }

  #draft(lowBase: number): Draft | undefined {
    // Reserve one window slot for a mark: the messages that fill the window may need that mark to
    // be ordered.
    const places = this.#limits.ordered === true ? this.#limits.window - 1 : this.#limits.window;
    if (this.#nextInstance >= Math.min(lowBase + places, this.#closedFrom)) return undefined;
    const head = this.#pending[this.#taken];
    if (head === undefined) return this.#draftEnd();
    if (this.#nextInstance >= this.#roomUntil || this.#roomBytes <= 0) return undefined;
    if ('payload' in head) return this.#draftPacked(head);
    const messages: Uint8Array[] = [];
    let bytes = 0;
    for (let at = this.#taken; at < this.#pending.length; at += 1) {
      const message = this.#pending[at];
      if (message === undefined || 'payload' in message) break;
      const more = bytes + batchedBytes(message);
      if (!batchFits(more, messages.length + 1, this.#limits)) break;
      const first = messages.length === 0 && this.#inFlightCount === 0;
      if (!first && !this.#hasRoom(BATCH_OVERHEAD_BYTES + more)) break;
      bytes = more;
      messages.push(message);
    }
    const count = messages.length;
    if (count === 0) return undefined;
    this.#drop(count);
    this.#pendingMessages -= count;
    for (const message of messages) this.#pendingBytes -= message.length;
    return this.#add(messages, count, bytesOf(messages));
  }

  #hasRoom(bytes: number): boolean {
    return this.#inFlightBytes + bytes <= this.#limits.bytesPerSender;
  }

  /**
   * Drafts one batch from an already encoded payload, merged with as many of the encoded payloads queued behind it as
   * fit.
   */
  #draftPacked(first: Packed): Draft | undefined {
    let { count } = first;
    let bytes = first.payload.length;
    if (!this.#hasRoom(bytes) && this.#inFlightCount > 0) return undefined;
    const payloads = [first.payload];
    for (;;) {
      const next = this.#pending[this.#taken + payloads.length];
      if (next === undefined || !('payload' in next)) break;
      const more = bytes + next.payload.length - BATCH_OVERHEAD_BYTES;
      if (more > JOINED_BYTES_MAX || !this.#hasRoom(more)) break;
      if (!batchFits(more - BATCH_OVERHEAD_BYTES, count + next.count, this.#limits)) break;
      payloads.push(next.payload);
      count += next.count;
      bytes = more;
    }
    this.#drop(payloads.length);
    this.#pendingMessages -= count;
    this.#pendingBytes -= bytes - BATCH_OVERHEAD_BYTES - count * EMPTY_BYTES;
    const payload = payloads.length === 1 ? first.payload : joinBatches(payloads);
    return this.#add({ payload, count }, count, bytes);
  }

  /** Removes entries from the front of the queue. */
  #drop(entries: number): void {
    this.#taken += entries;
    // Removing only when half of the array is used up costs constant time per message.
    if (this.#taken * 2 >= this.#pending.length) {
      this.#pending = this.#pending.slice(this.#taken);
      this.#taken = 0;
    }
  }

  #draftEnd(): Draft | undefined {
    if (this.#ending === undefined) return undefined;
    const payload = this.#ending;
    this.#ending = undefined;
    return this.#add({ payload, count: 0 }, 0, payload.length);
  }

  #add(content: Draft['content'], count: number, bytes: number): Draft {
    const draft = { instance: this.#nextInstance, content, firstSeq: this.#nextSeq };
    this.#nextInstance += 1;
    this.#nextSeq += count;
    // Budget for the largest seal (signature and group proof) that the batch may get.
    const grouped = this.#sign !== undefined && isShort(bytes, this.#limits);
    const most = grouped ? bytes + GROUP_BYTES_MAX : bytes;
    this.#inFlight.push(most);
    this.#inFlightBytes += most;
    this.#roomBytes -= most;
    return draft;
  }

  #forgetBelow(lowBase: number): void {
    while (this.#inFlightFrom < lowBase && this.#inFlightCount > 0) {
      this.#inFlightBytes -= this.#inFlight[this.#landed] ?? 0;
      this.#landed += 1;
      this.#inFlightFrom += 1;
    }
    // Compact only when half of the array is used up, for constant amortized cost.
    if (this.#landed * 2 >= this.#inFlight.length) {
      this.#inFlight = this.#inFlight.slice(this.#landed);
      this.#landed = 0;
    }
    if (this.#inFlightCount === 0) this.#inFlightFrom = this.#nextInstance;
  }

  /** The number of this member's instances that still occupy the send window. */
  get #inFlightCount(): number {
    return this.#inFlight.length - this.#landed;
  }
}

/** The digests of the next cluster definitions that this member's END messages named before a restart, in order. */
export function endsSaid(self: NodeId, memory: MemberMemory | undefined): readonly Uint8Array[] {
  const open = (memory?.open ?? []).filter(({ sender }) => sender === self);
  const payloads = open
    .sort((a, b) => a.instance - b.instance)
    .flatMap(({ said }) => said.flatMap((message) => (message.kind === 'initial' ? [message.payload] : [])));
  const ends = payloads.flatMap((payload) => successorOf(payload) ?? []);
  return [...(memory?.streams[self]?.ends ?? []), ...ends];
}

/** The payload lengths of this member's own instances that were still undelivered at a restart, oldest first. */
export function lengthsInFlight(self: NodeId, memory: MemberMemory | undefined): number[] {
  const own = (memory?.open ?? []).filter(({ sender }) => sender === self);
  const lengths = own.map(({ instance, said }) => {
    const initial = said.find((message) => message.kind === 'initial');
    return { instance, length: initial?.payload.length ?? 0 };
  });
  return lengths.sort((a, b) => a.instance - b.instance).map(({ length }) => length);
}

/**
 * Messages that are submitted together are encoded at once if they total this many bytes. Smaller lists are
 * queued individually, so that they can share an instance with other messages.
 */
const PACKED_BYTES_MIN = 4_096;
/**
 * Queued packed payloads are merged into one instance up to this size. Beyond it, copying costs more than an
 * extra instance.
 */
const JOINED_BYTES_MAX = 262_144;
/** The bytes that each message adds to a batch besides its content. */
const EMPTY_BYTES = batchedBytes(new Uint8Array(0));
const FIRST = { nextInstance: 1, nextSeq: 1 };

/** A batch ready to become an instance. */
export interface Batch {
  readonly instance: number;
  readonly payload: Uint8Array;
  readonly firstSeq: number;
  readonly count: number;
}

/** A payload that only lacks its signature: messages that were submitted together, or an END. */
export interface Packed {
  readonly payload: Uint8Array;
  /** The number of application messages in the payload. */
  readonly count: number;
}

/** The contents of a batch that is not encoded yet: application messages, or a packed payload. */
export interface Draft {
  readonly instance: number;
  readonly content: readonly Uint8Array[] | Packed;
  readonly firstSeq: number;
}

/**
 * The size limit for batches that share one signature. A longer batch is signed alone, because a signature adds
 * little to its cost and it is encoded in place.
 */
const SHORT_BYTES_MAX = 4_096;

/**
 * The maximum bytes that a group signature's Merkle proof adds to a short batch, beyond the signature itself.
 */
const GROUP_BYTES_MAX = SEAL_BYTES_MAX - SIGNATURE_BYTES;

/** Whether a batch of this length shares its signature with other batches. */
export function isShort(bytes: number, limits: Limits): boolean {
  return bytes + GROUP_BYTES_MAX <= Math.min(SHORT_BYTES_MAX, batchBytesMax(limits));
}

/**
 * Encodes and signs the batches of consecutive instances. Neighbouring short ones share a signature, because signing takes
 * longer than everything else for a short batch. They must become durable together or not at all, since the signature covers
 * them all.
 */
export function sealed(
  drafts: readonly Draft[],
  signer: BatchSigner | undefined,
  limits: Limits,
): readonly Batch[] {
  const batches: Batch[] = [];
  while (batches.length < drafts.length) {
    const from = batches.length;
    const group = signer === undefined ? [] : groupFrom(drafts, from, limits);
    const encoded = group.length > 1 ? encodeGroup(group) : [];
    for (const draft of drafts.slice(from, from + Math.max(1, group.length)))
      batches.push(batchOf(draft, encoded[batches.length - from]));
    const [first, ...others] = batches.slice(from);
    assert(first !== undefined, 'a group of batches that are signed together must not be empty');
    if (others.length === 0) signer?.one(first.instance, first.payload);
    else
      signer?.group(
        first.instance,
        [first, ...others].map(({ payload }) => payload),
      );
  }
  return batches;
}

function batchOf({ instance, content, firstSeq }: Draft, encoded: Uint8Array | undefined): Batch {
  if ('payload' in content) return { instance, ...content, firstSeq };
  return { instance, payload: encoded ?? encodeBatch(content), firstSeq, count: content.length };
}

/** The messages of the drafts from `at` on that can share a signature. */
function groupFrom(drafts: readonly Draft[], at: number, limits: Limits): (readonly Uint8Array[])[] {
  const group: (readonly Uint8Array[])[] = [];
  for (const { content } of drafts.slice(at, at + GROUP_MAX)) {
    if ('payload' in content || !isShort(bytesOf(content), limits)) break;
    group.push(content);
  }
  return group;
}

/** Length of a batch with these messages, signed individually. */
export function bytesOf(messages: readonly Uint8Array[]): number {
  let bytes = BATCH_OVERHEAD_BYTES;
  for (const message of messages) bytes += batchedBytes(message);
  return bytes;
}
