// The types that `NodePlatform.loadRules` returns to a state machine. `clusters/machine/sandbox/` implements them.

import type { QuorumcastError } from '../base/quorumcast-error.ts';
import type { Signal } from '../base/signal.ts';
import type { Emitted } from '../proof/events.ts';
import type { StateReader } from '../proof/trie/store.ts';

/** The limits that members agree on together with the rules. */
export interface RulesLimits {
  readonly commandFuel: number;
  readonly tickFuel: number;
  /** The fuel for one step of a migration, and for `initial`. */
  readonly migrationFuel: number;
  readonly queryFuel: number;
  /** The heap, which holds the code as well as the data of a call. */
  readonly memoryMiB: number;
}

/** The result of loading a rules file. It is the same at every member, except for the wording of an error. */
export type Loading =
  | { readonly rules: LoadedRules; readonly failure?: undefined }
  | { readonly rules?: undefined; readonly failure: QuorumcastError };

/** What anybody may read and send at a public listener, as rules declare it. */
export interface PublicAccess {
  /** The keys whose values anybody may read, by their first part: `['balance']`, or `['*']` for all. Default: none. */
  readonly values?: readonly string[];
  /** The topics whose events anybody may follow: `['paid', 'user/*']`, or `['*']` for all. Default: none. */
  readonly topics?: readonly string[];
  /** The longest command of a client in bytes of JSON, from 1,024 to 65,536. Default: 8,192. */
  readonly commandBytes?: number;
}

/** The settings that a rules file declares, and which callbacks it defines. */
export interface RulesSettings {
  readonly name: string | undefined;
  readonly tickMs: number | undefined;
  readonly clients: boolean;
  readonly resetTime: boolean;
  readonly fractions: boolean;
  readonly hasInitial: boolean;
  readonly hasTick: boolean;
  readonly hasWake: boolean;
  readonly hasMigrate: boolean;
  readonly queries: readonly string[];
}

/**
 * A rules file loaded into its sandbox engine. No state is kept between calls, so machines can share an
 * instance.
 */
export interface LoadedRules extends RulesSettings {
  readonly digest: string;
  readonly engine: number;
  readonly limits: RulesLimits;
  /** The field `publicAccess`, as the rules have written it. */
  readonly publicAccessField: unknown;
  /** The rules' `publicAccess` with defaults filled in; undefined if that field is absent or invalid. */
  readonly publicAccess: Required<PublicAccess> | undefined;
  /** Returns the names of the functions in `clientQueries`. They are only shown to people. */
  readonly clientQueries: () => readonly string[];
  /** Whether the program of the rules contains this text. */
  readonly hasText: (text: string) => boolean;
  /** The result of running `initial` on an empty state. */
  readonly initial: Execution;
  /** Executes a call on this thread, however long that takes. */
  readonly execute: (call: RulesCall, state: RulesState) => Execution;
  /**
   * Tries to execute a call on this thread. If the call runs long and a worker thread is available, abandons it and
   * returns undefined.
   */
  readonly attempt: (call: RulesCall, state: RulesState) => Execution | undefined;
  /**
   * Executes in a worker thread a call that `attempt` abandoned. The state must not change meanwhile. Rejects if
   * aborted.
   */
  readonly executeInThread: (call: RulesCall, state: RulesState, signal: Signal) => Promise<Execution>;
  /** Returns the message of an execution, with the place in the source at which the rules have thrown. */
  readonly explain: (execution: Execution) => string;
}

/**
 * What a state machine will do with its state when it gets new rules: migrate it, keep it, or
 * refuse rules that do not fit it.
 */
export interface MigrationPlan {
  readonly kind: 'migrate' | 'keep' | 'refuse';
  readonly text: string;
  /** What to do about a refusal, or about a warning in `text`. */
  readonly hint?: string;
  /** Set if the machine has to take this revision to follow the plan. */
  readonly revision?: number;
}

/** The state that a call reads. A call never changes it, but returns its writes. */
export type RulesState = Pick<StateReader, 'get' | 'range'>;

/** The values that the rules see in a command's context. */
export type CommandFacts = readonly [
  from: string,
  index: number,
  now?: number | undefined,
  client?: string,
  via?: string,
];

/** One call of the rules. */
export interface RulesCall {
  /** Whether the call is a query, which must not write to the state. */
  readonly isQuery: boolean;
  /**
   * Marks a call of one of the rules' `clientQueries`. The sandbox can call those only after it has run the adapter
   * script in `query-scripts.ts`.
   */
  readonly isOfClient?: true | undefined;
  /** Marks a dry run. If it runs long, it is moved to the worker thread that executes queries. */
  readonly isDry?: true | undefined;
  /**
   * JSON text: the command if `facts` is present, and otherwise an array of the function to call and its
   * arguments.
   */
  readonly text: string;
  readonly facts?: CommandFacts | undefined;
  readonly fuel: number;
  /** The seed of the ids that the rules generate: `context.id` hashes this text with a counter. */
  readonly idPrefix: string;
}

/** The complete result of a call. It depends only on the rules, the call and the state. */
export interface Execution {
  /** `invalid`: the schema has rejected the command. `refused`: the rules have thrown a `Refusal`, or met a limit. */
  readonly ending: 'returned' | 'invalid' | 'refused' | 'threw';
  /** The result as JSON (empty for undefined), or the code of the refusal. */
  readonly output: string;
  /** The error message, if the call did not return normally. */
  readonly message: string;
  /** The engine's stack trace of an exception. */
  readonly stack: string;
  /** Keys and values in the order in which they were written, each after its length. Empty unless the call returned. */
  readonly writes: string;
  /** The SHA-256 of large `writes`, one character per byte, if the worker thread has already computed it. */
  readonly writesDigest?: string;
  /** The events that the call emitted; undefined if there are none, or if the call did not return normally. */
  readonly events?: readonly Emitted[] | undefined;
  readonly work: number;
  readonly readWork: number;
  /** Whether the call was stopped for exceeding a limit on reads or writes. */
  readonly isCut: boolean;
  readonly fuel: number;
  readonly logged: { readonly lines: readonly string[]; readonly dropped: number } | undefined;
}
