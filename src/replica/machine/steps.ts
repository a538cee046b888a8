import type { QuorumcastError } from '../../base/index.ts';
import type { EntryDraft } from '../../record/index.ts';
import type { Writes } from '../../state/index.ts';

/** The members of the epoch in which a message was ordered. */
export interface EpochMembers {
  readonly number: number;
  readonly names: readonly string[];
  readonly f: number;
  /** The origin of the cluster's record; undefined if it has none. */
  readonly record?: string | undefined;
}

/** A message of the total order. */
export interface OrderedMessage {
  readonly payload: Uint8Array;
  /** The name of its sender. */
  readonly from: string;
  readonly index: number;
  readonly epoch: EpochMembers;
}

/** What came of a command for the member that submitted it. */
export type Outcome =
  | { readonly accepted: true; readonly result: unknown }
  | {
      readonly accepted: false;
      readonly code: string;
      /** What `submit` rejects with. */
      readonly error: unknown;
    };

/** Writes that the machine no longer changes. They are committed in the order in which they were given out. */
export interface Batch {
  readonly writes: Writes;
}

/** What a seal's leaf says besides the root, which the commit of its batch gives. */
export interface Seal {
  readonly batch: Batch;
  readonly index: number;
  readonly version: number;
  /** The agreed time in milliseconds; 0 if there is none. */
  readonly now: number;
}

/** What a machine reports, in the order in which it happened. */
export type Step =
  /** The next entry of the outcome log. `mayBeLocal`: as in `Verdict`. */
  | { readonly kind: 'leaf'; readonly leaf: EntryDraft; readonly mayBeLocal: boolean }
  /** For this member's own commands only, directly after the command's leaf if it has one. `position`: in its message. */
  | { readonly kind: 'outcome'; readonly id: string; readonly position: number; readonly outcome: Outcome }
  /** The commands of this member's own message from `position` on had no effect, and may be sent again once it has resumed. */
  | { readonly kind: 'put-off'; readonly id: string; readonly position: number }
  /** For this member's own messages only. */
  | { readonly kind: 'sync'; readonly id: string }
  /** A member has asked for a seal, for the first time since the last one. */
  | { readonly kind: 'ask'; readonly from: string }
  /** From one replica to the others; it has no effect on the state. */
  | { readonly kind: 'note'; readonly from: string; readonly text: string }
  /** Every member seals here. The seal's leaf comes next in the outcome log. One index can have several seals. */
  | { readonly kind: 'seal'; readonly seal: Seal }
  /** Every member changes to this version of the rules here. */
  | { readonly kind: 'version'; readonly version: number }
  /** The rules have called `context.log`. */
  | ({ readonly kind: 'log' } & LoggedLines)
  /** The programmer should know this; the machine goes on. Each kind is reported once. */
  | { readonly kind: 'warning'; readonly warning: RulesWarning };

/** What the rules have logged during one message or one step of a migration. */
export interface LoggedLines {
  readonly lines: readonly string[];
  /** The number of further lines, which were not kept. */
  readonly dropped: number;
}

/** A mistake in the rules that does not stop the machine. */
export interface RulesWarning {
  /** The code of the process warning. */
  readonly code: 'QUORUMCAST_ASYNC' | 'QUORUMCAST_JSON' | 'QUORUMCAST_RULES' | 'QUORUMCAST_STATE_SIZE';
  readonly message: string;
  readonly hint: string;
}

/** Whether a machine takes the next message. */
export type MachineCondition =
  | { readonly kind: 'running' }
  /** It takes none until `migrate` has been called often enough. */
  | { readonly kind: 'migrating'; readonly version: number; readonly steps: number }
  /** It takes none any more: this program lacks the version that applies from here on. */
  | { readonly kind: 'lacking'; readonly version: number; readonly error: QuorumcastError };

/** A change of version for which this member is ready. */
export interface Upgrade {
  /** It is no change of version: the members open the machine for clients. */
  readonly isOpening?: true;
  readonly version: number;
  /** The members that have not said that they are. */
  readonly waitingFor: readonly string[];
  /** The members whose rules of that version have another fingerprint. */
  readonly differing: readonly string[];
}
