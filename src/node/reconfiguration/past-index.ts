import * as v from 'valibot';
import { toHex } from '../../base/index.ts';
import type { Files } from '../../runtime/index.ts';
import { checksummedJson, matchesChecksum, type Retention } from '../storage/index.ts';
import type { ClosedEpoch } from './multi-epoch-store.ts';

export const PAST_INDEX_FILE = 'past.json';
/** An epoch with more idempotency keys than this keeps them in its log, which is then read at each start. */
const ROW_KEYS_MAX = 1_024;
/** Keys of deleted logs are remembered up to this many bytes, as the log of one epoch does by default. */
const LOOSE_KEYS_BYTES_MAX = 4_194_304;
/** What a key takes besides its text. */
const KEY_BYTES = 42;

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const digest = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/));
/** An idempotency key, the number of its message, and the digest of that. */
const keys = v.array(v.tuple([v.string(), count, digest]));

const row = v.strictObject({
  epoch: count,
  digest,
  /** The first delivery that its log keeps, and the last one of the epoch. */
  first: count,
  last: count,
  bytes: count,
  endedMs: v.number(),
  /** By sender: its name, and the number of its last message by then. */
  senders: v.array(v.tuple([v.string(), count])),
  gaps: v.array(v.strictObject({ id: count, sender: count, fromSeq: count, toSeq: count, before: count })),
  /** Absent if they are too many. */
  keys: v.optional(keys),
});

const index = v.strictObject({
  /** Whether the logs of past epochs fall under retention if no setting says so. Earlier releases kept them. */
  drops: v.boolean(),
  /** The file accounts for all epochs up to this one. */
  through: count,
  rows: v.array(row),
  /** The epochs whose logs are given up, and may not be deleted yet. */
  deleting: v.array(count),
  /** The newest keys of deleted logs, oldest first. */
  keys,
  /** The newest epochs with proofs against members. */
  proofs: v.array(count),
  /** The addresses that this member has had. */
  addresses: v.array(v.string()),
});

const fileJson = v.pipe(
  v.string(),
  v.parseJson(),
  v.strictObject({
    quorumcast: v.literal('past'),
    version: v.literal(1),
    text: v.string(),
    checksum: v.string(),
  }),
  v.check((file) => matchesChecksum(file)),
  v.transform(({ text }) => text),
  v.parseJson(),
  index,
);

/** What a node knows about the log of a past epoch without reading it. */
export type PastRow = v.InferOutput<typeof row>;
/** The contents of `past.json`. */
export type PastIndex = v.InferOutput<typeof index>;

/** The index of a data directory that has none. */
export const NO_PAST_INDEX: PastIndex = {
  drops: false,
  through: 0,
  rows: [],
  deleting: [],
  keys: [],
  proofs: [],
  addresses: [],
};

/** Returns undefined if there is no such file. */
export async function readPastIndex(files: Files): Promise<PastIndex | 'damaged' | undefined> {
  const text = await files.read(PAST_INDEX_FILE).catch(() => '');
  if (text === undefined) return undefined;
  const read = v.safeParse(fileJson, text);
  return read.success ? read.output : 'damaged';
}

/** @throws QuorumcastError ERR_STORAGE_FAILED */
export function writePastIndex(files: Files, contents: PastIndex): Promise<void> {
  const text = JSON.stringify(contents);
  return files.write(PAST_INDEX_FILE, checksummedJson({ quorumcast: 'past', version: 1, text }));
}

/** Describes a log. `nowMs` stands for its end if it does not tell when that was. */
export function rowOf(closed: ClosedEpoch, nowMs: number): PastRow {
  const { store, cluster } = closed;
  const isFew = (store.keys?.().size ?? 0) <= ROW_KEYS_MAX;
  return {
    epoch: cluster.epoch,
    digest: toHex(cluster.digest),
    first: store.firstNumber,
    last: store.deliveredCount,
    bytes: store.bytesOnDisk,
    endedMs: store.deliveredAtMs(store.deliveredCount) ?? nowMs,
    senders: cluster.members.map(({ id, name }) => [name, store.messageCount(id)]),
    gaps: store.gaps.map(({ id, sender, fromSeq, toSeq, before }) => ({
      id,
      sender,
      fromSeq,
      toSeq,
      before,
    })),
    ...(isFew && { keys: keysOf(closed) }),
  };
}

/** All idempotency keys of a log, oldest first. */
export function keysOf({ store }: ClosedEpoch): PastIndex['keys'] {
  return Array.from(store.keys?.() ?? [], ([key, used]) => [key, used.seq, toHex(used.digest)]);
}

/** The newest of these keys, as many as are remembered without their messages. */
export function newestKeys(all: PastIndex['keys']): PastIndex['keys'] {
  let bytes = 0;
  const tooOld = all.findLastIndex(([key]) => {
    bytes += Buffer.byteLength(key) + KEY_BYTES;
    return bytes > LOOSE_KEYS_BYTES_MAX;
  });
  return all.slice(tooOld + 1);
}

/** The number of the last message of this sender by the end of that epoch; undefined if it was no member. */
export function lastSeqIn({ senders }: PastRow, name: string): number | undefined {
  return senders.find(([sender]) => sender === name)?.[1];
}

/** The log of the present epoch, and who needs earlier deliveries. */
export interface PresentLog {
  readonly bytes: number;
  readonly deliveredCount: number;
  /** Reading across epochs begins here. */
  readonly firstNumber: number;
  /** The lowest position of a named consumer. */
  readonly acknowledged: number;
  /** A running state machine needs the deliveries from this number on. */
  readonly pinned: number;
}

/**
 * How many of the oldest logs go, and how many more would if no consumer held them back. A log goes as a whole, so only once all of
 * it is beyond retention: the later logs alone are large enough, or one of them has lost its beginning.
 */
export function planPastDrop(
  rows: readonly PastRow[],
  present: PresentLog,
  retention: Retention,
  nowMs: number,
): { readonly drop: number; readonly heldBack: number } {
  let later = rows.reduce((sum, { bytes }) => sum + bytes, present.bytes);
  let [drop, heldBack] = [0, 0];
  for (const { bytes, last, endedMs } of rows) {
    later -= bytes;
    const isCutOff = last + 1 < present.firstNumber && later > retention.bytes / 2;
    const isOver =
      later >= retention.bytes ||
      present.deliveredCount - last >= retention.messages ||
      nowMs - endedMs >= retention.ageMs;
    if (!(isOver || isCutOff) || last >= present.pinned) break;
    const isAwaited = present.acknowledged < last && later <= retention.bytes + retention.laggardBytes;
    if (heldBack > 0 || (isAwaited && !isCutOff)) heldBack += 1;
    else drop += 1;
  }
  return { drop, heldBack };
}
