import { unreachable } from '../assert.ts';
import type { Limits } from '../committee/limits.ts';
import { DIGEST_BYTES } from '../crypto/digest.ts';
import { encodeUtf8 } from '../utf8.ts';
import { ByteWriter } from './byte-writer.ts';
import { answerBytesMax, codedBytes, writeCoded } from './coded-codec.ts';
import {
  COUNT_AT,
  FRAME_HEADER_BYTES,
  FRAME_KIND,
  FRAME_MESSAGES_MAX,
  MESSAGES_AT,
  RESYNC,
  RUN_MAX,
  TAG,
  WIRE_VERSION,
} from './frame.ts';
import { FRAME_HEAD_BYTES, roomAround } from './headroom.ts';
import type { CatchUpMessage, InstanceMessage, MemberMessage, VoteKind } from './message.ts';

/** A message that is a vote. */
type Vote = Extract<MemberMessage, { readonly kind: 'instance' }> & { readonly body: VoteBody };
type VoteBody = Extract<InstanceMessage, { readonly kind: VoteKind }>;
type AboutInstance = Exclude<MemberMessage, { readonly kind: 'status' }>;

/** The offset of the vote count in the header that consecutive votes share: after the tag, sender and instance. */
const VOTES_AT = 11;
/** Frame overhead in addition to the payload of the largest message: epoch, count, tag, sender, instance, length. */
const FRAME_OVERHEAD_BYTES = 2 + 4 + 2 + 1 + 2 + 8 + 4;
/** Votes are packed up to this many bytes a frame. */
const FRAME_BYTES_TARGET = 65_536;
/** The same before a requested payload. Only a whole frame counts, and on a narrow line a reload would lose many seconds of it. */
const RESPONSE_BYTES_TARGET = 4_096;

/** The longest frame (its length field's value) that members of a cluster with these limits may send. */
export function frameBytesMax(limits: Limits): number {
  return Math.max(FRAME_BYTES_TARGET, answerBytesMax(limits)) + FRAME_OVERHEAD_BYTES;
}

/** The header of a frame whose body has this many bytes. */
export function beginFrame(kind: number, bodyBytes: number): ByteWriter {
  return new ByteWriter(FRAME_HEADER_BYTES + bodyBytes)
    .u32(bodyBytes + 2)
    .u8(WIRE_VERSION)
    .u8(kind);
}

/** A frame with a text; undefined if it exceeds the maximum length. */
export function textFrame(kind: number, text: string, limits: Limits): Uint8Array | undefined {
  const body = encodeUtf8(text);
  if (body.length + FRAME_HEADER_BYTES > frameBytesMax(limits)) return undefined;
  return beginFrame(kind, body.length).raw(body).take();
}

/**
 * Packs messages for one peer into complete frames: many votes per frame, but at most one payload. Consecutive votes of one
 * kind, for consecutive instances of one sender, share their header.
 */
export class FramePacker {
  readonly #epoch: number;
  readonly #writer: ByteWriter;
  #frameAt = 0;
  #count = 0;
  /**
   * The last run (votes for consecutive instances that share a header): kind (undefined: none), sender, next
   * instance, number of votes, and the offset of that number.
   */
  #kind: VoteKind | undefined;
  #sender = 0;
  #next = 0;
  #votes = 0;
  #votesAt = 0;

  /** `epoch`: of the cluster definition, u32. `writer`: where to append. */
  constructor(epoch: number, writer = new ByteWriter()) {
    this.#epoch = epoch;
    this.#writer = writer;
  }

  /** Bytes packed so far. */
  get length(): number {
    return this.#writer.length;
  }

  /** Adds a message. Begins a new frame if the present one is full. */
  add(message: MemberMessage): void {
    const vote = isVote(message);
    const goesOn = vote && this.#continuesRun(message);
    const size = goesOn ? DIGEST_BYTES : encodedBytes(message);
    const isResponse = message.kind === 'instance' && message.body.kind === 'payload';
    if (
      this.#count === 0 ||
      this.#count === FRAME_MESSAGES_MAX ||
      this.#writer.length - this.#frameAt + size > (isResponse ? RESPONSE_BYTES_TARGET : FRAME_BYTES_TARGET)
    ) {
      this.#close();
      this.#open();
    }
    this.#count += 1;
    if (vote) this.#addVote(message);
    else {
      this.#kind = undefined;
      writeMessage(this.#writer, message);
    }
  }

  #addVote(vote: Vote): void {
    const writer = this.#writer;
    if (this.#continuesRun(vote)) {
      this.#votes += 1;
      writer.raw(vote.body.digest).patchU8(this.#votesAt, this.#votes);
    } else {
      this.#kind = vote.body.kind;
      this.#sender = vote.sender;
      this.#votes = 1;
      this.#votesAt = writer.length + VOTES_AT;
      writeMessage(writer, vote);
    }
    this.#next = vote.instance + 1;
    if (this.#votes === RUN_MAX) this.#kind = undefined;
  }

  /** Whether the vote can share the previous votes' header: it has the same kind and sender, and the next instance. */
  #continuesRun({ sender, instance, body }: Vote): boolean {
    return sender === this.#sender && instance === this.#next && body.kind === this.#kind;
  }

  /** Completes the frames in place, in the caller's writer. */
  finish(): void {
    this.#close();
  }

  /** All frames since the last call, as one array; empty if there are none. */
  take(): Uint8Array {
    this.#close();
    return this.#writer.take();
  }

  /** As `take`, but writes to `target` from `at` on, which must have room for `length` bytes. */
  takeInto(target: Uint8Array, at: number): void {
    this.#close();
    this.#writer.takeInto(target, at);
  }

  #open(): void {
    this.#frameAt = this.#writer.length;
    this.#kind = undefined;
    openFrame(this.#writer, this.#epoch);
  }

  #close(): void {
    if (this.#count === 0) return;
    closeFrame(this.#writer, this.#frameAt, this.#count);
    this.#count = 0;
  }
}

/**
 * Encodes a frame with one message, to be shared by many peers. A long payload is copied only once, or not at all if it
 * is this member's own INITIAL and its buffer has room reserved for the frame header. For short messages use
 * `FramePacker`.
 */
export function encodeFrame(epoch: number, message: MemberMessage): Uint8Array {
  // Write the frame's header into the room reserved before the payload, to avoid a copy. Each payload has only one
  // INITIAL, so the header is never overwritten with other bytes while a link still uses it.
  if (message.kind === 'instance' && message.body.kind === 'initial') {
    const { payload } = message.body;
    const whole = roomAround(payload);
    if (whole !== undefined) {
      const head = new ByteWriter(FRAME_HEAD_BYTES);
      openFrame(head, epoch);
      writeHead(head, message);
      closeFrame(head, 0, 1, payload.length);
      head.takeInto(whole, 0);
      return whole;
    }
  }
  const writer = new ByteWriter(MESSAGES_AT + encodedBytes(message));
  openFrame(writer, epoch);
  writeMessage(writer, message);
  closeFrame(writer, 0, 1);
  return writer.takeWhole();
}

/** Length of `message` in a frame; for a vote, including the header of a new run. */
export function encodedBytes(message: MemberMessage): number {
  if (message.kind === 'status') return 1 + 1 + 2 + 8 * message.bases.length;
  if (message.kind === 'closing') return 11;
  if (message.kind === 'history') return message.body.kind === 'count' ? 19 : 11;
  if (message.kind === 'catch-up') return 11 + catchUpBytes(message.body);
  const { body } = message;
  switch (body.kind) {
    case 'initial':
    case 'payload':
      return 11 + 4 + body.payload.length;
    case 'dispersal':
    case 'shard':
      return 11 + codedBytes(body);
    case 'pull':
      return 11 + DIGEST_BYTES;
    default:
      return VOTES_AT + 1 + DIGEST_BYTES;
  }
}

/** Writes one message. */
function writeMessage(writer: ByteWriter, message: MemberMessage): void {
  if (message.kind === 'status') {
    writer
      .u8(TAG.status)
      .u8(message.resync ? RESYNC : 0)
      .u16(message.bases.length);
    for (const base of message.bases) writer.u64(base);
    return;
  }
  writeHead(writer, message);
  if (message.kind === 'closing') return;
  if (message.kind === 'history') {
    if (message.body.kind === 'count') writer.u64(message.body.messages);
    return;
  }
  if (message.kind === 'catch-up') {
    writeCatchUp(writer, message.body);
    return;
  }
  const { body } = message;
  switch (body.kind) {
    case 'initial':
    case 'payload':
      writer.raw(body.payload);
      return;
    case 'echo':
    case 'ready':
    case 'done':
      writer.u8(1).raw(body.digest);
      return;
    case 'pull':
      writer.raw(body.digest);
      return;
    case 'dispersal':
    case 'shard':
      writeCoded(writer, body);
      return;
    default:
      unreachable(body);
  }
}

function catchUpBytes(body: CatchUpMessage): number {
  if (body.kind === 'fetch-hash') return 2;
  if (body.kind === 'hash') return 3 + body.hash.length + body.digests.length;
  return 6 + (body.kind === 'fetch' ? 0 : body.digests.length);
}

function writeCatchUp(writer: ByteWriter, body: CatchUpMessage): void {
  if (body.kind === 'fetch') writer.u16(body.count).u32(body.bytes);
  else if (body.kind === 'fetch-hash') writer.u16(body.count);
  else if (body.kind === 'hash')
    writer
      .u16(body.digests.length / DIGEST_BYTES)
      .u8(body.hash.length > 0 ? 1 : 0)
      .raw(body.hash)
      .raw(body.digests);
  else
    writer
      .u16(body.digests.length / DIGEST_BYTES)
      .u32(body.bytes)
      .raw(body.digests);
}

export function isVote(message: MemberMessage): message is Vote {
  if (message.kind !== 'instance') return false;
  const { kind } = message.body;
  return kind === 'echo' || kind === 'ready' || kind === 'done';
}

/** Writes a message except its payload or digest. */
function writeHead(writer: ByteWriter, { sender, instance, body }: AboutInstance): void {
  writer.u8(TAG[body.kind]).u16(sender).u64(instance);
  if (body.kind === 'initial' || body.kind === 'payload') writer.u32(body.payload.length);
}

function openFrame(writer: ByteWriter, epoch: number): void {
  writer.u32(0).u8(WIRE_VERSION).u8(FRAME_KIND.messages).u32(epoch).u16(0);
}

/**
 * Writes the length and number of messages of the frame that began at `at`. `more`: number of its bytes that are stored
 * elsewhere.
 */
function closeFrame(writer: ByteWriter, at: number, count: number, more = 0): void {
  writer.patchU32(at, writer.length - at - 4 + more);
  writer.patchU16(at + COUNT_AT, count);
}
