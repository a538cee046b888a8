import * as v from 'valibot';
import { bytesEqual } from '../../../base/bytes.ts';
import { ByteReader } from '../../../base/codec/byte-reader.ts';
import { CHANNEL_BODY_BYTES_MAX } from '../../../base/codec/channel-frame.ts';
import { FRAME_KIND } from '../../../base/codec/frame.ts';
import { beginFrame } from '../../../base/codec/message-codec.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
} from '../../host/membership/definition/definition.ts';

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
/** A SHA-256 digest in hexadecimal. */
const digest = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/));

/** Requests about a past epoch, and about the record. */
const request = v.variant('ask', [
  /** Requests the counts and hashes of the epoch's manifest. */
  v.object({ ask: v.literal('summary') }),
  /** The epoch's cluster definition, as JSON. */
  v.object({ ask: v.literal('definition') }),
  /** Requests a range of entries of the epoch's manifest. */
  v.object({ ask: v.literal('manifest'), from: count, entries: count }),
  /** Several payloads, each identified by sender and instance. */
  v.object({ ask: v.literal('payloads'), of: v.array(v.tuple([count, count])) }),
  /** The signed end of the previous epoch. */
  v.object({ ask: v.literal('handover') }),
  /**
   * Requests the right edge of the record's Merkle tree at this size. Like `entries` and `messages`, it concerns the
   * record of all epochs.
   */
  v.object({ ask: v.literal('edge'), size: count }),
  /**
   * Requests the first record entries in this range of leaves that the member has, with a proof that they belong to the
   * Merkle tree of `size` leaves.
   */
  v.object({ ask: v.literal('entries'), from: count, until: count, size: count }),
  /**
   * Requests the payloads of `count` messages, starting at position `from` of the record. With `skips`, a member
   * that lacks the first says how many to skip to one that it has. Releases up to 0.6.0 ignore that key, and refuse.
   */
  v.object({ ask: v.literal('messages'), from: count, count, skips: v.optional(v.boolean()) }),
]);

const question = v.object({
  /** The request's id, which the response repeats. */
  id: v.pipe(count, v.maxValue(0xffff_ffff)),
  /** The digest of the definition of the epoch, hexadecimal. */
  epoch: digest,
  request,
});

/** The number of messages before an epoch began: for each of its members, and in the total order if that is known. */
const before = v.object({ messages: v.array(count), ordered: v.optional(count) });

/** The answer about an epoch: its summary, or why the member does not give it. */
export const epochSummary = v.union([
  v.object({
    entries: count,
    messages: count,
    bytes: count,
    contents: digest,
    order: digest,
    /** The message counts before the epoch. Earlier releases do not send them. */
    before: v.optional(before),
  }),
  v.object({
    lacking: v.picklist(['dropped', 'skipped', 'unknown']),
    /** The operator does not allow this member to read earlier epochs. Then `lacking` is always `unknown`. */
    withheld: v.optional(v.boolean()),
  }),
]);

/** A peer's response about a past epoch: the summary of its deliveries, or why the peer does not give it. */
export type EpochSummary = v.InferOutput<typeof epochSummary>;
/** The summary of a member that holds the whole epoch. */
export type WholeSummary = Exclude<EpochSummary, { readonly lacking: string }>;
/** A request to a peer for data of a past epoch or of the record. */
export type HistoryRequest = v.InferOutput<typeof request>;
/** A request with its id and epoch. */
export type HistoryQuestion = v.InferOutput<typeof question>;

/** A part of an answer. */
export interface HistoryAnswer {
  readonly id: number;
  /** Length of the whole answer; `REFUSED` if there is none. */
  readonly total: number;
  /** Offset of this part. */
  readonly at: number;
  readonly bytes: Uint8Array;
}

const QUESTION = 0;
const ANSWER = 1;
const ANSWER_HEADER_BYTES = 13;

/** Encodes a request as a frame. */
export function questionFrame(asked: HistoryQuestion): Uint8Array {
  const body = new TextEncoder().encode(JSON.stringify(asked));
  return beginFrame(FRAME_KIND.pastEpoch, body.length + 1)
    .u8(QUESTION)
    .raw(body)
    .take();
}

/** Encodes a part of an answer as a frame. */
export function answerFrame({ id, total, at, bytes }: HistoryAnswer): Uint8Array {
  return beginFrame(FRAME_KIND.pastEpoch, bytes.length + ANSWER_HEADER_BYTES)
    .u8(ANSWER)
    .u32(id)
    .u32(total)
    .u32(at)
    .raw(bytes)
    .take();
}

/** Decodes the body of a request; undefined if it is invalid, or longer than any valid one. */
export function questionIn(body: Uint8Array): HistoryQuestion | undefined {
  if (body[0] !== QUESTION || body.length > QUESTION_BYTES_MAX) return undefined;
  try {
    const read = v.safeParse(question, JSON.parse(new TextDecoder().decode(body.subarray(1))));
    return read.success ? read.output : undefined;
  } catch {
    return undefined;
  }
}

export function isAnswer(body: Uint8Array): boolean {
  return body[0] === ANSWER;
}

/** Decodes a part of an answer, as a view; undefined if it is invalid. */
export function answerIn(body: Uint8Array): HistoryAnswer | undefined {
  const reader = new ByteReader(body);
  const kind = reader.u8();
  const [id, total, at] = [reader.u32(), reader.u32(), reader.u32()];
  const bytes = reader.view(reader.remaining);
  if (kind !== ANSWER || reader.error !== undefined) return undefined;
  return total === REFUSED || at + bytes.length <= total ? { id, total, at, bytes } : undefined;
}

/** The `total` of a refused request. */
export const REFUSED = 0xffff_ffff;
/** Most bytes of an answer, unless a single payload is longer. */
export const ANSWER_BYTES_MAX = 1_048_576;
/** Most payloads in one request. */
export const PAYLOADS_MAX = 1_024;
/** The size of the longest request: `PAYLOADS_MAX` payloads, each identified by numbers of up to 16 digits. */
const QUESTION_BYTES_MAX = 40 * PAYLOADS_MAX;
/** Bytes of an answer per frame. With its header a part fits the body of a channel. */
export const PART_BYTES = CHANNEL_BODY_BYTES_MAX - ANSWER_HEADER_BYTES;
/** Number of open requests per peer. */
export const QUESTIONS_MAX = 8;

/** Reads the answer to a request for a definition; undefined unless it is the definition with this digest. */
export function definitionIn(answer: Uint8Array, digest: Uint8Array): ClusterDefinition | undefined {
  try {
    const definition = parseClusterDefinition(new TextDecoder().decode(answer), 'the answer of a peer');
    return bytesEqual(definition.digest, digest) ? definition : undefined;
  } catch {
    return undefined;
  }
}
