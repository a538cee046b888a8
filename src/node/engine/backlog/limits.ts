import { batchBytesMax } from '../../../base/codec/batch.ts';
import { markPayloadBytesMax } from '../../../base/codec/mark.ts';
import type { Committee } from '../../../base/committee/committee.ts';
import type { Limits } from '../../../base/committee/limits.ts';

/** This many windows of own instances may be unordered. After that a stalled order stalls `broadcast` too. */
export const UNORDERED_WINDOWS = 16;
/** This many byte budgets of own payloads may be unordered: a message is ordered up to three times as late as it is delivered. */
const UNORDERED_BUDGETS = 3;
/** Marks may take this many instances beyond those of messages. */
export const SPARE_INSTANCES = 2_048;
/** The records of an instance take at most this much besides its payloads. */
const RECORDS_BYTES = 512;

/** An amount of one stream. */
export interface BacklogLimit {
  readonly instances: number;
  readonly bytes: number;
}

/** The limits on a stream's backlog: those of its instances that logs may not drop yet. */
export interface BacklogLimits {
  /** With this much unordered, a correct member sends no more messages. */
  readonly open: BacklogLimit;
  /** The same once it closes its stream: the messages that wait must get out even if the order never moves again. */
  readonly closing: BacklogLimit;
  /** A correct member vouches for no more of a sender. It leaves room for the last batch, for marks, and for f+1 ENDs. */
  readonly vouching: BacklogLimit;
  /** Marks are no longer than this, and cost no bytes: only the number of instances limits them. */
  readonly freeBytes: number;
}

export function backlogLimits({ n, f }: Committee, limits: Limits): BacklogLimits {
  const batch = batchBytesMax(limits);
  const open = {
    instances: UNORDERED_WINDOWS * limits.window,
    bytes: UNORDERED_BUDGETS * limits.bytesPerSender,
  };
  const closing = { instances: 2 * open.instances, bytes: open.bytes + batch + limits.bytesPerSender };
  const vouching = { instances: closing.instances + SPARE_INSTANCES, bytes: closing.bytes + (f + 2) * batch };
  return { open, closing, vouching, freeBytes: markPayloadBytesMax(n) };
}

/**
 * The most that all backlogs take in a log. Shards that precede a payload add half of it. A faulty sender can double its share:
 * this member keeps what it vouched for, and delivers what the others did.
 */
export function backlogsBytesMax(committee: Committee, limits: Limits): number {
  const { n, f } = committee;
  const { vouching, freeBytes } = backlogLimits(committee, limits);
  const records = vouching.instances * (RECORDS_BYTES + 2 * freeBytes);
  return Math.ceil(1.5 * (n + f) * (vouching.bytes + limits.bytesPerSender)) + n * records;
}
