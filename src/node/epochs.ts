import type { NodeId } from '../base/committee/committee.ts';
import type { QuorumcastError } from '../base/quorumcast-error.ts';
import type { RecoveryMark } from './calls/cursors.ts';
import type {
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
  /** Answers for the node while it waits for its first epoch to begin. */
  readonly joining: (StatusSource & { refusal(): QuorumcastError }) | undefined;
  /** Whether broadcasts must wait; an error if they would wait for ever. */
  readonly barred: QuorumcastError | boolean;
  /** Whether the logs of past epochs fall under retention; undefined if they are kept although no setting says so. */
  readonly dropsPast: boolean | undefined;
  readonly pastEvidence: { readonly list: readonly Evidence[]; readonly total: number };
  /** Returns the logs of all epochs as one store. The node calls it once, with the log of the first epoch that it runs. */
  reading(store: Store, cluster: Definition, notices: StorageNotices): Store;
  /** Makes this the present epoch of that store. */
  beginEpoch(store: Store, cluster: Definition): void;
  /** Starts the change to a definition that an operator has handed to the node. */
  accept(next: Definition): Promise<void>;
  view(): EpochsView;
  recordKeys(): readonly SignedRecordKey[];
  chain(): readonly EpochLink<Definition>[];
  /** The recoveries that lead to the present epoch, the oldest first. It is cheap to call. */
  recoveries(): readonly RecoveryMark[];
  /** Returns at most `limit` messages of the record from this index on. */
  recorded(index: number, limit: number): Promise<readonly RecordedMessage[]>;
  /** Adds what a change waits for to the reasons of a status. */
  explain(reasons: NodeStatus['reasons']): NodeStatus['reasons'];
  /** The link to a peer is up. */
  onUp(peer: NodeId, name: string, wireVersion: number): void;
  /** A turn of the engine is durable, or a link has ended or was refused. Either may let a change advance. */
  onProgress(): void;
  /** The record lacks entries or an edge that only peers can supply. */
  onRecordLacking(): void;
  /** A peer sent the file of a cluster definition. */
  onFile(peer: NodeId, body: Uint8Array): void;
  /** A peer requested data of a past epoch. The answer goes over `links`. */
  onHistory(peer: NodeId, body: Uint8Array, links: AnswerLinks): void;
  /** Begins no further step. If one is under way, returns a promise of its end. */
  stop(): Promise<void> | undefined;
  /** Closes what outlives the last epoch. */
  close(): Promise<void>;
}

/** Proposals for the next epoch. The owner of the definitions knows what changes and ballots look like. */
export interface Votes {
  view(): ProposalsView;
  propose(changes: object): Promise<ProposalView>;
  vote(digest: string, options?: VoteOptions): Promise<void>;
  /** Carries out what an operator has signed. */
  cast(ballot: object): Promise<void>;
  /** Answers somebody who is no member, and has proved this key. Undefined ends the connection. */
  visit(key: Uint8Array, question: Uint8Array, network: string): Uint8Array | undefined;
  /** Begins no further step. Resolves when the last write has finished. It can be called again. */
  stop(): Promise<void>;
}

/** The calls that a node can answer before it has a log. */
export type StatusSource = Pick<
  QuorumcastNode,
  'id' | 'name' | 'cluster' | 'state' | 'address' | 'peers' | 'evidence' | 'inspect' | 'status'
>;

/** The links of one epoch, as answers to peers use them. */
export interface AnswerLinks {
  readonly nameOf: (peer: NodeId) => string;
  /** Returns false if the link is down. */
  readonly send: (peer: NodeId, frames: Uint8Array) => boolean;
  readonly queuedBytes: (peer: NodeId) => number;
}
