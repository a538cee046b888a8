import type { MemberMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import type { FaultCode } from '../protocol.ts';

/**
 * Effects of a member, to be carried out in order. `keep`, `said`, `deliver`, `skip` and `hashed` are durable, with one sync, before
 * any `send`, `recall` or delivery to the application of the same turn.
 */
export type MemberEffect =
  /** Store these bytes durably under this digest. `replaces`: overwrite earlier ones; otherwise those are kept. */
  | {
      readonly kind: 'keep';
      readonly digest: Digest;
      readonly payload: Uint8Array;
      readonly replaces?: boolean;
    }
  /** This member's binding statement. For `initial`, the batch's first message has number `firstSeq`. */
  | {
      readonly kind: 'said';
      readonly sender: NodeId;
      readonly instance: number;
      readonly statement: Statement;
      readonly digest: Digest;
      /** For `initial` only: the number of the batch's first message, and the number of messages; otherwise 0. */
      readonly firstSeq: number;
      readonly count: number;
    }
  /** The next instance of this sender, in FIFO order: its messages are sender#firstSeq and following. */
  | {
      readonly kind: 'deliver';
      readonly sender: NodeId;
      readonly instance: number;
      readonly digest: Digest;
      /** The encoded batch. */
      readonly payload: Uint8Array;
      readonly firstSeq: number;
      /** Application messages in it: at least one, but none in an END or if the sender's shards do not decode. */
      readonly count: number;
      /** For an END: the digest of the cluster definition that it names. Durable as well. */
      readonly ended?: Uint8Array;
    }
  /**
   * Durable as well: the stream resumes at `instance`; earlier instances are never delivered here. Peers may still need this
   * member's statements in them, and the payloads that it vouched for: keep those as long as deliveries.
   */
  | {
      readonly kind: 'skip';
      readonly sender: NodeId;
      /** The lowest instance that can still be delivered, and the number of its first message. */
      readonly instance: number;
      readonly nextSeq: number;
      /** The number of the first skipped message: nextSeq - fromSeq of them are skipped, which may be 0. */
      readonly fromSeq: number;
    }
  /** Durable as well: f+1 peers state this running hash of the stream before `instance`. Only with `MemberOptions.lacksHash`. */
  | { readonly kind: 'hashed'; readonly sender: NodeId; readonly instance: number; readonly hash: Uint8Array }
  | { readonly kind: 'send'; readonly to: NodeId; readonly message: MemberMessage }
  /**
   * Answer from the store about delivered instances `from <= instance < until` of `sender`: DONE for each; with `full` also
   * this member's ECHO before it, and the INITIAL if this member is the sender. If some were dropped, send HORIZON first,
   * unless `lacking`: then the peer may need instances that this member skipped, and HORIZON would claim that it delivered
   * them.
   */
  | {
      readonly kind: 'recall';
      readonly to: NodeId;
      readonly sender: NodeId;
      readonly from: number;
      readonly until: number;
      readonly full: boolean;
      readonly lacking?: true;
    }
  /**
   * Answer with this member's stored ECHO and READY in instances `from <= instance < until` that it skipped, and with
   * nothing else: it delivered none of them.
   */
  | {
      readonly kind: 'recall-said';
      readonly to: NodeId;
      readonly sender: NodeId;
      readonly from: number;
      readonly until: number;
    }
  /**
   * Answer with the bytes that this member's ECHO of `digest` vouched for, in an instance that it skipped, if they are
   * stored.
   */
  | {
      readonly kind: 'recall-vouched';
      readonly to: NodeId;
      readonly sender: NodeId;
      readonly instance: number;
      readonly digest: Digest;
    }
  /**
   * Answer with PAYLOAD from the store, if `digest` was delivered in this instance. If the payload was dropped, answer with
   * HORIZON, unless `lacking`, as above.
   */
  | {
      readonly kind: 'recall-payload';
      readonly to: NodeId;
      readonly sender: NodeId;
      readonly instance: number;
      readonly digest: Digest;
      readonly lacking?: true;
    }
  /**
   * Answer with DIGESTS of the delivered instances `from <= instance < until` of `sender`, up to the first missing one. With
   * `bytes` above 0, end the range where its payloads exceed that length together, but include at least one, and send each
   * PAYLOAD afterwards.
   */
  | {
      readonly kind: 'recall-range';
      readonly to: NodeId;
      readonly sender: NodeId;
      readonly from: number;
      readonly until: number;
      readonly bytes: number;
    }
  /** Answer with HASH: the running hash before `from`, and the digests of the delivered instances `from <= instance < until`. */
  | {
      readonly kind: 'recall-hash';
      readonly to: NodeId;
      readonly sender: NodeId;
      readonly from: number;
      readonly until: number;
    }
  /** An INITIAL from its sender for an instance that was delivered here: evidence if the payloads differ. */
  | {
      readonly kind: 'late-initial';
      readonly sender: NodeId;
      readonly instance: number;
      readonly payload: Uint8Array;
    }
  /** Answer with COUNT if the store knows where `instance` began, otherwise with HORIZON, unless `lacking`, as above. */
  | {
      readonly kind: 'recall-count';
      readonly to: NodeId;
      readonly sender: NodeId;
      readonly instance: number;
      readonly lacking?: true;
    }
  | {
      readonly kind: 'fault';
      readonly accused: NodeId;
      readonly code: FaultCode;
      /** For `equivocation`: two payloads of the instance, if both are here. Input of `equivocationProof`. */
      readonly payloads?: readonly [Uint8Array, Uint8Array];
      /** The instance concerned, if there is one. */
      readonly about?: { readonly sender: NodeId; readonly instance: number };
    };

/** The binding statements. */
export type Statement = 'initial' | 'echo' | 'ready';
