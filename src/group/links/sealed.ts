/** The packets of a session. `docs/reference/formats/group.md` is the specification. */

import { ByteReader } from '../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../base/codec/byte-writer.ts';
import { type Cipher, TAG_BYTES } from './cipher.ts';
import {
  HEAD,
  HELD_BYTES,
  PACKET_KIND,
  PACKET_VERSION,
  SESSION_STATES,
  type SessionState,
} from './packet.ts';
import type { Acknowledgement, SegmentData } from './send-window.ts';
import { readVarint, writeVarint } from './varint.ts';

/** The bits of the first byte in a plaintext. */
const FLAGS = { state: 7, isProbe: 8, hasHeld: 16 } as const;
/** The `held` of a receiver that has read all its segments. */
export const NONE_HELD = new Uint8Array(HELD_BYTES);
const NO_TAG = new Uint8Array(TAG_BYTES);

/** What every packet of a session says. */
interface Report extends Acknowledgement {
  readonly counter: number;
  readonly state: SessionState;
  /** Whether the sender asks for a packet at once. */
  readonly isProbe: boolean;
  /** The position of the sender's log. */
  readonly position: number;
}

/** An authentic packet. */
export interface Opened extends Report {
  /** Whether it was sent after all packets that have arrived so far. Only then are `state` and `position` current. */
  readonly isNewest: boolean;
  /** The number of its segment, and the bytes. Those are empty if it has none, and lent until the next packet is opened. */
  readonly segment: number;
  readonly data: Uint8Array;
}

/** One direction of a session. */
export interface Direction {
  readonly cipher: Cipher;
  readonly key: Uint8Array;
  /** The recipient's id of the session. */
  readonly id: number;
}

/** All packets are built in these. Empty ones have their own, because signs of life can overtake a packet with data. */
const [dataWriter, emptyWriter] = [new ByteWriter(), new ByteWriter()];

/** The packet is lent: the next one of its kind, with or without a segment, overwrites it. */
export function sealPacket(direction: Direction, report: Report, segment?: SegmentData): Uint8Array {
  const { cipher, key, id } = direction;
  const { counter, isProbe, held } = report;
  const writer = segment ? dataWriter : emptyWriter;
  writer.clear();
  writer.u8(PACKET_VERSION).u8(PACKET_KIND.short);
  writer.u16(Math.floor(id / 2 ** 32)).u32(id >>> 0);
  writeVarint(writer, counter);
  const headBytes = writer.length;
  const state = SESSION_STATES.indexOf(report.state);
  const hasHeld = held !== NONE_HELD;
  writer.u8(state + (isProbe ? FLAGS.isProbe : 0) + (hasHeld ? FLAGS.hasHeld : 0));
  writeVarint(writer, report.position);
  writeVarint(writer, report.unread);
  writeVarint(writer, report.newest);
  if (hasHeld) writer.raw(held);
  if (segment !== undefined) writeVarint(writer, segment.number);
  for (const part of segment?.parts ?? []) writer.raw(part);
  const { bytes, length } = writer.raw(NO_TAG);
  cipher.seal(key, counter, bytes.subarray(0, headBytes), bytes.subarray(headBytes, length));
  return bytes.subarray(0, length);
}

/** Returns undefined unless the packet is authentic and has all its fields. `heardCounter` is the highest so far. */
export function openPacket(
  direction: Direction,
  packet: Uint8Array,
  heardCounter: number,
): Opened | undefined {
  const { cipher, key } = direction;
  const reader = new ByteReader(packet, HEAD.counter);
  const counter = readVarint(reader);
  if (reader.error !== undefined || reader.remaining <= TAG_BYTES) return undefined;
  const plain = cipher.open(key, counter, packet.subarray(0, reader.at), packet.subarray(reader.at), true);
  if (plain === undefined) return undefined;
  const first = reader.begin(plain).u8();
  const opened = {
    counter,
    isNewest: counter > heardCounter,
    state: SESSION_STATES[first & FLAGS.state] ?? 'reset',
    isProbe: (first & FLAGS.isProbe) !== 0,
    position: readVarint(reader),
    unread: readVarint(reader),
    newest: readVarint(reader),
    held: (first & FLAGS.hasHeld) === 0 ? NONE_HELD : reader.copy(HELD_BYTES),
    segment: reader.remaining === 0 ? 0 : readVarint(reader),
    data: reader.view(reader.remaining),
  };
  return reader.error === undefined ? opened : undefined;
}
