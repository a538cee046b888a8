/**
 * The packets of a broadcaster: `docs/reference/formats/wire.md#packets-of-a-broadcaster`.
 *
 * A link begins with version 1, in which a member offers version 2. With one vote, a packet of version 2 has 64 bytes, up to which
 * V8 allocates an array much faster. Both checksums also cover the settings that members must share, so a member with other settings
 * is refused instead of misunderstood.
 */

import { bytesEqualAt, copyBytes } from '../../base/bytes.ts';
import { ByteReader, readU32 } from '../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../base/codec/byte-writer.ts';
import { FRAME_HEADER_BYTES } from '../../base/codec/frame.ts';
import { FrameCursor, type MessageBounds } from '../../base/codec/frame-cursor.ts';
import type { MemberMessage } from '../../base/codec/message.ts';
import { encodedBytes, FramePacker, frameBytesMax } from '../../base/codec/message-codec.ts';
import { copyDigest, DIGEST_BYTES, type Digest } from '../../base/crypto/digest.ts';
import { type Hashing, PORTABLE_HASHING } from './hashing.ts';

const CHECKSUM_BYTES = 4;
/** Version 1 has the version and two ticks before the body. */
const FIRST_HEAD_BYTES = 1 + 8 + 8;
/** Version 2 has the flags and two ticks behind the body, so that the checksum of the body serves for all peers. */
const TAIL_BYTES = 1 + 4 + 4 + CHECKSUM_BYTES;
const TICK_MAX = 0xffff_ffff;
const TAKES_SHARDS = 1;
/** Added to the author's tick in version 1, as the offer of version 2. Earlier releases only compare and echo ticks. */
const OFFER = 2 ** 48;
/** The length field of a frame does not count itself. */
const LENGTH_BYTES = 4;
/** The messages of a packet may take this much more than `payloadBytes`. The rest of the documented 1 KiB is for the headers. */
const EXTRA_BYTES = 960;
/** The most digests in a DIGESTS message, so that it fits a packet of any `payloadBytes`. */
export const DIGESTS_MAX = 28;
/** Echoed in place of a tick, to a member that has forgotten deliveries which it had reported. */
export const RESTARTED = Number.MAX_SAFE_INTEGER;

/** The messages that one member sends to another in one call of `send`. */
export interface Packet {
  /** The author's tick when it sent the packet. */
  readonly tick: number;
  /** The highest `tick` that the author had received from the recipient, or `RESTARTED`. */
  readonly echoedTick: number;
  readonly messages: readonly MemberMessage[];
  /** Whether the other end of the link knows version 2: the recipient for `encode`, and the author after `decode`. */
  readonly isCurrent: boolean;
  /** Whether the author accepts payloads in shards. Version 1 cannot say so. */
  readonly takesShards: boolean;
}

/** The body of a frame in the codec's buffer, and the checksum of version 2 up to its end. */
interface Body {
  readonly from: number;
  readonly until: number;
  readonly crc: number;
}

/** Encodes and decodes packets, each of which has the body of one frame of messages. */
export class PacketCodec {
  readonly #bounds: MessageBounds;
  readonly #settingsDigest: Uint8Array;
  readonly #hashing: Hashing;
  /** The CRC-32 of the settings' digest and the version. */
  readonly #seed: number;
  readonly #bytesMax: number;
  readonly #frames = new ByteWriter();
  readonly #packer: FramePacker;
  readonly #cursor: FrameCursor;
  /** What `#frames` holds. A message for all peers comes once for each. */
  #packed: readonly MemberMessage[] = [];
  #bodies: Body[] = [];
  /** That of the last vote. Most votes repeat it, and then need no copy. */
  #digest = copyDigest(new Uint8Array(DIGEST_BYTES));

  constructor(bounds: MessageBounds, settingsDigest: Uint8Array, hashing: Hashing = PORTABLE_HASHING) {
    this.#bounds = bounds;
    this.#settingsDigest = settingsDigest;
    this.#hashing = hashing;
    this.#seed = hashing.crc32(Uint8Array.of(...settingsDigest, 2), 0, DIGEST_BYTES + 1);
    this.#bytesMax = FIRST_HEAD_BYTES + frameBytesMax(bounds.limits) + CHECKSUM_BYTES;
    this.#packer = new FramePacker(bounds.epoch, this.#frames);
    this.#cursor = new FrameCursor(bounds);
  }

  /** Returns as many packets as the messages need. Each has a buffer of its own. */
  encode(packet: Packet): Uint8Array<ArrayBuffer>[] {
    if (!isSameList(packet.messages, this.#packed)) this.#pack(packet.messages);
    const isSecond = packet.isCurrent && Math.max(packet.tick, packet.echoedTick) <= TICK_MAX;
    const packets = new Array<Uint8Array<ArrayBuffer>>(this.#bodies.length);
    for (let at = 0; at < packets.length; at += 1) {
      const body = this.#bodies[at] as Body;
      packets[at] = isSecond ? this.#second(body, packet) : this.#first(body, packet);
    }
    return packets;
  }

  /** A transport such as UDP drops a long packet every time, so `payloadBytes` also limits packets of many short messages. */
  #pack(messages: readonly MemberMessage[]): void {
    const bytesMax = this.#bounds.limits.payloadBytes + EXTRA_BYTES;
    this.#packed = messages.slice();
    this.#frames.clear();
    let start = 0;
    for (const message of messages) {
      if (this.#packer.length - start + encodedBytes(message) > bytesMax) {
        this.#packer.finish();
        start = this.#packer.length;
      }
      this.#packer.add(message);
    }
    this.#packer.finish();
    const { bytes, length } = this.#frames;
    this.#bodies = [];
    for (let at = 0; at < length; ) {
      const from = at + FRAME_HEADER_BYTES;
      at += LENGTH_BYTES + readU32(bytes, at);
      this.#bodies.push({ from, until: at, crc: this.#hashing.crc32(bytes, from, at, this.#seed) });
    }
  }

  #first({ from, until }: Body, { tick, echoedTick }: Packet): Uint8Array<ArrayBuffer> {
    const end = FIRST_HEAD_BYTES + until - from;
    const writer = new ByteWriter(end + CHECKSUM_BYTES);
    writer.u8(1).u64(Math.min(OFFER + tick, RESTARTED));
    writer.u64(echoedTick).raw(this.#frames.bytes.subarray(from, until));
    return writer.u32(this.#firstChecksum(writer.bytes, end)).takeWhole() as Uint8Array<ArrayBuffer>;
  }

  #second({ from, until, crc }: Body, { tick, echoedTick, takesShards }: Packet): Uint8Array<ArrayBuffer> {
    const frames = this.#frames.bytes;
    const tail = 1 + until - from;
    const packet = new Uint8Array(tail + TAIL_BYTES);
    // A view of a few bytes costs more than this loop.
    if (tail < 128) for (let at = 1; at < tail; at += 1) packet[at] = frames[from + at - 1] as number;
    else packet.set(frames.subarray(from, until), 1);
    packet[0] = 2;
    packet[tail] = takesShards ? TAKES_SHARDS : 0;
    writeU32(packet, tail + 1, tick);
    writeU32(packet, tail + 5, echoedTick);
    writeU32(packet, tail + 9, this.#hashing.crc32(packet, tail, tail + 9, crc));
    return packet;
  }

  #firstChecksum(bytes: Uint8Array, end: number): number {
    return readU32(this.#hashing.sha256(this.#settingsDigest, bytes.subarray(0, end)), 0);
  }

  /** Returns undefined unless `input` is a valid packet. The result does not refer to `input`, which a transport may reuse. */
  decode(input: unknown): Packet | undefined {
    const bytes = bytesIn(input);
    if (bytes === undefined || bytes.length > this.#bytesMax) return undefined;
    if (bytes[0] === 2) return this.#decodeSecond(bytes);
    return bytes[0] === 1 ? this.#decodeFirst(bytes) : undefined;
  }

  #decodeFirst(bytes: Uint8Array): Packet | undefined {
    const end = bytes.length - CHECKSUM_BYTES;
    if (end < FIRST_HEAD_BYTES || readU32(bytes, end) !== this.#firstChecksum(bytes, end)) return undefined;
    const reader = new ByteReader(bytes.subarray(1, FIRST_HEAD_BYTES));
    const [tick, echoedTick] = [reader.u64(), reader.u64()];
    const messages = reader.end() === undefined ? this.#read(bytes, FIRST_HEAD_BYTES, end) : undefined;
    const ticks = { tick: withoutOffer(tick), echoedTick: withoutOffer(echoedTick) };
    return messages && { ...ticks, messages, isCurrent: tick >= OFFER, takesShards: false };
  }

  #decodeSecond(bytes: Uint8Array): Packet | undefined {
    const tail = bytes.length - TAIL_BYTES;
    if (tail < 1 || (bytes[tail] as number) > TAKES_SHARDS) return undefined;
    if (readU32(bytes, tail + 9) !== this.#hashing.crc32(bytes, 1, tail + 9, this.#seed)) return undefined;
    const messages = this.#read(bytes, 1, tail);
    if (messages === undefined) return undefined;
    const [tick, echoedTick] = [readU32(bytes, tail + 1), readU32(bytes, tail + 5)];
    return { tick, echoedTick, messages, isCurrent: true, takesShards: bytes[tail] === TAKES_SHARDS };
  }

  /** The messages do not refer to `bytes`. */
  #read(bytes: Uint8Array, from: number, until: number): readonly MemberMessage[] | undefined {
    const cursor = this.#cursor;
    if (cursor.open(bytes, from, until) !== undefined) return undefined;
    // An empty array would grow to 17 places at its first `push`.
    const messages = new Array<MemberMessage>(cursor.count);
    for (let count = 0; cursor.next(); count += 1) {
      const { vote } = cursor;
      if (vote === undefined) messages[count] = detached(cursor.message() as MemberMessage);
      else {
        const { kind, sender, instance, at } = vote;
        const body = { kind, digest: this.#digestAt(bytes, at) };
        messages[count] = { kind: 'instance', sender, instance, body };
      }
    }
    return messages;
  }

  #digestAt(bytes: Uint8Array, at: number): Digest {
    if (!bytesEqualAt(this.#digest, bytes, at)) this.#digest = copyDigest(bytes, at);
    return this.#digest;
  }
}

/** The same message with copies of its bytes. */
function detached(message: MemberMessage): MemberMessage {
  if (message.kind === 'status') return message;
  const { sender, instance, body } = message;
  if (body.kind === 'initial' || body.kind === 'payload')
    return {
      kind: 'instance',
      sender,
      instance,
      body: { kind: body.kind, payload: copyBytes(body.payload) },
    };
  const fields = Object.entries(body).map(([name, value]) => [
    name,
    value instanceof Uint8Array ? copyBytes(value) : value,
  ]);
  return { ...message, body: Object.fromEntries(fields) };
}

const withoutOffer = (tick: number): number => (tick >= OFFER && tick !== RESTARTED ? tick - OFFER : tick);

function writeU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

function isSameList(one: readonly MemberMessage[], other: readonly MemberMessage[]): boolean {
  if (one.length !== other.length) return false;
  for (let at = 0; at < one.length; at += 1) if (one[at] !== other[at]) return false;
  return true;
}

/** Returns undefined unless the value is binary data. `instanceof` alone would refuse the arrays of another frame or test context. */
export function bytesIn(value: unknown): Uint8Array | undefined {
  // Reading `buffer` of a short array makes V8 allocate one.
  if (ArrayBuffer.isView(value) && value instanceof Uint8Array) return value;
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  const isBuffer = Object.prototype.toString.call(value) === '[object ArrayBuffer]';
  return isBuffer ? new Uint8Array(value as ArrayBuffer) : undefined;
}
