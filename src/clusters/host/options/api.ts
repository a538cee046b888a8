import type { NodeId } from '../../../base/committee/committee.ts';
import type { AgreeOptions as AnyAgreeOptions } from '../../../node/calls/agreement.ts';
import type { Logger } from '../../../node/calls/logger.ts';
import type {
  BroadcastManyOptions as AnyBroadcastManyOptions,
  BroadcastOptions as AnyBroadcastOptions,
  DeliveriesOptions as AnyDeliveriesOptions,
} from '../../../node/calls/node.ts';
import type { ClusterDefinition } from '../membership/definition/definition.ts';
import type { Identity } from '../membership/identity/identity.ts';

export type {
  AgreeingNode,
  Agreement,
  AgreementCounts,
  AgreementProposal,
  AgreementValue,
  AgreementView,
  AnyAgreement,
} from '../../../node/calls/agreement.ts';
export type { Logger } from '../../../node/calls/logger.ts';
export type { Divergence, MachineState, MachineStatus, MachineWait } from '../../../node/calls/machines.ts';
export type {
  Broadcast,
  BroadcastRange,
  CloseReport,
  ClusterInfo,
  CodedReason,
  ConsumerView,
  Cursor,
  Delivery,
  DeliveryBatch,
  DeliveryGap,
  Evidence,
  InstanceRef,
  InstanceView,
  NodeEvents,
  NodeState,
  NodeStatus,
  OrderedDelivery,
  OrderView,
  OrderWait,
  PeerLimit,
  PeerView,
  ProofDocument,
  QuorumcastNode,
} from '../../../node/calls/node.ts';
export type { Receipt, RecordView } from '../../../node/calls/record.ts';

export interface BroadcastOptions extends AnyBroadcastOptions {
  readonly signal?: AbortSignal;
}

export interface BroadcastManyOptions extends AnyBroadcastManyOptions {
  readonly signal?: AbortSignal;
}

export interface DeliveriesOptions extends AnyDeliveriesOptions {
  /** Ends the iteration. */
  readonly signal?: AbortSignal;
}

export interface AgreeOptions extends AnyAgreeOptions {
  /** Stops waiting for the result. The agreement itself continues. */
  readonly signal?: AbortSignal;
}

/** Options of `createNode`. The first two are required; everything else has a safe default. */
export interface NodeOptions {
  /** The cluster definition, or the path of its file. */
  readonly cluster: string | URL | ClusterDefinition;
  /** This member's key, or the path of its file. */
  readonly identity: string | URL | Identity;
  /**
   * This member's key in the next epoch, if that differs, or the path of its file. Default: the file next to the
   * present key file with the same name and `.next`. Used once that epoch begins.
   */
  readonly nextIdentity?: string | URL | Identity;
  /** `host:port` to listen on; default: this member's first address in the definition. Port 0 takes a free one. */
  readonly listen?: string;
  /**
   * The file with this member's share of the common coin. Required if the cluster has a common coin, and invalid otherwise.
   */
  readonly coin?: string | URL;
  /** Folder of the log, made if missing. `false`: memory only, a new log identity each start. Default `.quorumcast`. */
  readonly dataDir?: string | false;
  /**
   * For a member that joins a running cluster: whether to download all earlier epochs before it starts. Only used at the
   * first start. Needs a data directory, and f+1 members that kept those epochs completely and allow it. With `available` it
   * skips epochs that no member has, and cannot add them later. Default: false.
   */
  readonly history?: boolean | 'available';
  /**
   * Which new members may download the earlier epochs kept by this one: all, none, or a list of names. Each member decides
   * for itself; a new member needs f+1 that allow it, or one for the entries and payloads of the record. Default: all.
   */
  readonly historyFor?: 'all' | 'none' | readonly string[];
  /**
   * A folder that `quorumcast backup` has written at any member. This member copies the machine states that it lacks
   * from the folder, so that it fetches only later changes from its peers, and also uses the folder as its `archive`.
   * Everything read from the folder is verified. Default: none.
   */
  readonly fromBackup?: string | URL;
  /**
   * A folder that `quorumcast record export` has written. This member reads from it the entries and payloads that it lacks, before
   * it asks a peer, and checks them against its record. Default: none.
   */
  readonly archive?: string | URL;
  /**
   * Whether to accept a message. Called before this member's ECHO, and before its own broadcasts. Must return true or false
   * without a promise, and the same at every member. An exception counts as false, with a `warning`. Default: all.
   */
  readonly validate?: (candidate: { readonly sender: NodeId; readonly payload: Uint8Array }) => boolean;
  /**
   * Decides whether a value is acceptable in the agreement on a topic. Called before this member supports any proposal,
   * including its own. Must return true or false without a promise, and the same at every member and at any time; an
   * exception counts as false, with a `warning`. Default: any value of 1 to 1,024 bytes.
   */
  readonly validateValue?: (proposed: { readonly topic: string; readonly value: Uint8Array }) => boolean;
  /** Sizes may have a unit, as in `'64MiB'`. */
  readonly limits?: { readonly [Name in keyof NodeLimits]?: number | string };
  /**
   * How much delivered data is kept on disk. A node without a data directory uses `limits` alone.
   * Texts are read as in the settings: `'1GiB'`, `'all'`, `'7d'`.
   */
  readonly retention?: { readonly [Name in keyof RetentionLimits]?: number | string };
  /**
   * Keeps every message for at least this long, whatever others send and whatever `retention` says. From a minute to 30 days. It needs
   * `quotaBytes` and a data directory. Set both to the same values at every member. Default: none.
   */
  readonly keepMs?: number;
  /**
   * With `keepMs`: how many bytes each member may add to the log within that time, from 1 MiB to 1 TiB. A member that sends faster gets
   * a retryable ERR_BACKLOG_FULL.
   */
  readonly quotaBytes?: number;
  /**
   * `drop`: the logs of past epochs are subject to `retention`. `keep`: they stay until an operator deletes them.
   * Default: `keep` in a data directory that an earlier release created, or that has downloaded the history; otherwise
   * `drop`.
   */
  readonly pastEpochs?: 'keep' | 'drop';
  /**
   * `drop`: `retention.ageSeconds` also deletes the history of each state machine. `keep`: only its size limits that
   * history. Default: `keep` in a data directory with a history that an earlier release limited by size alone; otherwise
   * `drop`.
   */
  readonly expiredHistory?: 'keep' | 'drop';
  /** Where log lines are written. Default: nowhere. */
  readonly logger?: Logger | false;
  /** Aborts the start. Later it closes the node. */
  readonly signal?: AbortSignal;
}

/** Limits that each node chooses for itself. The common ones are in the cluster definition. */
export interface NodeLimits {
  /** Bytes queued for one peer before its link is closed and resynchronised. Default 32 MiB. */
  readonly bufferedBytesPerPeer: number;
  /**
   * Maximum bytes of this member's own messages that may wait for room in its window of open broadcast instances;
   * beyond it `broadcast` refuses. Each message counts 64 bytes extra. Default 16 MiB.
   */
  readonly pendingBytes: number;
  /** Without a data directory: number of delivered messages kept for readers and slow peers. Default 65,536. */
  readonly backlogMessages: number;
  /**
   * Without a data directory: bytes of delivered messages kept. The lower of this limit and `backlogMessages` applies.
   * The newest instance is always kept. Default 64 MiB.
   */
  readonly backlogBytes: number;
}

/**
 * How long a delivered message is kept: until the log is longer than `bytes`, `messages` later messages were delivered,
 * or the message is older than `ageSeconds`. The log is deleted in whole segments, each an eighth of `bytes`.
 */
export interface RetentionLimits {
  /** Bytes of the log. At least 8 MiB, default 1 GiB; `Infinity` keeps everything. */
  readonly bytes: number;
  /** The number of delivered messages to keep. Default: unlimited, apart from `bytes`. */
  readonly messages: number;
  /**
   * The maximum age of a message by the wall clock; at least 60. It also limits the history of each machine. Default:
   * forever.
   */
  readonly ageSeconds: number;
  /** Bytes in excess of `bytes` that slow consumers may use by not acknowledging messages. Default 1 GiB. */
  readonly laggardBytes: number;
}
