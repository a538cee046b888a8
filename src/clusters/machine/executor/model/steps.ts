import type { EntryDraft } from '../../../../node/record/entry-drafts.ts';
import type { AgreedRules } from '../../../../proof/agreed-rules.ts';
import type { CommittedEvents } from '../../../../proof/events.ts';
import type { Writes } from '../../../../proof/trie/store.ts';

/** The members of the epoch in which a message was ordered. */
export interface EpochMembers {
  readonly number: number;
  readonly names: readonly string[];
  readonly f: number;
  /**
   * The version of the ordering protocol, which decides the machine revision under which new rules run, the budget
   * for the ids of client commands, how long idempotency keys last, and whether a plain object undoes a throw.
   */
  readonly orderVersion?: number | undefined;
  /** The name (origin) of the cluster's transparency log; undefined if the cluster has none. */
  readonly record?: string | undefined;
  /** The agreed rules listed in the cluster definition of this epoch. */
  readonly agreedRules?: readonly AgreedRules[] | undefined;
}

/** A message of the total order. */
export interface OrderedMessage {
  readonly payload: Uint8Array;
  /** The name of the sender. */
  readonly from: string;
  readonly index: number;
  readonly epoch: EpochMembers;
}

/** The outcome of a command, as reported to the member that submitted it. */
export type Outcome =
  | {
      readonly accepted: true;
      readonly result: unknown;
      readonly events?: CommittedEvents;
      /** Set if the command was applied earlier, and its result is no longer kept. `result` then means nothing. */
      readonly resultGone?: true;
    }
  | {
      readonly accepted: false;
      readonly code: string;
      /** What `submit` rejects with. */
      readonly error: unknown;
    };

/** A command that was refused for the first time, for the member's log. */
export interface RefusedCommand {
  /** The name of the member, or the key of the client. */
  readonly from: string;
  /** The command as JSON. */
  readonly command: string;
}

/** A frozen set of writes. Batches must be committed in the order in which the machine returned them. */
export interface Batch {
  readonly writes: Writes;
}

/**
 * A seal: the content of its entry in the outcome log, except for the state root. Committing `batch`
 * yields that root.
 */
export interface Seal {
  readonly batch: Batch;
  readonly index: number;
  readonly version: number;
  /** The agreed time in milliseconds; 0 if there is none. */
  readonly now: number;
}

/**
 * The full texts of a call, of which the outcome log holds only digests, and the agreed time of the call (0 if there is
 * none).
 */
export interface CallTexts {
  readonly now: number;
  readonly input: string;
  readonly output: string;
  /** The events of the call, encoded by `eventsText`. */
  readonly events: string;
}

/** An effect that the caller of a machine must carry out. Steps are returned in the order in which they happened. */
export type Step =
  /**
   * The next entry of the outcome log. `mayBeLocal` is true if the outcome may have a local cause, such as a stack
   * overflow, so that other members may have had another outcome. `texts` has the call's full input, output and events,
   * and is undefined if the machine keeps its state in a plain object.
   */
  | {
      readonly kind: 'leaf';
      readonly leaf: EntryDraft;
      readonly mayBeLocal: boolean;
      readonly texts: CallTexts | undefined;
    }
  /**
   * The outcome of one of this member's own commands. It directly follows the command's `leaf` step, if there is one.
   * `position` is the command's place in its message.
   */
  | {
      readonly kind: 'outcome';
      readonly id: string;
      readonly position: number;
      readonly outcome: Outcome;
      /**
       * The cost of the command, roughly in bytes written. Its reads and its fuel are included.
       */
      readonly work: number;
      readonly refused?: RefusedCommand;
    }
  /**
   * This member's commands have exceeded its work limit, so the machine has paused the member, and the commands of its
   * message from `position` on had no effect. They may be sent again once the pause has ended.
   */
  | { readonly kind: 'put-off'; readonly id: string; readonly position: number }
  /** A `sync` message of this member has been applied. */
  | { readonly kind: 'sync'; readonly id: string }
  /** A member has asked for a seal, for the first time since the last one. */
  | { readonly kind: 'ask'; readonly from: string }
  /** A note from one replica to the others. Notes have no effect on the state. */
  | { readonly kind: 'note'; readonly from: string; readonly text: string }
  /**
   * Every member commits its state here (a seal), and enters the state's root as the next entry of the outcome log. One
   * index can have several seals.
   */
  | { readonly kind: 'seal'; readonly seal: Seal }
  /** These writes are to be committed locally, without a seal. */
  | { readonly kind: 'save'; readonly batch: Batch }
  /** Every member changes to this version of the rules here. */
  | { readonly kind: 'version'; readonly version: number }
  | Deployed
  /** The rules have called `context.log`. */
  | ({ readonly kind: 'log' } & LoggedLines)
  /** A warning for the programmer, which does not stop the machine. Each kind is reported once. */
  | { readonly kind: 'warning'; readonly warning: RulesWarning };

/** The result of a deployment of agreed rules. `failure` is present if they did not take effect, and says why. */
export interface Deployed {
  readonly kind: 'deployed';
  readonly version: number;
  readonly digest: string;
  readonly failure?: string;
}

/** What the rules have logged during one message or one step of a migration. */
export interface LoggedLines {
  readonly lines: readonly string[];
  /** The number of lines that were dropped because the buffer was full. */
  readonly dropped: number;
}

/** A mistake in the rules that does not stop the machine. */
export interface RulesWarning {
  /** The code of the process warning. */
  readonly code: 'QUORUMCAST_ASYNC' | 'QUORUMCAST_JSON' | 'QUORUMCAST_RULES' | 'QUORUMCAST_STATE_SIZE';
  readonly message: string;
  readonly hint: string;
}

/** A pending change to another version of the rules, for which this member is ready. */
export interface Upgrade {
  /** Set if the members are opening the machine for clients rather than changing its version. */
  readonly isOpening?: true;
  readonly version: number;
  /** The members that have not announced that they are ready. */
  readonly waitingFor: readonly string[];
  /** The members whose rules of that version have another fingerprint. */
  readonly differing: readonly string[];
}

/** What one run of a query has logged or thrown. */
export interface QueryOutput {
  readonly query: string;
  readonly client?: string | undefined;
  readonly logged?: LoggedLines | undefined;
  /** The text of an exception, with its place in the source. A `Refusal` is not one. */
  readonly exception?: string | undefined;
}
