/** The packets of a group's links. `docs/reference/formats/group.md` is the specification. */

import { concatBytes } from '../../base/bytes.ts';
import { LOG_ID_BYTES } from '../../base/codec/handshake.ts';
import { DIGEST_BYTES, SIGNATURE_BYTES } from '../../base/crypto/digest.ts';
import { KEY_BYTES } from '../../base/crypto/ed25519.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { EXCHANGE_KEY_BYTES, FIRST_OVERHEAD_BYTES, SECOND_OVERHEAD_BYTES } from './noise.ts';

/** The first byte of every packet. */
export const PACKET_VERSION = 1;
/** The second byte. `mismatch` is the response to a request from a member with other settings. */
export const PACKET_KIND = { request: 1, response: 2, mismatch: 3, short: 5 } as const;
/** The range of the option `packetBytes`. Noise allows no longer messages. */
export const PACKET_BYTES_MIN = 512;
export const PACKET_BYTES_MAX = 65_535;

/** Counters, positions and ids have six bytes, most significant first, so that they fit into a number. */
const NUMBER_BYTES = 6;

export function readNumber(bytes: Uint8Array, at: number): number {
  let value = 0;
  for (let i = 0; i < NUMBER_BYTES; i += 1) value = value * 256 + (bytes[at + i] ?? 0);
  return value;
}

function writeNumber(bytes: Uint8Array, at: number, value: number): void {
  for (let i = NUMBER_BYTES - 1, rest = value; i >= 0; i -= 1, rest = Math.floor(rest / 256))
    bytes[at + i] = rest % 256;
}

/** The settings that a `mismatch` describes, each by the first bytes of a hash. */
export const SETTINGS = ['name', 'members', 'f', 'payloadBytes'] as const;
export const SETTING_HASH_BYTES = 8;
/** What a unanimous group hashes in the place of f. */
export const UNANIMOUS = 'unanimous';

/** A group without an order inverts the hash of `payloadBytes`, so that a `mismatch` tells the two settings apart. */
export function withOtherOrder(hash: Uint8Array): Uint8Array {
  return hash.map((byte) => ~byte);
}

/** What a member says of itself in a handshake. */
export interface Introduction {
  /** The highest wire version that it supports. */
  readonly wireVersion: number;
  readonly logId: Uint8Array;
  /** The public key for private messages to it. */
  readonly messageKey: Uint8Array;
}

const INTRODUCTION_BYTES = 1 + LOG_ID_BYTES + EXCHANGE_KEY_BYTES;

export function encodeIntroduction({ wireVersion, logId, messageKey }: Introduction): Uint8Array {
  return concatBytes(Uint8Array.of(wireVersion), logId, messageKey);
}

/** The length of the handshake packet guarantees that of `bytes`. */
export function decodeIntroduction(bytes: Uint8Array): Introduction {
  return {
    wireVersion: bytes[0] ?? 0,
    logId: bytes.subarray(1, 1 + LOG_ID_BYTES),
    messageKey: bytes.subarray(1 + LOG_ID_BYTES),
  };
}

/** A packet of the handshake, without its signature. */
export interface Handshake {
  readonly kind: number;
  /** The Ed25519 keys of the sender and the recipient. Members with other settings may disagree on names and ids. */
  readonly from: Uint8Array;
  readonly to: Uint8Array;
  /** The digest of the sender's group. */
  readonly digest: Uint8Array;
  /** Rises with each new request of a member. The other kinds repeat the stamp of the request. */
  readonly stamp: number;
  /** The request's ephemeral key comes first in every kind, so a response belongs to one request. */
  readonly body: Uint8Array;
}

const FROM_AT = 2;
const TO_AT = FROM_AT + KEY_BYTES;
const DIGEST_AT = TO_AT + KEY_BYTES;
const STAMP_AT = DIGEST_AT + DIGEST_BYTES;
const BODY_AT = STAMP_AT + NUMBER_BYTES;
const BODY_BYTES: Readonly<Record<number, number>> = {
  [PACKET_KIND.request]: FIRST_OVERHEAD_BYTES + INTRODUCTION_BYTES,
  [PACKET_KIND.response]: EXCHANGE_KEY_BYTES + SECOND_OVERHEAD_BYTES + INTRODUCTION_BYTES,
  [PACKET_KIND.mismatch]: EXCHANGE_KEY_BYTES + SETTINGS.length * SETTING_HASH_BYTES,
};
const SIGNING_TAG = encodeUtf8('quorumcast/group-link/1\0');

/** Returns the packet up to its signature. */
export function encodeHandshake({ kind, from, to, digest, stamp, body }: Handshake): Uint8Array {
  const head = Uint8Array.of(PACKET_VERSION, kind);
  const unsigned = concatBytes(head, from, to, digest, new Uint8Array(NUMBER_BYTES), body);
  writeNumber(unsigned, STAMP_AT, stamp);
  return unsigned;
}

/** The bytes that the sender of a handshake packet signs. */
export function statementOf(unsigned: Uint8Array): Uint8Array {
  return concatBytes(SIGNING_TAG, unsigned);
}

/** A handshake packet as it has arrived. All fields are views of `packet`. */
export interface SignedHandshake extends Handshake {
  readonly packet: Uint8Array;
  readonly unsigned: Uint8Array;
  readonly signature: Uint8Array;
}

/** Returns undefined unless the packet has the length of its kind. Does not verify the signature. */
export function decodeHandshake(packet: Uint8Array): SignedHandshake | undefined {
  const kind = packet[1] ?? 0;
  const end = packet.length - SIGNATURE_BYTES;
  if (end - BODY_AT !== BODY_BYTES[kind]) return undefined;
  return {
    kind,
    from: packet.subarray(FROM_AT, TO_AT),
    to: packet.subarray(TO_AT, DIGEST_AT),
    digest: packet.subarray(DIGEST_AT, STAMP_AT),
    stamp: readNumber(packet, STAMP_AT),
    body: packet.subarray(BODY_AT, end),
    packet,
    unsigned: packet.subarray(0, end),
    signature: packet.subarray(end),
  };
}

/** How many segments may be sent beyond the first one that the receiver has not read. */
export const WINDOW_SEGMENTS = 128;

/** The length of an acknowledgement's bitmap, which has one bit for each segment of the window. */
export const HELD_BYTES = WINDOW_SEGMENTS / 8;

/** The offsets in the unencrypted head of a session's packet. */
export const HEAD = { session: 2, counter: 8 } as const;
/** The most that a session's packet adds to its data. Usually it adds about `SHORT_OVERHEAD_BYTES`. */
export const SEALED_OVERHEAD_BYTES = 72;
export const SHORT_OVERHEAD_BYTES = 36;

/**
 * What a side says of a session, by its code. It goes from `opening` to `admitted`, when the other side's log is
 * acceptable, and then to `active`. The remaining states end the session, and name the reason.
 */
export const SESSION_STATES = [
  'opening',
  'admitted',
  'active',
  'shutting-down',
  'reset',
  'state-lost',
  'state-rolled-back',
] as const;
export type SessionState = (typeof SESSION_STATES)[number];
