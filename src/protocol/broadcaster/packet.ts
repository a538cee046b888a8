/**
 * The packets of a broadcaster: `docs/reference/formats/broadcaster.md`.
 *
 * With one vote, a packet has less than 64 bytes, up to which V8 allocates an array much faster. The ticks follow the messages, so
 * that all but the last bytes of a packet, and their checksum, serve for all peers.
 */

import { bytesEqualAt, concatBytes, copyBytes } from '../../base/bytes.ts';
import { ByteReader, readU32 } from '../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../base/codec/byte-writer.ts';
import { type Message, messageBytes, readMessage, writeMessage } from './messages.ts';
import { PAYLOAD_BYTES_MAX, type Settings } from './settings.ts';

const VERSION = 3;
const TAG_BYTES = 4;
const HEAD_BYTES = 1 + 2 * TAG_BYTES;
const TICK_BYTES = 5;
const CHECKSUM_BYTES = 4;
const TAIL_BYTES = 2 * TICK_BYTES + CHECKSUM_BYTES;
/** A packet may be this much longer than `payloadBytes`. */
const EXTRA_BYTES = 1_024;
const WORD = 2 ** 32;

/** The messages that one member sends to another in one call of `send`. */
export interface Packet {
  /** The author's tick when it sent the packet. */
  readonly tick: number;
  /** The highest `tick` that the author had received from the recipient. */
  readonly echoedTick: number;
  readonly messages: readonly Message[];
}

/** Why bytes are no packet of this run. Other settings under the same name are `invalid`. */
export type Refusal = 'invalid' | 'other-name' | 'other-version';

/** A packet, and its checksum up to the ticks. */
interface Template {
  readonly bytes: Uint8Array;
  readonly crc: number;
}

export class PacketCodec {
  readonly #settings: Settings;
  readonly #nameTag: Uint8Array;
  readonly #head: Uint8Array;
  readonly #reader = new ByteReader(new Uint8Array(0));
  /** The last messages that were encoded, and their packets. Most go to all peers. */
  #packed: readonly Message[] = NONE;
  #templates: readonly Template[] = NONE;

  constructor(settings: Settings) {
    this.#settings = settings;
    this.#nameTag = settings.nameDigest.slice(0, TAG_BYTES);
    this.#head = concatBytes(Uint8Array.of(VERSION), this.#nameTag, settings.digest.slice(0, TAG_BYTES));
  }

  /**
   * Passes as many packets to `emit` as the messages need. Each has a buffer of its own. Neither the packets nor the list of messages
   * may change before `forget`.
   */
  encode({ tick, echoedTick, messages }: Packet, emit: (packet: Uint8Array<ArrayBuffer>) => void): void {
    const isNew = !isSameList(messages, this.#packed);
    if (isNew) this.#pack(messages);
    for (const { bytes, crc } of this.#templates) {
      const packet = isNew ? bytes : copyBytes(bytes);
      const [tail, end] = [packet.length - TAIL_BYTES, packet.length - CHECKSUM_BYTES];
      writeTick(packet, tail, tick);
      writeTick(packet, tail + TICK_BYTES, echoedTick);
      writeU32(packet, end, this.#settings.hashing.crc32(packet, tail, end, crc));
      emit(packet as Uint8Array<ArrayBuffer>);
    }
  }

  forget(): void {
    this.#packed = NONE;
    this.#templates = NONE;
  }

  /** A transport such as UDP drops a long packet every time, so `payloadBytes` also limits packets of many short messages. */
  #pack(messages: readonly Message[]): void {
    const { payloadBytes, hashing } = this.#settings;
    const templates: Template[] = [];
    for (let [from, until] = [0, 0]; from < messages.length; from = until) {
      let length = HEAD_BYTES + TAIL_BYTES;
      for (; until < messages.length; until += 1) {
        const more = length + messageBytes(messages[until] as Message);
        if (until > from && more > payloadBytes + EXTRA_BYTES) break;
        length = more;
      }
      const writer = new ByteWriter(length).raw(this.#head);
      for (let at = from; at < until; at += 1) writeMessage(writer, messages[at] as Message);
      templates.push({ bytes: writer.bytes, crc: hashing.crc32(writer.bytes, 0, writer.length) });
    }
    this.#packed = messages;
    this.#templates = templates;
  }

  /** The result does not refer to `bytes`, which a transport may reuse. */
  decode(bytes: Uint8Array): Packet | Refusal {
    const { payloadBytes, hashing } = this.#settings;
    const [tail, end] = [bytes.length - TAIL_BYTES, bytes.length - CHECKSUM_BYTES];
    if (tail <= HEAD_BYTES) return 'invalid';
    // Earlier versions have other checksums.
    if (bytes[0] === 1 || bytes[0] === 2) return 'other-version';
    if (bytes.length > PACKET_BYTES_MAX || readU32(bytes, end) !== hashing.crc32(bytes, 0, end))
      return 'invalid';
    if (!bytesEqualAt(this.#head, bytes, 0)) {
      if (bytes[0] !== VERSION) return 'other-version';
      return bytesEqualAt(this.#nameTag, bytes, 1) ? 'invalid' : 'other-name';
    }
    const messages = bytes.length <= payloadBytes + EXTRA_BYTES && this.#read(bytes, tail);
    if (!messages) return 'invalid';
    return { tick: readTick(bytes, tail), echoedTick: readTick(bytes, tail + TICK_BYTES), messages };
  }

  #read(bytes: Uint8Array, until: number): readonly Message[] | undefined {
    const reader = this.#reader.begin(bytes, HEAD_BYTES, until);
    let messages: Message[] | undefined;
    while (reader.remaining > 0) {
      const message = readMessage(reader, this.#settings);
      if (message === undefined || reader.error !== undefined) return undefined;
      // An empty array would grow to 17 places at its first `push`.
      if (messages === undefined) messages = [message];
      else messages.push(message);
    }
    return messages;
  }
}

const NONE: readonly never[] = [];
/** With any settings. */
const PACKET_BYTES_MAX = PAYLOAD_BYTES_MAX + EXTRA_BYTES;

function readTick(bytes: Uint8Array, at: number): number {
  return (bytes[at] as number) * WORD + readU32(bytes, at + 1);
}

function writeTick(bytes: Uint8Array, at: number, tick: number): void {
  bytes[at] = tick / WORD;
  writeU32(bytes, at + 1, tick);
}

function writeU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

function isSameList(one: readonly Message[], other: readonly Message[]): boolean {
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
