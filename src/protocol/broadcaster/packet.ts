import { bytesEqualAt, concatBytes, copyBytes } from '../../base/bytes.ts';
import { ByteReader, readU32 } from '../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../base/codec/byte-writer.ts';
import { FRAME_HEADER_BYTES } from '../../base/codec/frame.ts';
import { decodeMessages, type MessageBounds } from '../../base/codec/frame-cursor.ts';
import type { MemberMessage } from '../../base/codec/message.ts';
import { encodedBytes, FramePacker, frameBytesMax } from '../../base/codec/message-codec.ts';
import { portableSha256 } from '../../base/crypto/digest.ts';

const PACKET_VERSION = 1;
/** The size of a packet's header: the version (u8), the author's tick and the tick that it echoes (u64 each). */
const HEADER_BYTES = 1 + 8 + 8;
const CHECKSUM_BYTES = 4;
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
}

/**
 * Encodes and decodes packets: a header, the body of one frame of messages, and a checksum. The checksum also covers the
 * settings that members must share, so a member with other settings is refused instead of misunderstood.
 */
export class PacketCodec {
  readonly #bounds: MessageBounds;
  readonly #settingsDigest: Uint8Array;
  readonly #packer: FramePacker;

  constructor(bounds: MessageBounds, settingsDigest: Uint8Array) {
    this.#bounds = bounds;
    this.#settingsDigest = settingsDigest;
    this.#packer = new FramePacker(bounds.epoch);
  }

  /** Returns as many packets as the messages need. Each has a buffer of its own. */
  encode({ tick, echoedTick, messages }: Packet): Uint8Array<ArrayBuffer>[] {
    const header = new ByteWriter(HEADER_BYTES).u8(PACKET_VERSION).u64(tick).u64(echoedTick).take();
    const packets: Uint8Array<ArrayBuffer>[] = [];
    for (const body of this.#bodiesOf(messages))
      packets.push(concatBytes(header, body, this.#checksum(header, body)) as Uint8Array<ArrayBuffer>);
    return packets;
  }

  /** A transport such as UDP drops a long packet every time, so `payloadBytes` also limits packets of many short messages. */
  *#bodiesOf(messages: readonly MemberMessage[]): Iterable<Uint8Array> {
    const bytesMax = this.#bounds.limits.payloadBytes + EXTRA_BYTES;
    for (const message of messages) {
      if (this.#packer.length + encodedBytes(message) > bytesMax) yield* this.#takeBodies();
      this.#packer.add(message);
    }
    yield* this.#takeBodies();
  }

  *#takeBodies(): Iterable<Uint8Array> {
    const frames = this.#packer.take();
    for (let at = 0; at < frames.length; ) {
      const end = at + LENGTH_BYTES + readU32(frames, at);
      yield frames.subarray(at + FRAME_HEADER_BYTES, end);
      at = end;
    }
  }

  /** Returns undefined unless `input` is a valid packet. The result does not refer to `input`, which a transport may reuse. */
  decode(input: unknown): Packet | undefined {
    const view = bytesIn(input);
    const bytesMax = HEADER_BYTES + frameBytesMax(this.#bounds.limits) + CHECKSUM_BYTES;
    if (view === undefined || view.length > bytesMax) return undefined;
    const end = view.length - CHECKSUM_BYTES;
    if (end < HEADER_BYTES || !bytesEqualAt(this.#checksum(view.subarray(0, end)), view, end))
      return undefined;
    const reader = new ByteReader(view, 0, HEADER_BYTES);
    const [version, tick, echoedTick] = [reader.u8(), reader.u64(), reader.u64()];
    if (reader.end() !== undefined || version !== PACKET_VERSION) return undefined;
    const decoded = decodeMessages(copyBytes(view.subarray(HEADER_BYTES, end)), this.#bounds);
    return decoded.ok ? { tick, echoedTick, messages: decoded.value } : undefined;
  }

  #checksum(...parts: readonly Uint8Array[]): Uint8Array {
    return portableSha256(this.#settingsDigest, ...parts).subarray(0, CHECKSUM_BYTES);
  }
}

/** Returns undefined unless the value is binary data. Avoids `instanceof`, which refuses the arrays of another frame or test context. */
export function bytesIn(value: unknown): Uint8Array | undefined {
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  const isBuffer = Object.prototype.toString.call(value) === '[object ArrayBuffer]';
  return isBuffer ? new Uint8Array(value as ArrayBuffer) : undefined;
}
