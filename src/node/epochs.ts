import type { NodeId } from '../base/committee/committee.ts';
import type { QuorumcastError } from '../base/quorumcast-error.ts';
import type { Signal } from '../base/signal.ts';
import type { RecoveryMark } from './calls/cursors.ts';
import type {
  BlockingChange,
  EpochLink,
  EpochsView,
  ProposalsView,
  ProposalView,
  RecordedMessage,
  SignedRecordKey,
  VoteOptions,
} from './calls/epochs.ts';
import type { Evidence, NodeStatus, QuorumcastNode } from './calls/node.ts';
import type { EpochDefinition } from './engine/assemble.ts';
import type { Store } from './log/store.ts';
import type { StorageNotices } from './ports.ts';

/** Decides when a node goes from one epoch to the next. A node without it stays in its first epoch. */
export interface Epochs<Definition extends EpochDefinition> {
  /** Reports the node's status while it is waiting for its first epoch to begin. */
  readonly joining: (StatusSource & { refusal(): QuorumcastError }) | undefined;
  /**
   * True if broadcasts must wait, false if they may proceed, or the error to reject them with if they never
   * can.
   */
  readonly barred: QuorumcastError | boolean;
  /**
   * Whether retention applies to the logs of past epochs. Undefined if they are kept by default rather than
   * by a setting.
   */
  readonly dropsPast: boolean | undefined;
  /** The first epoch in the data directory; undefined without one. */
  readonly first: Definition | undefined;
  readonly pastEvidence: { readonly list: readonly Evidence[]; readonly total: number };
  /** Returns the logs of all epochs as one store. The node calls it once, with the log of the first epoch that it runs. */
  reading(store: Store, cluster: Definition, notices: StorageNotices): Store;
  /** Makes this log the current epoch's part of the store that `reading` returned. */
  beginEpoch(store: Store, cluster: Definition): void;
  /** Starts the change to a definition that an operator has handed to the node. */
  accept(next: Definition): Promise<void>;
  view(): EpochsView;
  recordKeys(): readonly SignedRecordKey[];
  chain(): readonly EpochLink<Definition>[];
  /** The recoveries that lead to the present epoch, the oldest first. It is cheap to call. */
  recoveries(): readonly RecoveryMark[];
  /**
   * Returns at most `limit` ordered messages from this index on, each checked against its entry in the record.
   */
  recorded(index: number, limit: number, signal?: Signal): Promise<readonly RecordedMessage[]>;
  /** Extends the reasons in a status with what a pending epoch change is waiting for. */
  explain(reasons: NodeStatus['reasons']): NodeStatus['reasons'];
  /** The pending epoch change that blocks commands, however briefly; undefined if there is none. */
  blockingChange(): BlockingChange | undefined;
  /** The pending epoch change that waits for members without blocking commands; undefined if there is none. */
  waitingChange(): BlockingChange | undefined;
  /** The link to a peer is up. */
  onUp(peer: NodeId): void;
  /**
   * Called when a turn of the engine is durable, or a link has ended or was refused. Any of these may let a change of
   * epoch advance.
   */
  onProgress(): void;
  /**
   * Called when the record needs entries, or the hashes along its tree's right edge, that only peers
   * can supply.
   */
  onRecordLacking(): void;
  /** A peer sent the file of a cluster definition. */
  onFile(peer: NodeId, body: Uint8Array): void;
  /** A peer requested data of a past epoch. The answer goes over `links`. */
  onHistory(peer: NodeId, body: Uint8Array, links: AnswerLinks): void;
  /**
   * Stops the epoch change after its current step. If a step is running, returns a promise that resolves when
   * it ends.
   */
  stop(): Promise<void> | undefined;
  /** Releases the resources that are shared by all epochs. */
  close(): Promise<void>;
}

/**
 * Voting on the next epoch's definition. The types of changes and ballots belong to `clusters/member/`, so they are
 * opaque here.
 */
export interface Votes {
  view(): ProposalsView;
  /** Returns the open proposal with this digest. */
  find(digest: string): { readonly definition: EpochDefinition } | undefined;
  propose(changes: object): Promise<ProposalView>;
  vote(digest: string, options?: VoteOptions): Promise<void>;
  /** Applies a ballot that an operator has signed. */
  cast(ballot: object): Promise<void>;
  /**
   * Responds to a request from a non-member that has authenticated with `key`. Returning undefined closes the
   * connection.
   */
  visit(key: Uint8Array, question: Uint8Array, network: string): Uint8Array | undefined;
  /** Stops voting, and resolves when the last write has finished. Idempotent. */
  stop(): Promise<void>;
}

/** The calls that a node can answer before it has a log. */
export type StatusSource = Pick<
  QuorumcastNode,
  'id' | 'name' | 'cluster' | 'state' | 'address' | 'peers' | 'evidence' | 'inspect' | 'status'
>;

/** The links of one epoch, as needed to respond to peers' requests. */
export interface AnswerLinks {
  readonly nameOf: (peer: NodeId) => string;
  /** Returns false if the link is down. */
  readonly send: (peer: NodeId, frames: Uint8Array) => boolean;
  readonly queuedBytes: (peer: NodeId) => number;
}
