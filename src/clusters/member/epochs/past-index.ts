import * as v from 'valibot';
import { fromHex, toHex } from '../../../base/bytes.ts';
import { asDigest } from '../../../base/crypto/digest.ts';
import type { Retention } from '../../../host/storage/retention.ts';
import type { KeyedMessage } from '../../../node/log/idempotency-keys.ts';
import type { Files } from '../../../node/ports.ts';
import { JsonFormat } from '../../host/storage/json-checksum.ts';
import type { ClosedEpoch } from './past-epochs.ts';

export const PAST_INDEX_FILE = 'past.json';

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const digest = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/));
/** Each entry holds an idempotency key, the number of its message, and the digest of that message. */
const keys = v.array(v.tuple([v.string(), count, digest]));

const row = v.strictObject({
  epoch: count,
  digest,
  /** `first` is the first delivery that the log still has, `last` the last delivery of the epoch. */
  first: count,
  last: count,
  bytes: count,
  endedMs: v.number(),
  /** For each sender: its name, and the number of its last message at the end of the epoch. */
  senders: v.array(v.tuple([v.string(), count])),
  gaps: v.array(v.strictObject({ id: count, sender: count, fromSeq: count, toSeq: count, before: count })),
  /** Empty, since `UsedNames` has the epoch's idempotency keys. Earlier releases list them here, or leave many in the log. */
  keys: v.optional(keys),
});

const index = v.strictObject({
  /**
   * Whether retention applies to past logs when the option `pastEpochs` is not set. Earlier releases kept these logs.
   */
  drops: v.boolean(),
  /** The index covers all epochs up to this one. */
  through: count,
  rows: v.array(row),
  /** The epochs whose logs have been dropped, but whose files may still exist. */
  deleting: v.array(count),
  /** Empty too. Earlier releases list the newest idempotency keys of deleted logs here. */
  keys,
  /** The newest epochs that have stored evidence against a member. */
  proofs: v.array(count),
  /** The addresses that this member has had. */
  addresses: v.array(v.string()),
});

const FORMAT = new JsonFormat('past', { text: v.string() });
const indexJson = v.pipe(v.string(), v.parseJson(), index);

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
  const read = v.safeParse(indexJson, FORMAT.parse(text)?.text);
  return read.success ? read.output : 'damaged';
}

/** @throws QuorumcastError ERR_STORAGE_FAILED */
export function writePastIndex(files: Files, contents: PastIndex): Promise<void> {
  return files.write(PAST_INDEX_FILE, FORMAT.format({ text: JSON.stringify(contents) }));
}

/** Builds the index row of a log. `nowMs` is used as the end time if the log does not record one. */
export function rowOf(closed: ClosedEpoch, nowMs: number): PastRow {
  const { store, cluster, lastSeqs } = closed;
  return {
    epoch: cluster.epoch,
    digest: toHex(cluster.digest),
    first: store.firstNumber,
    last: store.deliveredCount,
    bytes: store.bytesOnDisk,
    endedMs: store.deliveredAtMs(store.deliveredCount) ?? nowMs,
    senders: cluster.members.map(({ id, name }) => [name, lastSeqs?.get(name) ?? store.messageCount(id)]),
    gaps: store.gaps.map(({ id, sender, fromSeq, toSeq, before }) => ({
      id,
      sender,
      fromSeq,
      toSeq,
      before,
    })),
    keys: [],
  };
}

/** The idempotency keys that an earlier release has left in the index, oldest first. */
export function keysIn({ keys, rows }: PastIndex): (readonly [string, KeyedMessage])[] {
  return [...keys, ...rows.flatMap((row) => row.keys ?? [])].flatMap(([key, seq, hex]) => {
    const digest = asDigest(fromHex(hex) ?? new Uint8Array(0));
    return digest === undefined ? [] : [[key, { seq, digest }] as const];
  });
}

/** The number of the last message of this sender by the end of that epoch; undefined if the sender was not a member. */
export function lastSeqIn({ senders }: PastRow, name: string): number | undefined {
  return senders.find(([sender]) => sender === name)?.[1];
}

/** The size of the present epoch's log, and the positions of the readers that still need earlier deliveries. */
export interface PresentLog {
  readonly bytes: number;
  readonly deliveredCount: number;
  /** The first delivery from which all later ones can be read, across epochs. */
  readonly firstNumber: number;
  /** The lowest position of a named consumer. */
  readonly acknowledged: number;
  /** A running state machine needs the deliveries from this number on. */
  readonly pinned: number;
}

/**
 * Returns how many of the oldest logs can be dropped, and how many more could be if no consumer needed them. A log is
 * dropped as a whole, so all of it must be beyond retention: by size, count or age, or because a later log has already
 * lost its beginning.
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
