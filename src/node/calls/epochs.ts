import type { Signal } from '../../base/signal.ts';

/** One member during the change to the next epoch, as this node sees it. */
export interface EpochMemberView {
  readonly name: string;
  /**
   * Whether the member's END was delivered here, and with it all its
   * messages of this epoch.
   */
  readonly ended: boolean;
  /** Whether the member has delivered all messages of the epoch, as far as this node knows. */
  readonly drained: boolean;
  /** Whether the others have stopped waiting for this member to end its stream. */
  readonly givenUp: boolean;
}

/** A change of epoch that has blocked commands and broadcasts at this node for longer than a change normally takes. */
export interface BlockingChange {
  /** The epoch that the change leads to. */
  readonly epoch: number;
  /** How long commands have been blocked. */
  readonly forMs: number;
  /** The members that the change waits for: at least one, and possibly this member itself. */
  readonly waitsFor: readonly string[];
  /** What operators can do to end the wait. */
  readonly remedy: string;
}

/** The present epoch, and the one that this node is switching to. */
export interface EpochsView {
  readonly epoch: number;
  /** The digest of the current cluster definition, shortened for display. */
  readonly digest: string;
  /** The version of the total order; absent without one. */
  readonly orderVersion?: number;
  /** Set once this member has been removed by the next epoch and no peer needs its data any more. */
  readonly left?: boolean;
  /**
   * The accepted messages of this member that were lost in an epoch change with `changes: 'quorum'`: the sequence
   * numbers `from` to `to`, which were sent in `epoch` and never ordered. Absent if there are none. The list survives
   * restarts, and has the last 64 such ranges.
   */
  readonly dropped?: readonly { readonly epoch: number; readonly from: number; readonly to: number }[];
  /** Undefined if no change is pending. */
  readonly next:
    | {
        readonly epoch: number;
        readonly digest: string;
        /** When the change began here, wall clock, ISO 8601. */
        readonly since: string;
        /** The names of the members that were given up: the change of epoch no longer waits for them. */
        readonly givenUp: readonly string[];
        readonly members: readonly EpochMemberView[];
        /** What the change waits for, one sentence each. */
        readonly reasons: readonly string[];
      }
    | undefined;
}

/**
 * A member's record key (for signing checkpoints), certified by its identity key. Member cards contain it,
 * and nodes send it to their peers.
 */
export interface SignedRecordKey {
  readonly name: string;
  /** Lower-case hex of the raw Ed25519 key with which the member cosigns checkpoints. */
  readonly recordKey: string;
  /** Lower-case hex of the identity key's signature over the name and the record key. */
  readonly recordKeySignature: string;
}

/** An epoch in the chain that leads to the present one. */
export interface EpochLink<Definition> {
  readonly definition: Definition;
  /**
   * The members' signed statement of where this epoch ended, as `followEpochs` takes it. Undefined for the present
   * epoch, for epochs before the cluster had a record, and until a quorum has signed.
   */
  readonly handover: string | undefined;
}

/** A message whose payload matches its entry in the record. */
export interface RecordedMessage {
  /** The message's index in the total order, from 1. */
  readonly index: number;
  readonly senderName: string;
  readonly seq: number;
  readonly payload: Uint8Array;
}

/** Options of `recorded`. */
export interface RecordedOptions {
  /** The most messages to return. Default: as many as one read gives, up to 1,024. */
  readonly limit?: number;
  readonly signal?: Signal;
}

/** A proposal for the next epoch, as this node sees it. All lists of members hold names. */
export interface ProposalView {
  /** The digest of the proposed definition, in hex. */
  readonly digest: string;
  /** The digest, shortened for display. */
  readonly shortDigest: string;
  /** Present if this node may have shown another proposal with the same short digest. A vote then needs the whole one. */
  readonly isShortDigestAmbiguous?: boolean;
  readonly epoch: number;
  /**
   * `open`: collecting votes. `won`: it has enough votes, and nodes are approving it. `switching`: the epoch
   * change has begun.
   */
  readonly state: 'open' | 'won' | 'switching';
  readonly proposers: readonly string[];
  /**
   * The members that received a request for this proposal from someone claiming to be a member that lost its
   * key. The claim is unverified.
   */
  readonly requestedAt: readonly string[];
  /** What the proposal changes, one sentence each. */
  readonly changes: readonly string[];
  readonly givenUp: readonly string[];
  /** The public keys that the proposal adds, in hex. Compare them with their owners before you vote. */
  readonly newKeys: readonly { readonly name: string; readonly publicKey: string }[];
  /**
   * Present if the proposal gives state machines new rules. `rulesFileOf` returns the file with
   * such a digest.
   */
  readonly rules?: readonly { readonly machine: string; readonly version: number; readonly digest: string }[];
  readonly votes: readonly string[];
  /** What the proposal is waiting for, one sentence each. */
  readonly reasons: readonly string[];
  /** `signing` or `switching` while the proposal goes ahead by itself. Later releases may have more codes. */
  readonly reasonCode?: string | undefined;
}

/** The proposals that can still take effect, those with most votes first. */
export interface ProposalsView {
  readonly epoch: number;
  /** The digest of the definition in force, in hex. */
  readonly digest: string;
  readonly votesNeeded: number;
  /**
   * The serial number that a ballot (a signed request to propose, vote or withdraw) over HTTP must contain. A ballot
   * with an old serial number is refused.
   */
  readonly serial: number;
  readonly proposals: readonly ProposalView[];
}

/** Options of `vote`. */
export interface VoteOptions {
  /** Withdraws the vote, and also the proposal if this member made it. */
  readonly withdraw?: boolean;
}
