// What a `Member` is made from: its options, and what it restores after a restart.

import type { InstanceMessage } from '../../base/codec/message.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import type { PayloadHasher, Sign } from '../../base/crypto/digest.ts';
import type { GaloisProduct } from '../../base/crypto/erasure/portable.ts';
import type { BroadcastForm } from '../broadcast/rules.ts';
import type { SinceEnd } from '../stream/final-allowance.ts';

/** An application message, before this member vouches for it. */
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
  /** How large payloads are sent in shards. Default: from seven members and 64 KiB on, in plain JavaScript. */
  readonly coding?: MemberCoding;
  /** Signs this member's own batches, so that two of them for one instance prove equivocation. Default: unsigned. */
  readonly sign?: Sign;
  /** Members that this one has given up: their streams stall until `settle`. Default: none. */
  readonly givenUp?: readonly NodeId[];
  /**
   * Delivers no END before `end` is called here. A log drops nothing from a delivered END on, so otherwise a faulty member that
   * ends its stream early fills it. Default: false.
   */
  readonly defersEnds?: boolean;
  /**
   * Sends its END only once all members have closed their streams, and vouches for little after it. Otherwise a faulty member
   * that withholds its END fills the log. Pass the wire version to `linkUp` with it. Default: false.
   */
  readonly endsTogether?: boolean;
  /** With `endsTogether`, after a restart: what the log holds of a stream behind the first END. Default: nothing. */
  readonly sinceEnd?: (sender: NodeId) => SinceEnd | undefined;
  /** Whether the store lacks the running hash of this stream: the member then asks its peers for it. Default: never. */
  readonly lacksHash?: (sender: NodeId) => boolean;
  /** Whether to vouch for a message. Deterministic, the same at every member. Default: all. */
  readonly validate?: (candidate: Candidate) => boolean;
}

/** State that a member restores from its store after a restart. */
export interface MemberMemory {
  /**
   * By sender: the lowest undelivered instance and the number of its first message; the definitions named in its delivered
   * ENDs, 32 bytes each. Length n.
   */
  readonly streams: readonly {
    readonly base: number;
    readonly nextSeq: number;
    readonly ends?: readonly Uint8Array[] | undefined;
    /** The `instance` of its last `skip`; missing if there was none. */
    readonly skippedTo?: number | undefined;
  }[];
  /** The next instance and message of this member. */
  readonly own: { readonly nextInstance: number; readonly nextSeq: number };
  /** Undelivered instances in which it made a statement, as `Bracha.restore` takes them. */
  readonly open: readonly {
    readonly sender: NodeId;
    readonly instance: number;
    readonly said: readonly InstanceMessage[];
  }[];
}

/** Settings for payloads in shards. */
export interface MemberCoding {
  /** The multiplication of the erasure code. Default: plain JavaScript. */
  readonly product?: GaloisProduct;
  /** Default: `CODED_MEMBERS_MIN`. The same at every member. */
  readonly membersMin?: number;
  /** Default: `CODED_BYTES_MIN`. */
  readonly bytesMin?: number;
}
