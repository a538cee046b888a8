/**
 * Shorthand: a short, lossless encoding of the messages that a round of the order sends. Marks and STATUS are differences from the
 * last ones on the link. A vote on a mark names the mark, as its difference from the speaker's own, and the reader computes the
 * digest. `docs/reference/formats/shorthand.md` is the specification. This file has what writer and reader have in common.
 */

import type { ByteReader } from '../../../base/codec/byte-reader.ts';
import type { ByteWriter } from '../../../base/codec/byte-writer.ts';
import type { Digest } from '../../../base/crypto/digest.ts';
import { readVarint, writeVarint } from '../varint.ts';

/** The messages of one frame take at most this many bytes in their ordinary encoding, by `encodedBytes`. */
export const EXPANDED_BYTES_MAX = 16_384;

/** How a vote gives its digest: as that of the speaker's last mark, of a similar mark, of the speaker's ECHO, or in full. */
export const FORM = { same: 0, near: 1, echoed: 2, digest: 3 } as const;
/** The usual votes are the byte `SENDERS * form + sender`: an ECHO in the first two forms, and a READY in the third. */
export const SENDERS = 64;
/** The first bytes of all other records. A vote adds its form and its `VOTE_BITS`. */
export const CODE = { vote: 192, mark: 208, status: 209, resync: 210, grant: 211 } as const;
export const VOTE_BITS = { form: 3, isReady: 4, hasInstance: 8 } as const;

/** The bases of a STATUS, or a mark as `round`, `decided`, `ordered`, `seen` and perhaps `expected`. */
export type Numbers = readonly number[];
/** How many numbers of a mark precede `seen`. */
export const SEEN_AT = 3;

/** How many ECHOs and marks of each sender are remembered. */
const SLOTS = 4;

export function slotOf(sender: number, instance: number): number {
  return SLOTS * sender + (instance % SLOTS);
}

/** What has been said in one direction of one session. Writer and reader have equal ones after the same records. */
export class Said {
  mark: Numbers = [];
  bases: Numbers = [];
  /** By sender: the instance of the last vote of each kind. */
  readonly last: { readonly echo: number[]; readonly ready: number[] } = { echo: [], ready: [] };
  /** By `slotOf`: the ECHOs to which no vote has referred yet. */
  readonly echoed: ({ readonly instance: number; readonly digest: Digest } | undefined)[] = [];
}

export function areEqual(a: Numbers, b: Numbers): boolean {
  return a === b || (a.length === b.length && a.every((value, i) => value === b[i]));
}

/** What a correction adds to the predicted number, by its code. Code 0 means that the number itself follows. */
const STEPS = [0, 1, -1, 2];

/** The first `fixed` numbers are predicted to rise together by 0 or 1, as in a new round, and all others to be 0. */
function predicted(from: Numbers, fixed: number, rise: number, i: number): number {
  return i < fixed ? (from[i] ?? 0) + rise : 0;
}

export function writeDifference(writer: ByteWriter, from: Numbers, to: Numbers, fixed: number): void {
  const wrongWith = (rise: number): number[] =>
    [...to.keys()].filter((i) => to[i] !== predicted(from, fixed, rise, i));
  const [level, risen] = [wrongWith(0), wrongWith(1)];
  const [rise, places] = risen.length < level.length ? [1, risen] : [0, level];
  writeVarint(writer, 4 * places.length + 2 * rise + (to.length > fixed ? 1 : 0));
  let next = 0;
  for (const i of places) {
    const value = to[i] ?? 0;
    const step = Math.max(0, STEPS.indexOf(value - predicted(from, fixed, rise, i)));
    writeVarint(writer, 4 * (i - next) + step);
    if (step === 0) writeVarint(writer, value);
    next = i + 1;
  }
}

/** Returns `fixed` numbers, or `more` beyond those. They are safe integers unless the reader has failed. */
export function readDifference(reader: ByteReader, from: Numbers, fixed: number, more: number): Numbers {
  const head = readVarint(reader);
  const to: number[] = [];
  for (let i = 0; i < fixed + (head & 1) * more; i += 1) to.push(predicted(from, fixed, (head >> 1) & 1, i));
  for (let left = Math.floor(head / 4), i = 0; left > 0 && reader.error === undefined; left -= 1, i += 1) {
    const code = readVarint(reader);
    i += Math.floor(code / 4);
    if (i >= to.length) reader.fail('out-of-range');
    else to[i] = code % 4 === 0 ? readVarint(reader) : (to[i] ?? 0) + (STEPS[code % 4] ?? 0);
  }
  if (to.some((value) => value < 0 || value > Number.MAX_SAFE_INTEGER)) reader.fail('out-of-range');
  return to;
}
