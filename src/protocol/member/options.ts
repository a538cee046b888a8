// What a `Member` is made from: its options, and what it restores after a restart.

import type { InstanceMessage } from '../../base/codec/message.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import type { PayloadHasher, Sign } from '../../base/crypto/digest.ts';
import type { GaloisProduct } from '../../base/crypto/erasure/portable.ts';
import type { BroadcastForm } from '../broadcast/rules.ts';
import type { SinceEnd } from '../stream/final-allowance.ts';

/** An application message that is submitted for validation, before this member votes for it. */
export interface Candidate {
  readonly sender: NodeId;
  /** Valid only during the call. */
  readonly payload: Uint8Array;
}

/** Options of `Member`. */
export interface MemberOptions {
  readonly committee: Committee;
  readonly self: NodeId;
  readonly form: BroadcastForm;
  readonly limits: Limits;
  readonly hasher: PayloadHasher;
  /**
   * When and how large payloads are erasure-coded. Default: with at least seven members and 64 KiB, in plain
   * JavaScript.
   */
  readonly coding?: MemberCoding;
  /**
   * Whether a payload or shard of this instance, or of an earlier one of its sender, is being received. The member then waits
   * instead of requesting it, for at most 19 seconds a MiB. Default: it requests at once.
   */
  readonly isArriving?: (sender: NodeId, instance: number) => boolean;
  /**
   * With `isArriving`: whether more than f peers are sending such bytes at once, so that a correct one is. The member then waits
   * beyond those 19 seconds. Default: never.
   */
  readonly isLineSlow?: (sender: NodeId, instance: number) => boolean;
  /**
   * Whether earlier messages to this peer still wait on a busy line. A full retransmission would queue up behind them and make the
   * peer ask again, so it is sent less often then. Default: never.
   */
  readonly isSending?: (peer: NodeId) => boolean;
  /**
   * Whether this member's line has a queue. It then reports progress less often, and waits longer before it takes a standstill for
   * a loss. Default: never.
   */
  readonly isQueued?: () => boolean;
  /** Ticks between two reports of progress for which no sender is waiting, or one less if a payload causes packets anyway. Default: 1. */
  readonly reportTicks?: number;
  /** Signs this member's own batches, so that two of them for one instance prove equivocation. Default: unsigned. */
  readonly sign?: Sign;
  /**
   * The evicted members, whose END this member no longer waits for. Their streams are
   * frozen until `settle`. Default: none.
   */
  readonly givenUp?: readonly NodeId[];
  /**
   * Whether to postpone delivering ENDs until `end` is called here. A log cannot be trimmed past a delivered
   * END, so without this a faulty member could fill the log by ending its stream early. Default: false.
   */
  readonly defersEnds?: boolean;
  /**
   * Whether to send the END only once all members have closed
   * their streams, and to echo only a limited amount afterwards. Without this a faulty member could fill the log by
   * withholding its END. Requires passing the wire version to `linkUp`. Default: false.
   */
  readonly endsTogether?: boolean;
  /**
   * With `endsTogether`, after a restart: how much of a sender's stream the log has accumulated since an END (a
   * stream's last instance) stopped trimming. That amount counts against what this member may still echo in this epoch.
   * Default: nothing.
   */
  readonly sinceEnd?: (sender: NodeId) => SinceEnd | undefined;
  /** Whether the store lacks the running hash of this stream: the member then asks its peers for it. Default: never. */
  readonly lacksHash?: (sender: NodeId) => boolean;
  /**
   * Whether to vote for a message. Must be deterministic and the same at every member. Default: accept all.
   */
  readonly validate?: (candidate: Candidate) => boolean;
}

/** State that a member restores from its store after a restart. */
export interface MemberMemory {
  /**
   * The position of each of the n senders' streams. `base` is the lowest undelivered instance, and `nextSeq` the number
   * of its first message. `ends` has the 32-byte digests of the next definitions that the stream's delivered ENDs (last
   * instances of the epoch) name.
   */
  readonly streams: readonly {
    readonly base: number;
    readonly nextSeq: number;
    readonly ends?: readonly Uint8Array[] | undefined;
    /** The instance at which the stream resumed after it last skipped messages; missing if it never did. */
    readonly skippedTo?: number | undefined;
  }[];
  /** The numbers of this member's next own instance and next own message. */
  readonly own: { readonly nextInstance: number; readonly nextSeq: number };
  /** The undelivered instances in which this member has proposed or voted, with those messages for `Bracha.restore`. */
  readonly open: readonly {
    readonly sender: NodeId;
    readonly instance: number;
    readonly said: readonly InstanceMessage[];
  }[];
}

/** Settings for payloads in shards. */
export interface MemberCoding {
  /** The Galois-field multiplication that the erasure code uses. Default: plain JavaScript. */
  readonly product?: GaloisProduct;
  /**
   * The smallest committee that sends payloads in shards. Must be the same at every member. Default:
   * `CODED_MEMBERS_MIN`.
   */
  readonly membersMin?: number;
  /** The smallest payload, in bytes, that is sent in shards. Default: `CODED_BYTES_MIN`. */
  readonly bytesMin?: number;
  /** Whether to send the next long payload in shards. Default: always. */
  readonly isSending?: () => boolean;
  /** Whether to take shards at present. A member that ignores them still fetches what others have decided. Default: always. */
  readonly isAccepting?: () => boolean;
}
