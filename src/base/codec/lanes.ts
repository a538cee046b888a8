/**
 * The messages by which a relay shares a reader's line among its senders. `docs/reference/formats/envelope.md` is the specification.
 * The Worker has a generated copy of this file, so it imports nothing.
 */

const ascii = (text: string): number[] => Array.from(text, (letter) => letter.charCodeAt(0));

/** The first bytes of the messages that only a relay sends, and only to a connection that has sent a card. */
export const MARKER = 3;
export const PIECE = 4;
export const ROOM_FULL = 5;
export const MARKER_BYTES = 13;
/** Where a marker has the relay's time in milliseconds. */
export const MARKER_TIME_AT = 5;
/** A marker that has only zeros from here on may wait for its reader's next message. */
export const MARKER_USE_AT = 9;
export const PIECE_HEADER_BYTES = 3;
export const FIRST_PIECE = 1;
export const LAST_PIECE = 2;
/** A longer envelope is never cut. This is the longest that a relay takes by default. */
export const PIECED_BYTES_MAX = 65_570;
/** The least length of a piece that is not the last. */
export const PIECE_BYTES_MIN = 2_730;
export const SITE_BYTES = 16;

const CARD_HEADER = ascii('\x01\x00quorumcast/lanes/1\0');
const KEY_BYTES = 32;
const SIGNATURE_BYTES = 64;
/** A roster has only the start of each key. */
const PREFIX_BYTES = 16;
const ROSTER_MAX = 64;

/** Whose packets a connection wants, and who it is. */
export interface Card {
  /** The joined prefixes of the keys that get a share of their own. */
  readonly roster: Uint8Array;
  readonly proof?: Proof | undefined;
}

export interface Proof {
  readonly publicKey: Uint8Array;
  /** Stands for the URL by which the signer has reached the relay. */
  readonly site: Uint8Array;
  /** Of `laneStatement`. */
  readonly signature: Uint8Array;
}

export function rosterOf(keys: readonly Uint8Array[]): Uint8Array {
  return Uint8Array.from(keys.flatMap((key) => [...key.subarray(0, PREFIX_BYTES)]));
}

/** Only the last part of the path counts, since a proxy may change the rest. */
export function laneStatement(path: string, site: Uint8Array, roster: Uint8Array): Uint8Array {
  const room = path.slice(path.lastIndexOf('/') + 1);
  return Uint8Array.of(...ascii(`quorumcast/relay-lane/1\0${room}\0`), ...site, ...roster);
}

/** Returns the whole probe. */
export function encodeCard({ roster, proof }: Card): Uint8Array {
  const signed = proof ? [...proof.publicKey, ...proof.site, ...proof.signature] : [];
  return Uint8Array.of(...CARD_HEADER, roster.length / PREFIX_BYTES, ...roster, ...signed);
}

/** Returns views of the probe; undefined if it is no card. The signature is not checked. */
export function decodeCard(probe: Uint8Array): Card | undefined {
  const count = probe[CARD_HEADER.length];
  if (count === undefined || count > ROSTER_MAX || CARD_HEADER.some((byte, at) => probe[at] !== byte))
    return undefined;
  const keyAt = CARD_HEADER.length + 1 + count * PREFIX_BYTES;
  const [siteAt, signatureAt] = [keyAt + KEY_BYTES, keyAt + KEY_BYTES + SITE_BYTES];
  const roster = probe.subarray(CARD_HEADER.length + 1, keyAt);
  if (probe.length === keyAt) return { roster };
  if (probe.length !== signatureAt + SIGNATURE_BYTES) return undefined;
  const [publicKey, site] = [probe.subarray(keyAt, siteAt), probe.subarray(siteAt, signatureAt)];
  return { roster, proof: { publicKey, site, signature: probe.subarray(signatureAt) } };
}

/** Returns the first place of a key in a roster; undefined if it has none. */
export function placeIn(roster: Uint8Array, key: Uint8Array): number | undefined {
  const prefix = key.subarray(0, PREFIX_BYTES);
  for (let at = 0; at < roster.length; at += PREFIX_BYTES)
    if (prefix.every((byte, offset) => roster[at + offset] === byte)) return at / PREFIX_BYTES;
  return undefined;
}
