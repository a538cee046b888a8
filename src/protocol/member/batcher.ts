import { assert } from '../../base/assert.ts';
import { bytesEqual } from '../../base/bytes.ts';
import {
  BATCH_OVERHEAD_BYTES,
  batchBytesMax,
  batchedBytes,
  batchFits,
  copyForBatch,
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
 * Puts this member's own application messages into instances. Opens no instance beyond the window of the slowest member that
 * counts (f+1 others may be no further), nor beyond the byte budget: so callers get backpressure.
 */
export class Batcher {
  readonly #limits: Limits;
  readonly #sign: BatchSigner | undefined;
  #pending: (Uint8Array | Packed)[] = [];
  /** Number of entries at the front of `#pending` that are used already. */
  #taken = 0;
  #pendingMessages = 0;
  #pendingBytes = 0;
  /** Own instances at or above the low base, oldest first from `#landed` on: their lengths in bytes. */
  #inFlight: number[];
  #landed = 0;
  #inFlightBytes: number;
  #inFlightFrom: number;
  #nextInstance: number;
  #nextSeq: number;
  #submittedSeq: number;
  /** Messages may only enter instances below this one: too many earlier messages have no index in the total order yet. */
  #closedFrom = Number.POSITIVE_INFINITY;
  /** Messages may only enter instances below `#roomUntil`, and while bytes are left. This holds after `close` too. */
  #roomUntil = Number.POSITIVE_INFINITY;
  #roomBytes = Number.POSITIVE_INFINITY;
  /** Whether it takes no more messages. */
  #isClosed: boolean;
  /** The next mark, until it is sent. */
  #mark: Uint8Array | undefined;
  /** The next END, until it is sent. */
  #ending: Uint8Array | undefined;
  /** The successors that sent or pending ENDs name. */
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

  /** Whether application messages, a mark or the END wait for room in the window. */
  get hasPending(): boolean {
    return this.#pending.length > this.#taken || this.#mark !== undefined || this.#ending !== undefined;
  }

  /** Whether an END is pending or was sent. */
  get isEnding(): boolean {
    return this.#ends.length > 0;
  }

  /**
   * Sends a mark in an instance of its own: after messages that leave in the same turn, so that it covers them, and before
   * all that wait for the window. Does nothing if an END is pending or was sent.
   */
  mark(mark: EncodedMark): void {
    if (this.#ends.length === 0) this.#mark = encodeMark(mark);
  }

  /** Holds back messages from this instance on, until the next call. */
  closeFrom(instance: number): void {
    if (!this.#isClosed) this.#closedFrom = instance;
  }

  /** Until the next call, messages may enter instances below `until`, and until they have taken `bytes`. */
  allow(until: number, bytes: number): void {
    this.#roomUntil = until;
    this.#roomBytes = bytes;
  }

  /** Whether it takes no more messages. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Takes no more messages. `closeFrom` no longer holds back those that it has: at the end of an epoch all messages are ordered. */
  close(): void {
    this.#isClosed = true;
    this.#closedFrom = Number.POSITIVE_INFINITY;
  }

  /**
   * Sends an END that names `successor` after all submitted messages: a plain one only once; one with `claims` replaces a
   * pending END, or follows one that was sent.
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

  /** Takes one message and gives it its number. Keeps the reference. @throws UsageError if it is too long, or after `end`. */
  submit(message: Uint8Array): number {
    this.#check(message);
    return this.#enter(message, 1, message.length);
  }

  /**
   * Accepts one or more messages, and returns the number of the last. Copies them, directly into payloads if they fill some.
   * @throws UsageError as `submit`, before accepting any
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

  /** Number of `messages` from `at` on that fill a batch, at least one, and their length in it. */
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
      throw new UsageError('this member has ended its stream: its next message belongs to the next epoch');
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

  /** The next batches: as many of the pending ones as the window above `lowBase` allows. */
  next(lowBase: number): readonly Batch[] {
    this.#forgetBelow(lowBase);
    // Judged before messages take the room, so that they cannot keep a mark waiting. One mark may exceed it.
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
    // Reserves one place for a mark: the messages that fill the window may be waiting for it.
    const places = this.#limits.ordered === true ? this.#limits.window - 1 : this.#limits.window;
    if (this.#nextInstance >= Math.min(lowBase + places, this.#closedFrom)) return undefined;
    const head = this.#pending[this.#taken];
    if (head === undefined) return this.#takeEnd();
    if (this.#nextInstance >= this.#roomUntil || this.#roomBytes <= 0) return undefined;
    if ('payload' in head) return this.#takePacked(head);
    const messages: Uint8Array[] = [];
    let bytes = 0;
    for (let at = this.#taken; at < this.#pending.length; at += 1) {
      const message = this.#pending[at];
      if (message === undefined || 'payload' in message) break;
      const more = bytes + batchedBytes(message);
      if (!batchFits(more, messages.length + 1, this.#limits)) break;
      const first = messages.length === 0 && this.#flying === 0;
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

  /** Joins a packed payload with the packed ones that wait behind it. */
  #takePacked(first: Packed): Draft | undefined {
    let { count } = first;
    let bytes = first.payload.length;
    if (!this.#hasRoom(bytes) && this.#flying > 0) return undefined;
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

  #takeEnd(): Draft | undefined {
    if (this.#ending === undefined) return undefined;
    const payload = this.#ending;
    this.#ending = undefined;
    return this.#add({ payload, count: 0 }, 0, payload.length);
  }

  #add(content: Draft['content'], count: number, bytes: number): Draft {
    const draft = { instance: this.#nextInstance, content, firstSeq: this.#nextSeq };
    this.#nextInstance += 1;
    this.#nextSeq += count;
    // Including the longest seal.
    const grouped = this.#sign !== undefined && isShort(bytes, this.#limits);
    const most = grouped ? bytes + GROUP_BYTES_MAX : bytes;
    this.#inFlight.push(most);
    this.#inFlightBytes += most;
    this.#roomBytes -= most;
    return draft;
  }

  #forgetBelow(lowBase: number): void {
    while (this.#inFlightFrom < lowBase && this.#flying > 0) {
      this.#inFlightBytes -= this.#inFlight[this.#landed] ?? 0;
      this.#landed += 1;
      this.#inFlightFrom += 1;
    }
    // As in `#drop`.
    if (this.#landed * 2 >= this.#inFlight.length) {
      this.#inFlight = this.#inFlight.slice(this.#landed);
      this.#landed = 0;
    }
    if (this.#flying === 0) this.#inFlightFrom = this.#nextInstance;
  }

  /** Number of own instances at or above the low base. */
  get #flying(): number {
    return this.#inFlight.length - this.#landed;
  }
}

/** The definitions named in the ENDs of a restarted member, in order. */
export function endsSaid(self: NodeId, memory: MemberMemory | undefined): readonly Uint8Array[] {
  const open = (memory?.open ?? []).filter(({ sender }) => sender === self);
  const payloads = open
    .sort((a, b) => a.instance - b.instance)
    .flatMap(({ said }) => said.flatMap((message) => (message.kind === 'initial' ? [message.payload] : [])));
  const ends = payloads.flatMap((payload) => successorOf(payload) ?? []);
  return [...(memory?.streams[self]?.ends ?? []), ...ends];
}

/** Lengths of the own payloads that a restarted member has in flight, oldest first. */
export function lengthsInFlight(self: NodeId, memory: MemberMemory | undefined): number[] {
  const own = (memory?.open ?? []).filter(({ sender }) => sender === self);
  const lengths = own.map(({ instance, said }) => {
    const initial = said.find((message) => message.kind === 'initial');
    return { instance, length: initial?.payload.length ?? 0 };
  });
  return lengths.sort((a, b) => a.instance - b.instance).map(({ length }) => length);
}

/** Messages submitted together are packed from this size on; fewer may share an instance with others. */
const PACKED_BYTES_MIN = 4_096;
/** Lists that wait together share an instance up to this length: beyond it, copying them again costs more than an instance. */
const JOINED_BYTES_MAX = 262_144;
/** Bytes of a batch with one empty message. */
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
  /** Application messages in it. */
  readonly count: number;
}

/** The contents of a batch that is not encoded yet: application messages, or a packed payload. */
export interface Draft {
  readonly instance: number;
  readonly content: readonly Uint8Array[] | Packed;
  readonly firstSeq: number;
}

/** Longer batches are signed alone: a signature adds little to them, and they are encoded in place. */
const SHORT_BYTES_MAX = 4_096;

/** Most bytes of a short batch's seal in addition to the signature. */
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
    assert(first !== undefined, 'a run has a batch');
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
