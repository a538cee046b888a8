import type { NodeId } from '../committee/committee.ts';
import type { Digest } from '../crypto/digest.ts';

/**
 * Messages about one instance of reliable broadcast. INITIAL, ECHO and READY are binding: a member stores them durably
 * before sending, and never sends a different one. The others may be repeated.
 */
export type InstanceMessage =
  /** The sender's payload: a signed batch. */
  | { readonly kind: 'initial'; readonly payload: Uint8Array }
  /** "I durably hold the payload of this digest." */
  | { readonly kind: 'echo'; readonly digest: Digest }
  /** "No other digest will be delivered here." */
  | { readonly kind: 'ready'; readonly digest: Digest }
  /**
   * "I durably delivered the payload of this digest." Counts as a READY vote. A member that receives it from f+1
   * members decides that digest too.
   */
  | { readonly kind: 'done'; readonly digest: Digest }
  /** "Send me the payload of this digest." */
  | { readonly kind: 'pull'; readonly digest: Digest }
  /** The answer to `pull`. */
  | { readonly kind: 'payload'; readonly payload: Uint8Array };

/** Messages that contain only a digest, and are by far the most frequent: votes. */
export type VoteKind = 'echo' | 'ready' | 'done';

/**
 * The messages of an instance, including those for a payload that is erasure-coded into shards. Votes name such a
 * payload by the digest of its code word, `PayloadHasher.codeWord`; the shards travel one by one.
 */
export type CodedMessage =
  | InstanceMessage
  /**
   * Announces the digest of the shards into which the sender has split a payload of `length` bytes, at least 1. It
   * replaces INITIAL, and like INITIAL is logged before it is sent. In a group, other members send it to state the length of
   * the payload for which they vote next.
   */
  | { readonly kind: 'dispersal'; readonly digest: Digest; readonly length: number }
  | ShardMessage;

/**
 * One shard of an erasure-coded payload. The sender sends each member that member's shard. Every other member
 * forwards only its own shard, which also counts as its ECHO. The shard's number is therefore implied.
 */
export interface ShardMessage {
  readonly kind: 'shard';
  readonly digest: Digest;
  /** Bytes of the payload, at least 1. */
  readonly length: number;
  /** The Merkle proof that the shard belongs to the payload's set of shards: `proofHashes(n)` hashes. */
  readonly proof: Uint8Array;
  readonly shard: Uint8Array;
}

/** Messages with which a member learns that a stream was trimmed, and where it can resume. Each is about one instance. */
export type SkipMessage =
  /** "I delivered everything before this instance, and no longer keep it." */
  | { readonly kind: 'horizon' }
  /** "How many messages came before this instance?" */
  | { readonly kind: 'ask' }
  /**
   * The response to `ask`: "This many messages came before the instance, and I delivered them all durably." An
   * integer, 0 <= messages < 2^53 - 1.
   */
  | { readonly kind: 'count'; readonly messages: number };

/**
 * Requests and answers for a member that is far behind. Only on links with `PeerState.answersRanges`. "Here"
 * is the instance of the message.
 */
export type CatchUpMessage =
  /**
   * Asks: "What did you deliver from this message's instance on? List at most `count` instances." If `bytes` is above
   * 0, it also asks for their payloads: up to that many bytes in total, but at least one payload.
   */
  | { readonly kind: 'fetch'; readonly count: number; readonly bytes: number }
  /**
   * "From here on I delivered these, durably": 32 bytes per instance. Counts like a `done` for each. `bytes`: total length of
   * their payloads, which follow in order as `payload` messages; 0 if none do.
   */
  | { readonly kind: 'digests'; readonly digests: Uint8Array; readonly bytes: number }
  /**
   * "What is the running hash of this stream before here, and what did you deliver in the next `count` instances?" `count` may
   * be 0.
   */
  | { readonly kind: 'fetch-hash'; readonly count: number }
  /**
   * The response to `fetch-hash`: the running hash, of `runningHashBytes(instance)` bytes, and the requested digests.
   * Both are empty if the member lacks any of them.
   */
  | { readonly kind: 'hash'; readonly hash: Uint8Array; readonly digests: Uint8Array };

/**
 * Messages with which members agree to end an epoch. The sender of
 * such a message is its author, and the instance is the author's next one, or that of its first END.
 */
export type ClosingMessage =
  /** "I have delivered all my messages of this epoch, and take no more." */
  | { readonly kind: 'closed' }
  /**
   * "All members have announced that they have no more messages in this epoch, except those that are being evicted."
   */
  | { readonly kind: 'all-closed' }
  /** "My END, the last instance of my stream in this epoch, will be this instance." */
  | { readonly kind: 'ending' };

/** All messages that members exchange once a link is up. */
export type MemberMessage =
  | {
      readonly kind: 'closing';
      readonly sender: NodeId;
      readonly instance: number;
      readonly body: ClosingMessage;
    }
  | {
      readonly kind: 'catch-up';
      readonly sender: NodeId;
      readonly instance: number;
      readonly body: CatchUpMessage;
    }
  | {
      /**
       * Marks a message about skipping trimmed instances. Despite the name, which is public API and cannot change, it
       * has nothing to do with downloading past epochs.
       */
      readonly kind: 'history';
      readonly sender: NodeId;
      readonly instance: number;
      readonly body: SkipMessage;
    }
  | {
      readonly kind: 'instance';
      /** The member that broadcasts. The author of a message is known from the link, and is not a field. */
      readonly sender: NodeId;
      /** Instance number of that sender: an integer, 1 <= instance <= 2^53 - 1. */
      readonly instance: number;
      readonly body: CodedMessage;
    }
  | {
      readonly kind: 'status';
      /** By sender: the lowest instance not yet delivered here. Length n. */
      readonly bases: readonly number[];
      /** Asks the receiver to retransmit everything that the author needs, from the instances in `bases` on. */
      readonly resync: boolean;
    };
