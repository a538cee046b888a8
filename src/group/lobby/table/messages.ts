/** What the members of a sitting broadcast in its group. See `docs/reference/formats/table.md`. */

import { bytesEqualAt, fromHex, toHex } from '../../../base/bytes.ts';
import { ByteReader } from '../../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../../base/codec/byte-writer.ts';
import { SIGNATURE_BYTES } from '../../../base/crypto/digest.ts';
import { RESERVED_PREFIX } from '../../../node/calls/reserved.ts';
import { type Holder, readHolder, readList, readText, writeHolder, writeText } from './sitting.ts';

/** This many of the longest votes fit the smallest `payloadBytes`. */
export const VOTES_MAX = 6;

const FORMAT = 0x85;
const VERSION = 1;
const HASH_BYTES = 32;
const KINDS = ['votes', 'farewell', 'answer', 'choice', 'begin', 'returned', 'signed', 'news'] as const;

export type TableMessage =
  /** Replaces the sender's votes. */
  | { readonly kind: 'votes'; readonly votes: readonly Holder[] }
  | { readonly kind: 'farewell' }
  /** The sender is there for the roll call with this number. A number above the current one asks for another roll call. */
  | { readonly kind: 'answer'; readonly rollCall: number }
  | { readonly kind: 'choice'; readonly plays: boolean }
  /** The sender has waited long enough for the choices of the others. */
  | { readonly kind: 'begin' }
  /** The hash of what the sender's rules have returned. */
  | { readonly kind: 'returned'; readonly hash: string }
  /** The sender's signature of the next sitting. */
  | { readonly kind: 'signed'; readonly signature: Uint8Array }
  /** What the sender's screens say of the last game. It changes nothing in the tally. */
  | { readonly kind: 'news'; readonly text: string };

export function encodeTableMessage(message: TableMessage): Uint8Array {
  const writer = new ByteWriter().raw(RESERVED_PREFIX).u8(FORMAT).u8(VERSION);
  writer.u8(KINDS.indexOf(message.kind) + 1);
  if (message.kind === 'votes') {
    writer.u8(message.votes.length);
    for (const vote of message.votes) writeHolder(writer, vote);
  } else if (message.kind === 'answer') writer.u8(message.rollCall);
  else if (message.kind === 'choice') writer.u8(Number(message.plays));
  else if (message.kind === 'returned') writer.raw(fromHex(message.hash) as Uint8Array);
  else if (message.kind === 'signed') writer.raw(message.signature);
  else if (message.kind === 'news') writeText(writer, message.text);
  return writer.take();
}

/** Returns undefined for the messages of the rules, and for malformed ones. */
export function decodeTableMessage(payload: Uint8Array): TableMessage | undefined {
  if (!bytesEqualAt(RESERVED_PREFIX, payload, 0)) return undefined;
  const reader = new ByteReader(payload, RESERVED_PREFIX.length);
  if (reader.u8() !== FORMAT || reader.u8() !== VERSION) return undefined;
  const message = readBody(reader);
  return reader.end() === undefined ? message : undefined;
}

function readBody(reader: ByteReader): TableMessage | undefined {
  const kind = KINDS[reader.u8() - 1];
  switch (kind) {
    case 'votes':
      return { kind, votes: readList(reader, VOTES_MAX, () => readHolder(reader)) };
    case 'answer':
      return { kind, rollCall: reader.u8() };
    case 'choice': {
      const plays = reader.u8();
      return plays > 1 ? undefined : { kind, plays: plays === 1 };
    }
    case 'returned':
      return { kind, hash: toHex(reader.view(HASH_BYTES)) };
    case 'signed':
      return { kind, signature: reader.copy(SIGNATURE_BYTES) };
    case 'news':
      return { kind, text: readText(reader) };
    default:
      return kind && { kind };
  }
}
