/// <reference lib="esnext.disposable" preserve="true" />

import type { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { Signal } from '../../base/signal.ts';
import type { FetchProgress, MachineStatus } from '../../node/calls/machines.ts';
import type { OutcomeEvents } from '../../proof/events.ts';
import type { SignedCommand, UnsignedCommand } from '../../proof/signed-command.ts';
import type { Key } from '../../proof/trie/key.ts';
import type { ProvenEvents } from '../../proof/trie/proven-events.ts';
import type { ProvenValue } from '../../proof/trie/proven-value.ts';
import type { EventsOptions, TopicEvent } from '../../proof/trie/topic.ts';
import type {
  DryRun,
  Queries,
  QueryArguments,
  QueryResult,
  RangeOptions,
  StateEntry,
  TypedCommand,
  TypedResult,
} from './executor/rules/rules.ts';

declare global {
  /**
   * An empty declaration of the platform's `AbortSignal`, so that this file compiles without the types of Node.js or
   * the DOM.
   */
  interface AbortSignal {}
}

/** Options of `replicate`. */
export interface ReplicateOptions {
  /** Ends the wait for the state; once the replica runs, closes it. */
  readonly signal?: AbortSignal & Signal;
  /** Called for each part of a state that is downloaded from other members. */
  readonly onProgress?: (progress: FetchProgress) => void;
}

export interface SubmitOptions {
  /** A command that has changed something is applied once under its key at this member, however late it is repeated. */
  readonly idempotencyKey?: string;
  readonly signal?: AbortSignal & Signal;
}

/** A state that all members share. */
export interface Replicated<State, Command, Result, Results = unknown> extends AsyncDisposable {
  /** The state after the last command that was applied here. Do not modify it, and do not hold on to it or its parts. */
  readonly state: State;
  /** The index in the total order up to which commands are applied here. */
  readonly index: number;
  /**
   * Why calls are refused at this member; undefined while the machine works. ERR_DIVERGED clears when the state is
   * repaired.
   */
  readonly failed: QuorumcastError | undefined;
  /**
   * Submits a command. Resolves to its result, which is the same at every member. Rejects with what the rules threw.
   * Without a quorum it waits until `signal` fires. After a timeout, repeat the call with the same `idempotencyKey` to
   * get the first outcome.
   * @throws QuorumcastError as `broadcast`; ERR_DIVERGED; ERR_REFUSED, ERR_IDEMPOTENCY_CONFLICT for a key that was used
   * before; ERR_ALREADY_APPLIED if its command was applied, and the result is no longer kept; ERR_RETENTION if this member has skipped the command while it fetched the state
   */
  submit<Type extends keyof Results>(
    command: TypedCommand<Command, Results, Type>,
    options?: SubmitOptions,
  ): Promise<TypedResult<Result, Results, Type>>;
  /** Resolves once the state contains everything that was ordered at any member before this call. */
  sync(options?: { readonly signal?: Signal }): Promise<void>;
  /** Saves the state and stops the replica. The node continues. `node.close()` closes all its machines. */
  close(): Promise<void>;
}

/** The outcome of a command, and its proof. The whole object is JSON. */
export interface OutcomeReceipt<Result = unknown> extends OutcomeEvents {
  /** The index of the command in the total order. */
  readonly index: number;
  readonly command: unknown;
  /** The result that the rules returned; absent if the command was refused. */
  readonly result?: Result;
  /** The code of the refusal; absent if the command was accepted. */
  readonly refused?: string;
  /** The text that `verifyOutcome` checks. */
  readonly receipt: string;
}

/** The keys whose values differ between two members at one seal. */
export interface StateDifference {
  /** The index in the order at which the states were compared. */
  readonly index: number;
  /**
   * `key` is a key as JSON, a path in a plain object, or a description of one of the machine's internal keys. Values
   * are JSON.
   */
  readonly keys: readonly {
    readonly key: string;
    readonly ours: string | undefined;
    readonly theirs: string | undefined;
  }[];
  /** False if more keys differ than are listed. */
  readonly complete: boolean;
}

/**
 * The final outcome of a client's command, and its proof. The whole object is JSON, and can be passed to
 * `verifyOutcome` unchanged.
 */
export interface SignedOutcome<Result = unknown> extends OutcomeReceipt<Result>, UnsignedCommand {
  /** Why it was refused, in words, if this member knows that. The receipt does not prove it. */
  readonly message?: string;
}

/** A seal, and the receipt that a quorum has signed it. `verifySeal` checks it. */
export interface ProvenSeal {
  /** The name of the machine's outcome log. Clients include it in the commands that they sign. */
  readonly log: string;
  readonly index: number;
  /** The agreed time in milliseconds since 1970. */
  readonly now: number;
  /** The version of the rules. */
  readonly version: number;
  readonly receipt: string;
}

/** How recent a seal must be. The call waits until such a seal exists. */
export interface SealOptions {
  /** The lowest acceptable index in the order, such as that of the client's last command. */
  readonly index?: number;
  /** The earliest acceptable agreed time. */
  readonly time?: number;
  readonly signal?: Signal;
}

/** Options of `relay`. */
export interface RelayOptions {
  readonly signal?: Signal;
  /** Called once the signature is known to be the client's. An exception keeps the command from being relayed. */
  readonly onVerified?: () => void;
  /**
   * Whether a command that is sent again gets the receipt that this member already has. By default, the first
   * repetition of an answered command goes through the total order again, without being applied again, so that its
   * receipt and later ones say `repeated`.
   */
  readonly reuseReceipt?: boolean;
  /** The topics whose events the answer shows, as names or patterns such as `user/*`. Default: none. */
  readonly topics?: readonly string[];
}

/** The calls for external clients, which trust no single member. `servePublic` offers them over HTTP. */
export interface ClientAccess<Result = unknown> {
  /** Whether the rules in force have `clients: true`. */
  readonly accepted: boolean;
  /**
   * Relays a client's command, and resolves once a quorum has signed its outcome, even if that is a refusal. A
   * repetition returns the first outcome. If the promise rejects, another copy of the command may still be applied.
   * @throws QuorumcastError ERR_USAGE for an invalid signature; ERR_CLUSTER_MISMATCH, ERR_IDEMPOTENCY_CONFLICT,
   * ERR_RETENTION, ERR_BACKLOG_FULL, ERR_NOT_READY; as `submit`
   */
  relay(signed: SignedCommand, options?: RelayOptions): Promise<SignedOutcome<Result>>;
  /**
   * Resolves to the proven outcome of a client's command; undefined if this member finds none among its recent ones. The
   * answer contains the command, so give it only to that client.
   * @throws QuorumcastError ERR_RETENTION if it has an outcome that this member cannot prove; ERR_USAGE, ERR_NOT_READY
   */
  outcome(
    id: string,
    options: { readonly client: string } & Pick<RelayOptions, 'topics' | 'signal'>,
  ): Promise<SignedOutcome<Result> | undefined>;
  /**
   * A dry run for an unauthenticated caller, who can name any client. The run may therefore read only keys whose first
   * parts are `shown`, by default all, and it hides the text of an exception.
   * @throws QuorumcastError ERR_FORBIDDEN if the rules read another key; ERR_USAGE, ERR_NOT_READY, ERR_BACKLOG_FULL
   */
  dryRun(
    command: unknown,
    options: { readonly client: string; readonly shown?: readonly string[] } & Pick<RelayOptions, 'topics'>,
  ): Promise<DryRun<Result>>;
  /**
   * Resolves to the newest seal that a quorum has signed.
   * @throws QuorumcastError ERR_NOT_READY; ERR_USAGE without a record
   */
  seal(options?: SealOptions): Promise<ProvenSeal>;
  /**
   * Proves a key's value, or its absence, at the newest signed seal. `verifyValue` checks it.
   * A proof of absence contains other keys.
   * `shown` lists the first parts of the keys that the caller may see; by default it may see all. With `unproven`, an absence whose
   * proof would contain another key gets an empty `proof` instead of an error.
   * @throws QuorumcastError ERR_FORBIDDEN if the key is not shown, or if its proof would contain one that is not; as `seal`
   */
  prove(
    key: Key,
    options?: SealOptions & { readonly shown?: readonly string[]; readonly unproven?: boolean },
  ): Promise<ProvenValue & ProvenSeal>;
  /**
   * Proves a page of a topic's events at a seal. If there is none after `from`, it waits up to `waitMs`, by default not at all.
   * @throws QuorumcastError ERR_CURSOR, ERR_RETENTION; as `seal`
   */
  events(
    topic: string,
    options?: { readonly from?: string | undefined; readonly waitMs?: number; readonly signal?: Signal },
  ): Promise<ProvenEvents>;
}

/**
 * A running state machine whose state is either a plain object or, with `transact` rules, a key-value store. `state` is
 * undefined for the latter.
 */
export interface ReplicatedMachine<State = unknown, Command = unknown, Result = unknown, Results = unknown>
  extends Replicated<State, Command, Result, Results> {
  readonly name: string;
  status(): MachineStatus;
  /**
   * Submits a command, and resolves once a quorum has signed its outcome, even if the rules have refused it.
   * `verifyOutcome` checks the answer.
   * @throws QuorumcastError as `submit`; ERR_USAGE if the cluster has no record; ERR_NOT_READY
   */
  submitWithReceipt<Type extends keyof Results>(
    command: TypedCommand<Command, Results, Type>,
    options?: SubmitOptions,
  ): Promise<OutcomeReceipt<TypedResult<Result, Results, Type>>>;
  /**
   * Resolves to the receipt of an earlier command, as text. `position` counts the commands that share the index, from 0.
   * @throws QuorumcastError ERR_NOT_FOUND, ERR_RETENTION, ERR_NOT_READY; ERR_USAGE if the cluster has no record
   */
  receipt(index: number, options?: { readonly position?: number; readonly signal?: Signal }): Promise<string>;
  /**
   * Compares the state with that of one other member, at a seal that includes everything applied here. The other
   * member's answer is taken on trust. `limit` is the most keys to list: 1 to 1,000, default 100.
   * @throws QuorumcastError ERR_USAGE, ERR_NOT_READY, ERR_TIMEOUT
   */
  diff(
    member: string,
    options?: { readonly limit?: number; readonly signal?: Signal },
  ): Promise<StateDifference>;
}

/** A running state machine with `transact`. Reads show what is applied here: `sync` makes that current. */
export interface ReplicatedKeys<
  Command = unknown,
  Result = unknown,
  Named = Queries,
  State = unknown,
  Results = unknown,
> extends ReplicatedMachine<State, Command, Result, Results> {
  /** Serves clients that sign their own commands. */
  readonly clients: ClientAccess<Result>;
  /** The names of the queries of the rules in force. */
  readonly queries: readonly string[];
  /** Calls a query of the rules. @throws QuorumcastError ERR_NOT_FOUND, ERR_NOT_READY, ERR_DIVERGED; what the query throws */
  query<Name extends keyof Named & string>(
    name: Name,
    ...args: QueryArguments<Named[Name]>
  ): QueryResult<Named[Name]>;
  /**
   * Like `query`, but a long query of agreed rules runs in a thread, where `query` would block the event loop until its
   * fuel is spent. It reads the state as it is at the call.
   * @throws as `query`; QuorumcastError ERR_BACKLOG_FULL
   */
  queryAsync<Name extends keyof Named & string>(
    name: Name,
    ...args: QueryArguments<Named[Name]>
  ): Promise<QueryResult<Named[Name]>>;
  /**
   * Follows the events of a topic as they are applied here, each once and in order, until the signal fires or the machine
   * is closed. @throws QuorumcastError ERR_USAGE, ERR_CURSOR, ERR_RETENTION, ERR_DIVERGED
   */
  events<Value = unknown>(topic: string, options?: EventsOptions): AsyncGenerator<TopicEvent<Value>, void>;
  /**
   * Runs a command on this member's state, without effect. A refusal is an answer, not an error. With `client`, a key in
   * hexadecimal, the command runs as if that client had signed it.
   * @throws QuorumcastError ERR_USAGE, ERR_NOT_READY, ERR_DIVERGED, ERR_BACKLOG_FULL
   */
  dryRun<Type extends keyof Results>(
    command: TypedCommand<Command, Results, Type>,
    options?: { readonly client?: string | undefined },
  ): Promise<DryRun<TypedResult<Result, Results, Type>>>;
  /**
   * The outcome of this member's command with this idempotency key; undefined if the key is unused so far, or if its command
   * changed nothing and is forgotten.
   * @throws QuorumcastError ERR_ALREADY_APPLIED if its result is no longer kept; ERR_USAGE, ERR_NOT_READY, ERR_DIVERGED
   */
  outcome(idempotencyKey: string): Pick<OutcomeReceipt<Result>, 'result' | 'refused'> | undefined;
  /** The value of a key; undefined if it has none. @throws as `query` */
  get<Value = unknown>(key: Key): Value | undefined;
  /** Entries in the order of their keys. @throws as `query` */
  list<Value = unknown>(options?: RangeOptions): StateEntry<Value>[];
  /**
   * Proves the value of a key, or that it has none, at a seal that contains all that is applied here. `verifyValue` checks it.
   * @throws QuorumcastError as `receipt`
   */
  prove(key: Key, options?: { readonly signal?: Signal }): Promise<ProvenValue>;
}
