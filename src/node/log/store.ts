/**
 * The interface of a member's write-ahead log, and the records in it. The log holds this member's votes, the
 * payloads that it voted for or delivered, and consumer positions. `MemoryStore` and the disk store in
 * `host/` implement it.
 *
 * Invariants:
 * - Records become durable in the order in which they were appended.
 * - A record that contradicts an earlier one is rejected by an assertion.
 * - After one failed write or sync, nothing more becomes durable.
 *
 * Limits: a log covers one epoch, has one writer, and is trimmed only at its front.
 */

import type { InstanceMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import type { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { AgreementMemory } from '../../protocol/member/agreements/agreements.ts';
import type { Subject, TopicDecision } from '../../protocol/member/agreements/effect.ts';
import type { MemberEffect } from '../../protocol/member/effect.ts';
import type { CallerRecord, NodeLog } from '../calls/log.ts';
import type { Members } from '../calls/members.ts';
import type { EarlierUse } from '../calls/policy.ts';
import type { DecisionArchive } from './decision-archive.ts';

/** A payload, or the promise of one that has to be read first. Undefined if there is none. */
export type Loaded = Uint8Array | undefined | Promise<Uint8Array | undefined>;

/**
 * A log record. `append` copies digests but may keep a reference to the payload, which must not be modified
 * afterwards.
 */
export type StoreRecord =
  /**
   * A payload (`keep`), or a vote or proposal of this member (`said`). The payload of an INITIAL or ECHO must
   * be appended first. A payload whose digest is already stored is not written again, unless `replaces` is
   * set.
   */
  | Extract<MemberEffect, { readonly kind: 'keep' | 'said' }>
  /**
   * A running hash (the hash chain over a sender's delivered instances) that was learned from peers. Log formats before
   * version 6 keep it in memory only.
   */
  | Extract<MemberEffect, { readonly kind: 'hashed' }>
  /**
   * The delivery of a sender's next instance, with `count` messages. The payload must have been appended
   * before.
   */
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
  /**
   * A peer's log identity (16 bytes) and the highest log position that it has reported. The latest record
   * wins.
   */
  | { readonly kind: 'peer'; readonly member: NodeId; readonly logId: Uint8Array; readonly position: number }
  /**
   * A vote of this member in an agreement, 2 to 1,032 bytes. Only one vote is written per protocol step,
   * which the first `aboutBytes` bytes identify.
   */
  | (Subject & { readonly kind: 'stated'; readonly statement: Uint8Array })
  /** The decision of an agreement. This member's earlier votes in that agreement are no longer needed. */
  | (Subject & { readonly kind: 'settled'; readonly decision: TopicDecision })
  /** An agreement whose decision the peers have dropped. This member takes no part in it any more. */
  | (Subject & { readonly kind: 'closed' })
  /**
   * The sender's undelivered instances before `instance` will never be delivered here. `nextSeq` is the
   * sequence number of the first message in `instance`.
   */
  | {
      readonly kind: 'skipped';
      readonly sender: NodeId;
      readonly instance: number;
      readonly nextSeq: number;
    }
  /**
   * The preceding delivery was an END of the sender. `successor` is the digest (32 bytes) of the next cluster
   * definition that the END named.
   */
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
  /**
   * An END is a message that closes the sender's stream for this epoch, and carries the digest of the next cluster
   * definition. These are the digests in the sender's ENDs, which occupy its last instances. Absent if there are none.
   */
  readonly ends?: readonly Uint8Array[];
  /** The instance at which the stream resumed after the last skip; absent if there was no skip. */
  readonly skippedTo?: number;
}

/** The state that a member restores after a restart. */
export interface StoreMemory {
  /**
   * For each sender: its lowest undelivered instance and that instance's first sequence number (both
   * initially 1), and its ENDs.
   */
  readonly streams: readonly StreamMemory[];
  /** The numbers of this member's next instance and of its first message. Both 1 at first. */
  readonly own: { readonly nextInstance: number; readonly nextSeq: number };
  /**
   * The undelivered instances in which this member has proposed or voted, sorted by sender and instance. `said` lists
   * its messages in order: `initial` with its payload, `echo`, `ready`. A `payload` message precedes an `echo` unless
   * this member's own `initial` already carried the payload.
   */
  readonly open: readonly {
    readonly sender: NodeId;
    readonly instance: number;
    readonly said: readonly InstanceMessage[];
  }[];
}

/** What a store in memory keeps for the total order, beyond its backlog. Each function returns a sender's lowest such instance. */
export interface UnorderedHold {
  /** No correct member is known to have ordered these. They are never dropped: the order could not go on without them. */
  readonly everywhere: (sender: NodeId) => number;
  /** This member still wants these. They are kept within `bytesMax` beyond the backlog: a member that lags further skips. */
  readonly here: (sender: NodeId) => number;
  readonly bytesMax: number;
}

/** Plain counters since the store was opened. */
export interface StoreStats {
  /** Records appended. */
  readonly records: number;
  /** The number of completed group commits, each of which is one write and one sync. */
  readonly syncs: number;
  /** The duration of the last group commit, and the total duration of all group commits. */
  readonly syncSecondsLast: number;
  readonly syncSecondsTotal: number;
}

/**
 * The durable log of a member. It has one writer, and must not be used by several threads.
 *
 * Lookups whose results reach applications or peers (`position`, `deliveredCount`, `deliveries`, `find`) see
 * only durable records. Lookups for the member itself (`entry`, `payload`, `keyOf`, `peers`, `consumers`)
 * also see records appended since the last sync.
 */
export interface Store extends NodeLog {
  /** The oldest epoch whose log is here. Only a store that spans epochs has it. */
  readonly firstEpoch?: number;
  /** The log's identity: 16 random bytes, generated when the log was created. */
  readonly logId: Uint8Array;
  /** The sequence number of the last durable record; 0 when there is none. */
  readonly position: number;
  /** The storage error after which nothing more can become durable; undefined if there was none. */
  readonly failed: QuorumcastError | undefined;
  /** Bytes that the log takes; 0 for a store in memory. */
  readonly bytesOnDisk: number;
  /** The part of them that counts towards the retention: without the agreements that each file repeats. */
  readonly countedBytes: number;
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
   * Resolves when everything appended before the call is durable. Returns undefined if that is already so.
   * Concurrent callers share one write and one sync. @throws QuorumcastError ERR_STORAGE_FAILED permanently
   * after the first failed write or sync, because a kernel may discard data that it could not write and then
   * report success. ERR_CLOSED after `close`.
   */
  sync(): Promise<void> | undefined;

  /** The state found at opening. Call it before the first `append`. */
  restored(): StoreMemory;

  /**
   * This member's votes in open agreements, and the most recent decisions, including records that are not durable
   * yet.
   */
  agreements(): AgreementMemory;

  /** All agreements that have ended, including those whose records are not durable yet. */
  readonly archive: DecisionArchive;

  /** Lists the SHA-256 of the archive's topics, as far as its files still exist. Only a log on a disk has this method. */
  endedTopics?(): AsyncIterable<readonly Uint8Array[]>;

  /** The earlier epoch in which this topic was decided, or may have been; 0 if it is not known which. Only a store that spans epochs has this method. */
  epochOfTopic?(topic: string): number | undefined;

  /** Undefined if `epochOfTopic` can be relied on for this topic. Otherwise resolves once it can, and rejects if the epoch ends first. */
  learnTopic?(topic: string): Promise<void> | undefined;

  /** The hashes that follow `after`, ascending, of the topics that may have been decided in any epoch, also the present one. */
  topicsAfter?(after: Uint8Array | undefined, limit: number): Promise<Uint8Array[]>;

  /** Deletes the archive of a closed log, once a later epoch has begun. Only a log on a disk has this method. */
  removeArchive?(): Promise<void>;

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

  /**
   * This member's votes in an instance that it skipped. They are retained as long as the deliveries made at
   * the time of the skip.
   */
  said(sender: NodeId, instance: number): { readonly echo?: Digest; readonly ready?: Digest };

  /**
   * The payload kept under this digest, not to be written to; undefined if there is none.
   * @throws QuorumcastError ERR_STORAGE_CORRUPT, naming file and offset, if what is read is not what was written.
   */
  payload(digest: Digest): Loaded;

  /** The length of the payload with this digest; undefined if it is not stored. */
  payloadBytes(digest: Digest): number | undefined;

  /** The digest that this member has proposed in an own undelivered instance. Only the log of one epoch has this method. */
  proposed?(instance: number): Digest | undefined;

  /** The lowest undelivered instance of this sender. Only the log of one epoch has this method. */
  nextInstance?(sender: NodeId): number;

  /** The lowest instance of this sender whose payload is kept. */
  firstInstance(sender: NodeId): number;

  /**
   * For each sender, the lowest instance that the log would have to retain under `holdBack(settled)`. A log is
   * trimmed only at its front, so one instance that must be kept retains everything delivered after it. A store
   * without this method is treated as retaining nothing.
   */
  firstHeld?(settled: (sender: NodeId) => number): readonly number[];

  /** Number of messages of this sender before `instance`; undefined if it was dropped or is not known yet. */
  messagesBefore(sender: NodeId, instance: number): number | undefined;
  /** Counts the messages of this sender up to the last delivered one, including skipped ones and those of earlier epochs. */
  messageCount(sender: NodeId): number;

  /**
   * Returns the running hash of the sender's stream before `instance`, by default before the lowest
   * undelivered instance. Undefined if the hash was trimmed, or has been unknown since a skip. A store
   * without this method serves no hashes.
   */
  runningHash?(sender: NodeId, instance?: number): Uint8Array | undefined;

  /** All idempotency keys that `keyOf` knows, oldest first. Only the log of one epoch has this method. */
  keys?(): ReadonlyMap<string, { readonly seq: number; readonly digest: Digest }>;

  /** The latest `peer` record of each member. */
  peers(): ReadonlyMap<NodeId, { readonly logId: Uint8Array; readonly position: number }>;

  /** From now on retention may drop only instances below `settled(sender)`. */
  holdBack(settled: (sender: NodeId) => number): void;

  /** Present only in the memory store, which does not wait for peers or a saved order, and so ignores `holdBack`. */
  holdUnordered?(hold: UnorderedHold): void;

  /** From now on deliveries from the number `needed()` on are kept beyond retention, since a state machine has yet to apply them. */
  pin?(needed: () => number): void;

  /** The message of an idempotency key that `keyOf` has forgotten. Only a group's log on disk knows any. @throws QuorumcastError */
  droppedKey?(key: string): EarlierUse | undefined;

  /** From now on the limit in bytes is raised until it holds all records after `position()`. Only a log on disk has this method. */
  keepAfter?(position: () => number): void;

  /**
   * Returns the members of the epoch in which the message with this local delivery number was delivered. Only a store
   * that spans epochs has this method.
   */
  clusterOf?(number: number): Members;

  /** Drops what retention no longer keeps. Call it periodically. Never rejects. */
  trim(): Promise<void>;

  /** Makes durable what was appended, if that is still possible, and releases the directory. Idempotent. */
  close(): Promise<void>;
}
