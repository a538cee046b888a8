// What a member tells programs that copy its order or its state: docs/reference/http.md, "Feeds".
import type { RecoveryMark } from './cursors.ts';

/** The version of these answers. */
export const FEED_FORMAT = 1;

/** Names a cluster. Digests are in hexadecimal. */
export interface FeedCluster {
  readonly name: string;
  readonly epoch: number;
  readonly digest: string;
  readonly previous?: string | undefined;
  /** The origin of its record, which is the same in all epochs. */
  readonly origin?: string | undefined;
}

/** Who answers, and how much it has. */
export interface FeedHead {
  readonly format: number;
  readonly cluster: FeedCluster;
  readonly member: string;
  /** The beginning of each member's public key, by name. */
  readonly keys: Readonly<Record<string, string>>;
  readonly payloadBytes: number;
  /** Without the one order, `first` and `length` count this member's deliveries. */
  readonly ordered: boolean;
  /** The lowest and the highest index that can be read here. */
  readonly first: number;
  readonly length: number;
  /** Absent if the cluster was never recovered, and in the answers of earlier releases. */
  readonly recoveries?: readonly RecoveryMark[] | undefined;
}

/** The first line of a page of the order. The payloads follow it, one after another. */
export interface OrderPageHead extends FeedHead {
  /** Whether the order up to `after` has the fingerprint that was given. Absent if this member cannot tell. */
  readonly matches?: boolean | undefined;
  /** The page ends with this index. */
  readonly index: number;
  /** Stands for the order up to `index`. */
  readonly fingerprint?: string | undefined;
  /** Consecutive messages of one sender each. */
  readonly runs: readonly {
    readonly sender: string;
    readonly seq: number;
    readonly lengths: readonly number[];
  }[];
}

type FeedKey = readonly (string | number | boolean)[];

/** What a copy of a state has to write. */
export interface StateChanges {
  /** The values are those after this index. */
  readonly index: number;
  /** Says where the next page begins. */
  readonly cursor: string;
  /** Whether a copy that has written all pages up to this one is the state after `index`. */
  readonly complete: boolean;
  /** If present, `entries` are all that the state has after one key and up to another. Null stands for the beginning and the end. */
  readonly range?: { readonly after: FeedKey | null; readonly through: FeedKey | null } | undefined;
  /** Keys with the JSON of their values, or with null if they have none. */
  readonly entries: readonly (readonly [key: FeedKey, json: string | null])[];
}

/** One call of the rules: a command, or another call that has emitted events. */
export interface HistoryCall {
  /** The number of its entry in the outcome log. */
  readonly entry: number;
  readonly index: number;
  /** The agreed time in milliseconds; 0 if there is none. */
  readonly now: number;
  /** Present for a command. */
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

/** What a copy of a machine's history has to add. */
export interface HistoryPage {
  /** With this page the copy has all calls up to this index, and perhaps some of the next. */
  readonly index: number;
  /** Says where the next page begins. */
  readonly cursor: string;
  /** Whether the outcomes before the page are those that the given cursor stands for. Absent if this member cannot tell. */
  readonly matches?: boolean | undefined;
  /** True if the page passes over calls that this member lacks. It then has no others. */
  readonly gap: boolean;
  /** The next entry of the outcome log, and how many a quorum has signed. */
  readonly next: number;
  readonly size: number;
  readonly calls: readonly HistoryCall[];
}
