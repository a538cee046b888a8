// The response types for programs that replicate a member's order or state: docs/clusters/reference/http.md, "Feeds".
import type { RecoveryMark } from './cursors.ts';

/** The format version of these responses. */
export const FEED_FORMAT = 1;

/** Names a cluster. Digests are in hexadecimal. */
export interface FeedCluster {
  readonly name: string;
  readonly epoch: number;
  readonly digest: string;
  readonly previous?: string | undefined;
  /** The name of the cluster's record in checkpoints. It is the same in all epochs. */
  readonly origin?: string | undefined;
}

/** Identifies the responding member and the range of messages that it has. */
export interface FeedHead {
  readonly format: number;
  readonly cluster: FeedCluster;
  readonly member: string;
  /** A prefix of each member's public key, by member name. */
  readonly keys: Readonly<Record<string, string>>;
  readonly payloadBytes: number;
  /**
   * Whether the cluster has a total order. If not, `first` and `length` count this member's local deliveries.
   */
  readonly ordered: boolean;
  /** The lowest and the highest index that can be read here. */
  readonly first: number;
  readonly length: number;
  /** The cluster's disaster recoveries. Absent if there were none, and in the responses of earlier releases. */
  readonly recoveries?: readonly RecoveryMark[] | undefined;
}

/** The first line of a page of the order. The payloads follow it, one after another. */
export interface OrderPageHead extends FeedHead {
  /** Whether the order up to `after` has the fingerprint that was given. Absent if this member cannot tell. */
  readonly matches?: boolean | undefined;
  /** The page ends with this index. */
  readonly index: number;
  /** A fingerprint of the order up to `index`. */
  readonly fingerprint?: string | undefined;
  /**
   * Describes the payloads of the page. Each run is a series of consecutive messages from one sender: the sequence
   * number of its first message, and the length of each payload.
   */
  readonly runs: readonly {
    readonly sender: string;
    readonly seq: number;
    readonly lengths: readonly number[];
  }[];
}

type FeedKey = readonly (string | number | boolean)[];

/** A page of changes that a replica of a state must apply. */
export interface StateChanges {
  /** The values are as of this index of the order. */
  readonly index: number;
  /** Says where the next page begins. */
  readonly cursor: string;
  /** Whether a client that has applied all pages up to this one has the complete state as of `index`. */
  readonly complete: boolean;
  /**
   * If present, `entries` is the complete content of this key range, so a replica must delete its other keys
   * in the range. A null bound means the start or the end of the key space.
   */
  readonly range?: { readonly after: FeedKey | null; readonly through: FeedKey | null } | undefined;
  /** Keys with their values as JSON, or with null if the key is deleted. */
  readonly entries: readonly (readonly [key: FeedKey, json: string | null])[];
}

/**
 * One execution of a state machine's rules: for a command, or for another reason if it emitted
 * events.
 */
export interface HistoryCall {
  /** The number of this call's entry in the outcome log, the machine's Merkle log of results. */
  readonly entry: number;
  readonly index: number;
  /** The agreed time in milliseconds; 0 if there is none. */
  readonly now: number;
  /** The command and its result. Absent for calls that were not caused by a command. */
  readonly outcome?: {
    readonly position: number;
    readonly sender: string;
    readonly client?: string | undefined;
    readonly id?: string | undefined;
    readonly command: unknown;
    readonly result?: unknown;
    readonly refused?: string;
  };
  readonly events: readonly { readonly topic: string; readonly value: unknown }[];
}

/** A page of a state machine's history: executions of its rules (`HistoryCall`), which a client appends to its copy. */
export interface HistoryPage {
  /**
   * After this page, the client has all calls up to this index of the order, and perhaps some calls of the next
   * index.
   */
  readonly index: number;
  /** Says where the next page begins. */
  readonly cursor: string;
  /**
   * Whether this member's outcomes before the page match the cursor that the client sent. Absent if this
   * member cannot tell.
   */
  readonly matches?: boolean | undefined;
  /** True if the page skips calls that this member does not have. Such a page contains no calls. */
  readonly gap: boolean;
  /**
   * `next` is the number of the next entry in the outcome log, and `size` is how many of its entries a quorum has
   * signed.
   */
  readonly next: number;
  readonly size: number;
  readonly calls: readonly HistoryCall[];
}
