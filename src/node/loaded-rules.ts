// What `NodePlatform.loadRules` gives to a machine. `machine/sandbox/` implements it.

import type { QuorumcastError } from '../base/quorumcast-error.ts';
import type { Signal } from '../base/signal.ts';
import type { Emitted } from '../proof/events.ts';
import type { StateReader } from '../proof/trie/store.ts';

/** The limits that members agree on together with the rules. */
export interface RulesLimits {
  readonly commandFuel: number;
  readonly tickFuel: number;
  /** For one step of a migration, and for `initial`. */
  readonly migrationFuel: number;
  readonly queryFuel: number;
  /** The heap, which holds the code as well as the data of a call. */
  readonly memoryMiB: number;
}

/** The verdict on a rules file, which is the same at every member. Only the words of a failure may differ. */
export type Loading =
  | { readonly rules: LoadedRules; readonly failure?: undefined }
  | { readonly rules?: undefined; readonly failure: QuorumcastError };

/** What rules say about themselves. */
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

/** Rules in their engine. They keep nothing from one call to the next, so machines can share them. */
export interface LoadedRules extends RulesSettings {
  readonly digest: string;
  readonly engine: number;
  readonly limits: RulesLimits;
  /** What `initial` has done to an empty state. */
  readonly initial: Execution;
  /** Executes a call on this thread, however long that takes. */
  readonly execute: (call: RulesCall, state: RulesState) => Execution;
  /** Executes a call on this thread, or returns undefined if it takes long and there is another thread for it. */
  readonly attempt: (call: RulesCall, state: RulesState) => Execution | undefined;
  /** Executes a call that `attempt` has given up. The state must not change meanwhile. Rejects after an abort. */
  readonly executeInThread: (call: RulesCall, state: RulesState, signal: Signal) => Promise<Execution>;
  /** Returns the message of an execution, with the place in the source at which the rules have thrown. */
  readonly explain: (execution: Execution) => string;
}

/** The state that a call reads. A call never changes it, but returns its writes. */
export type RulesState = Pick<StateReader, 'get' | 'range'>;

/** What the context of a command says. */
export type CommandFacts = readonly [
  from: string,
  index: number,
  now?: number | undefined,
  client?: string,
  via?: string,
];

/** One call of the rules. */
export interface RulesCall {
  /** A query cannot write. */
  readonly isQuery: boolean;
  /** A long dry run goes to the thread of the queries. */
  readonly isDry?: true | undefined;
  /** JSON. With `facts` it is a command, and otherwise a list: what is called, and then the arguments. */
  readonly text: string;
  readonly facts?: CommandFacts | undefined;
  readonly fuel: number;
  /** `context.id` hashes this text with a counter. */
  readonly idPrefix: string;
}

/** All that a call has done. It depends only on the rules, the call and the state. */
export interface Execution {
  /** `invalid`: the schema has rejected the command. `refused`: the rules have thrown a `Refusal`, or met a limit. */
  readonly ending: 'returned' | 'invalid' | 'refused' | 'threw';
  /** The result as JSON (empty for undefined), or the code of the refusal. */
  readonly output: string;
  /** Why the call has not returned. */
  readonly message: string;
  /** The engine's stack trace of an exception. */
  readonly stack: string;
  /** Keys and values in the order in which they were written, each after its length. Empty unless the call returned. */
  readonly writes: string;
  /** The SHA-256 of long `writes`, with one character per byte, if a thread has spared its caller that work. */
  readonly writesDigest?: string;
  /** Undefined unless the call has emitted events, and returned. */
  readonly events?: readonly Emitted[] | undefined;
  readonly work: number;
  readonly readWork: number;
  /** Whether a limit on reads or writes has ended the call. */
  readonly isCut: boolean;
  readonly fuel: number;
  readonly logged: { readonly lines: readonly string[]; readonly dropped: number } | undefined;
}
