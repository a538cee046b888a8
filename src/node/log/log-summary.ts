import type { NodeId } from '../../base/committee/committee.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import type { AgreementMemory } from '../../protocol/member/agreements/agreements.ts';
import type { Statement } from '../../protocol/member/effect.ts';
import type { Gap } from '../calls/log.ts';
import type { ArchiveState } from './decision-archive.ts';
import type { StreamMemory } from './store.ts';

/**
 * A snapshot of the state that all earlier log segments produce, without payloads. Every segment starts with
 * a summary, so the segments before it can be deleted.
 */
export interface LogSummary {
  /** When the summary was written, by the wall clock. Used for retention by age. */
  readonly atMs: number;
  readonly deliveredCount: number;
  readonly own: { readonly nextInstance: number; readonly nextSeq: number };
  /** The position from which each sender's stream continues, indexed by sender. */
  readonly streams: readonly StreamMemory[];
  /**
   * For each sender, the running hash before its lowest undelivered instance, if known. Stored since log
   * format 6.
   */
  readonly hashes?: readonly (Uint8Array | undefined)[];
  readonly peers: readonly {
    readonly member: NodeId;
    readonly logId: Uint8Array;
    readonly position: number;
  }[];
  readonly cursors: readonly { readonly consumer: string; readonly number: number }[];
  readonly gaps: readonly Omit<Gap, 'id'>[];
  /** The idempotency keys of all undelivered own messages, and the newest other keys. */
  readonly keys: readonly { readonly key: string; readonly seq: number; readonly digest: Digest }[];
  /** The proposals and votes (INITIAL, ECHO, READY) that this member sent in undelivered instances, in order. */
  readonly open: readonly {
    readonly sender: NodeId;
    readonly instance: number;
    readonly said: readonly (readonly [Statement, Digest])[];
  }[];
  readonly agreements: AgreementMemory;
  /** The agreements that have ended, and the checksum of their files. Only in log format 8. */
  readonly archive?: ArchiveState & { readonly checksum: Uint8Array };
}

/**
 * Whether the summary records that a stream has skipped messages. The segment's header then says so too, because
 * earlier releases cannot read such a summary.
 */
export function hasSkips({ streams }: Pick<LogSummary, 'streams'>): boolean {
  return streams.some(({ skippedTo }) => skippedTo !== undefined);
}
