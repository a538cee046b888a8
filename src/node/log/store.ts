import type { InstanceMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import type { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { AgreementMemory } from '../../protocol/member/agreements/agreements.ts';
import type { Subject, TopicDecision } from '../../protocol/member/agreements/effect.ts';
import type { MemberEffect } from '../../protocol/member/effect.ts';
import type { CallerRecord, NodeLog } from '../calls/log.ts';
import type { Members } from '../calls/members.ts';

/** A payload, or the promise of one that has to be read first. Undefined if there is none. */
export type Loaded = Uint8Array | undefined | Promise<Uint8Array | undefined>;

/** One fact to be made durable. `append` copies digests, but may keep the payload: it must not change afterwards. */
export type StoreRecord =
  /**
   * A payload, and this member's own binding statement, as the member asks for them. The payload of an INITIAL or ECHO was kept
   * before; a second one of the same digest is not written again, unless it `replaces` that.
   */
  | Extract<MemberEffect, { readonly kind: 'keep' | 'said' }>
  /** A running hash that the store lacked. Logs before version 6 keep it in memory only. */
  | Extract<MemberEffect, { readonly kind: 'hashed' }>
  /** The next instance of this sender. Its payload was kept before. `count` >= 1. */
  | {
      readonly kind: 'delivered';
      readonly sender: NodeId;
      readonly instance: number;
      readonly digest: Digest;
      readonly firstSeq: number;
      readonly count: number;
      /** The caller passes the payload if it has it, so that readers need not wait for the disk. */
      readonly payload?: Uint8Array;
    }
  /** The log identity (16 bytes) and the highest position that this member ever claimed. The last one counts. */
  | { readonly kind: 'peer'; readonly member: NodeId; readonly logId: Uint8Array; readonly position: number }
  /** This member's own binding statement in an agreement, 2 to 1,032 bytes. Only one statement per `aboutBytes` is written. */
  | (Subject & { readonly kind: 'stated'; readonly statement: Uint8Array })
  /** The decision of an agreement. The statements about its topic are no longer needed. */
  | (Subject & { readonly kind: 'settled'; readonly decision: TopicDecision })
  /** The missing instances of this sender before `instance` will never be delivered here; that one begins with `nextSeq`. */
  | {
      readonly kind: 'skipped';
      readonly sender: NodeId;
      readonly instance: number;
      readonly nextSeq: number;
    }
  /** The delivery before this one was an END of the sender, and named this definition (32 bytes). */
  | {
      readonly kind: 'ended';
      readonly sender: NodeId;
      readonly instance: number;
      readonly successor: Uint8Array;
    }
  /** The time of the following deliveries, milliseconds since 1970 by the wall clock. */
  | { readonly kind: 'clock'; readonly atMs: number }
  | CallerRecord;

/** Where one sender's stream continues. */
export interface StreamMemory {
  readonly base: number;
  readonly nextSeq: number;
  /** The successors that its ENDs named, which are in its last instances; absent if there is none. */
  readonly ends?: readonly Uint8Array[];
  /** Where it resumed after the last skip; absent if there was none. */
  readonly skippedTo?: number;
}

/** The state that a member restores after a restart. */
export interface StoreMemory {
  /** By sender: the lowest instance not delivered, the number of its first message, both 1 at first; what its ENDs named. */
  readonly streams: readonly StreamMemory[];
  /** The numbers of this member's next instance and of its first message. Both 1 at first. */
  readonly own: { readonly nextInstance: number; readonly nextSeq: number };
  /**
   * Undelivered instances with statements of this member, by sender and instance. `said`: in order, `initial` with its
   * payload, `echo`, `ready`; the payload comes before an `echo` unless it was an own `initial`.
   */
  readonly open: readonly {
    readonly sender: NodeId;
    readonly instance: number;
    readonly said: readonly InstanceMessage[];
  }[];
}

/** Plain counters since the store was opened. */
export interface StoreStats {
  /** Records appended. */
  readonly records: number;
  /** Group commits done: each one write and one sync. */
  readonly syncs: number;
  /** How long the last write and sync took together, and all of them. */
  readonly syncSecondsLast: number;
  readonly syncSecondsTotal: number;
}

/**
 * The durable log of a member. It has one writer, and must not be used by several threads.
 *
 * Facts for the outside (`position`, `deliveredCount`, `deliveries`, `find`) are durable. Lookups for the member itself
 * (`entry`, `payload`, `keyOf`, `peers`, `consumers`) include records appended since the last sync.
 */
export interface Store extends NodeLog {
  /** 16 random bytes, made with the log. */
  readonly logId: Uint8Array;
  /** The sequence number of the last durable record; 0 when there is none. */
  readonly position: number;
  /** Why nothing more becomes durable; undefined while all is well. */
  readonly failed: QuorumcastError | undefined;
  /** Bytes that the log takes; 0 for a store in memory. */
  readonly bytesOnDisk: number;
  readonly stats: StoreStats;

  /**
   * Adds a record, with the next sequence number, to those that the next `sync` makes durable. A known fact is not written
   * again. After a failure it does nothing: `sync` reports the error.
   * @throws AssertionError if it contradicts earlier records, or leaves a gap: a bug of this program.
   * @throws UsageError for a name that is empty, too long or not well-formed text.
   * @throws QuorumcastError ERR_CLOSED after `close`.
   */
  append(record: StoreRecord): void;

  /**
   * Resolves when everything appended before the call is durable; undefined if it is already. Many callers share one write and
   * one sync.
   * @throws QuorumcastError ERR_STORAGE_FAILED from the first failed write or sync on, for good: a kernel may
   * drop what it could not write and then report success. ERR_CLOSED after `close`.
   */
  sync(): Promise<void> | undefined;

  /** The state found at opening. Call it before the first `append`. */
  restored(): StoreMemory;

  /** This member's statements in open agreements, and the last decisions, including appended records. */
  agreements(): AgreementMemory;

  /** Returns what an instance delivered and what this member echoed in it. The entry outlives the payload. */
  entry(
    sender: NodeId,
    instance: number,
  ):
    | {
        readonly digest: Digest;
        readonly echo: Digest | undefined;
        readonly firstSeq: number;
        readonly count: number;
      }
    | undefined;

  /** This member's statements in a skipped instance, while they are kept: as long as deliveries of that time. */
  said(sender: NodeId, instance: number): { readonly echo?: Digest; readonly ready?: Digest };

  /**
   * The payload kept under this digest, not to be written to; undefined if there is none.
   * @throws QuorumcastError ERR_STORAGE_CORRUPT, naming file and offset, if what is read is not what was written.
   */
  payload(digest: Digest): Loaded;

  /** How long that payload is; undefined if there is none. */
  payloadBytes(digest: Digest): number | undefined;

  /** The lowest instance of this sender whose payload is kept. */
  firstInstance(sender: NodeId): number;

  /**
   * By sender: the lowest instance that the log would have to keep under `holdBack(settled)`. A log shrinks only at its front, so
   * one instance that is not settled holds all that were delivered after it. A store without this method counts as holding none.
   */
  firstHeld?(settled: (sender: NodeId) => number): readonly number[];

  /** Number of messages of this sender before `instance`; undefined if it was dropped or is not known yet. */
  messagesBefore(sender: NodeId, instance: number): number | undefined;
  /** Counts the messages of this sender up to the last delivered one, including skipped ones and those of earlier epochs. */
  messageCount(sender: NodeId): number;

  /**
   * Returns the running hash of this sender's stream before `instance`, by default before the lowest undelivered one. Undefined if
   * it was dropped, or is not known since a skip. A store without this method vouches for no hash.
   */
  runningHash?(sender: NodeId, instance?: number): Uint8Array | undefined;

  /** All idempotency keys that `keyOf` knows, oldest first. Only the log of one epoch has this method. */
  keys?(): ReadonlyMap<string, { readonly seq: number; readonly digest: Digest }>;

  /** By member: the last `peer` record. */
  peers(): ReadonlyMap<NodeId, { readonly logId: Uint8Array; readonly position: number }>;

  /** From now on retention may drop only instances below `settled(sender)`. */
  holdBack(settled: (sender: NodeId) => number): void;

  /**
   * Only a store that ignores `holdBack` has this method. From now on `entry` and `find` know each sender's instances from `needed` on,
   * without their payloads, until they are `instancesMax` instances behind the oldest payload.
   */
  holdIndex?(needed: (sender: NodeId) => number, instancesMax: number): void;

  /** From now on deliveries from the number `needed()` on are kept beyond retention, since a state machine has yet to apply them. */
  pin?(needed: () => number): void;

  /** Returns the epoch that delivered this number. Only a store that spans epochs has this method. */
  clusterOf?(number: number): Members;

  /** Drops what retention no longer keeps. Call it periodically. Never rejects. */
  trim(): Promise<void>;

  /** Makes durable what was appended, if that is still possible, and releases the directory. Idempotent. */
  close(): Promise<void>;
}
