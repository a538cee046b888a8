/** The messages of `ask`. `docs/reference/formats/ask.md` has the format. */

import { concatBytes } from '../../base/bytes.ts';
import { ByteReader } from '../../base/codec/byte-reader.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import { encodeHead, FIELD_BYTES, readEntries, readTopic } from '../rounds/codec.ts';
import { BLOCK_BYTES, isCanonicalKey, paddedBytes, type Sealed } from './sealing.ts';

/** The longest answer. All members must ignore the same messages, so the format fixes it. */
export const ANSWER_BYTES_MAX = 1_024;

/** What the calls of a round must have in common. */
export interface Terms {
  /** The members that are asked, in ascending order. */
  readonly from: readonly NodeId[];
  readonly sealed: boolean;
}

/** A member's first message in a round. */
export interface Entry {
  readonly type: 'enter';
  readonly terms: Terms;
  /** The sender's public key for this round; empty unless the terms are sealed. */
  readonly key: Uint8Array;
}

export type Answer =
  | { readonly type: 'answer'; readonly text: Uint8Array }
  | ({ readonly type: 'sealed' } & Sealed);

export type AskMessage =
  | Entry
  | Answer
  /** The sender's time is up. */
  | { readonly type: 'late' }
  /** The sender's secret key for this round. */
  | { readonly type: 'key'; readonly key: Uint8Array };

/** On the wire a type is its position in this list, plus one. */
const TYPES = ['enter', 'answer', 'sealed', 'late', 'key'] as const;

export function isSameTerms(a: Terms, b: Terms): boolean {
  return (
    a.sealed === b.sealed && a.from.length === b.from.length && a.from.every((id, at) => id === b.from[at])
  );
}

/** The length of the body of an answer whose text has `textBytes`. */
export function answerBytes(committee: Committee, sealed: boolean, textBytes: number): number {
  return sealed ? FIELD_BYTES + boxBytes(committee) + paddedBytes(textBytes) : textBytes;
}

function boxBytes(committee: Committee): number {
  return FIELD_BYTES * (1 + thresholdsOf(committee).entriesToOpen);
}

export function encodeAsk(topic: string, message: AskMessage): Uint8Array {
  return concatBytes(encodeHead(TYPES.indexOf(message.type) + 1, topic), ...bodyOf(message));
}

function bodyOf(message: AskMessage): readonly Uint8Array[] {
  switch (message.type) {
    case 'enter':
      return [Uint8Array.of(Number(message.terms.sealed)), message.key, Uint8Array.from(message.terms.from)];
    case 'answer':
      return [message.text];
    case 'sealed':
      return [message.salt, message.box, message.text];
    case 'late':
      return [];
    default:
      return [message.key];
  }
}

/** Returns undefined for invalid bytes. The result shares no memory with `bytes`. */
export function decodeAsk(
  bytes: Uint8Array,
  committee: Committee,
): { readonly topic: string; readonly message: AskMessage } | undefined {
  const reader = new ByteReader(bytes);
  const type = TYPES[reader.u8() - 1];
  const topic = readTopic(reader);
  if (type === undefined || topic === undefined) return undefined;
  const message = readBody(type, reader, committee);
  return reader.end() === undefined ? { topic, message } : undefined;
}

function readBody(type: AskMessage['type'], reader: ByteReader, committee: Committee): AskMessage {
  const field = (): Uint8Array => reader.copy(FIELD_BYTES);

  function text(unitBytes: number): Uint8Array {
    const { remaining } = reader;
    if (remaining === 0 || remaining > ANSWER_BYTES_MAX || remaining % unitBytes !== 0)
      reader.fail('out-of-range');
    return reader.copy(remaining);
  }

  switch (type) {
    case 'enter': {
      const flag = reader.u8();
      const sealed = flag === 1;
      const key = reader.copy(sealed ? FIELD_BYTES : 0);
      if (flag > 1 || (sealed && !isCanonicalKey(key))) reader.fail('not-canonical');
      const from = readEntries(reader, committee, () => undefined).map(([member]) => member);
      return { type, terms: { from, sealed }, key };
    }
    case 'answer':
      return { type, text: text(1) };
    case 'sealed':
      return { type, salt: field(), box: reader.copy(boxBytes(committee)), text: text(BLOCK_BYTES) };
    case 'late':
      return { type };
    default:
      return { type, key: field() };
  }
}
