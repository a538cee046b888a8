import type { QueryCall } from '../../../../proof/query.ts';
import type { Key } from '../../../../proof/trie/key.ts';
import type { Call, Verdict } from '../model/leaves.ts';
import type { ListedCommand } from '../model/messages.ts';
import type { Refusal } from '../model/refusal.ts';
import type { Cost } from '../model/revision.ts';
import type { Access } from '../rules/public-access.ts';
import type { StoreReader } from '../state/pending.ts';
import type { Parts } from './applied.ts';

/** What the machine needs to know about one version of the rules. */
export interface Settings {
  readonly tickMs: number | undefined;
  readonly clients: boolean;
  readonly publicAccess: Access | undefined;
  readonly resetTime: boolean;
  readonly hasTick: boolean;
  readonly hasWake: boolean;
  readonly queries: readonly string[];
}

/** The result and cost of one call of the rules in a transaction. */
export interface Transacted extends Verdict, Cost {
  readonly thrown?: unknown;
  /** The metered computation that the call used; undefined unless it ran agreed rules in the sandbox. */
  readonly fuel?: number | undefined;
}

/** The result for a command that the schema has rejected. */
export interface Rejected {
  /** Creates the refusal. Errors are costly to create, so only the member that submitted the command calls this. */
  readonly refusal: () => Refusal;
  readonly mayBeLocal: boolean;
  readonly readWork: number;
  readonly fuel?: number | undefined;
}

/** How a client's query has ended: with its result as JSON (empty for undefined), or with what it threw. */
export interface Queried {
  readonly output?: string;
  readonly thrown?: unknown;
  /** An estimate of the time that the query took in a worker thread. */
  readonly threadMs?: number;
}

/** The context of a command. */
export interface Circumstances {
  readonly call: Call;
  /** Undefined if the rules have no agreed time. */
  readonly now: number | undefined;
  /**
   * Returns the seed of the ids that the rules generate: `context.id` hashes this text with a counter. It is computed
   * on demand, because few commands need it.
   */
  readonly idPrefix: () => string;
}

/**
 * Calls one version of rules with `transact`: `FunctionExecutor` as functions of this process, `SandboxExecutor` in
 * the engine of agreed rules.
 *
 * A transaction keeps either all of its writes or none. An exception of the rules is part of its result, whereas a
 * failure of the store or of the host is thrown. `command`, `tick`, `wake` and `migrate` may also throw `Deferred`.
 */
export interface Executor {
  readonly settings: Settings;
  /**
   * Whether the caller must activate the determinism guard (which blocks the clock and randomness) around transactions.
   * Only rules that need the guard can refuse a command at one member and accept it at the others.
   */
  readonly needsGuard: boolean;
  command(listed: ListedCommand, circumstances: Circumstances): Transacted | Rejected;
  /** Returns an executor of the same rules that uses other services, such as the temporary state of a dry run. */
  over(parts: Parts): Executor;
  initial(): Transacted;
  tick(now: number): Transacted;
  wake(key: Key, now: number): Transacted;
  /**
   * `cursor` is the output of the previous step. `state` is the plain object of the previous version, if it had one.
   */
  migrate(cursor: string, state: unknown): Transacted;
  /** Runs the named query of the rules, which must exist. @throws what the query throws */
  query(name: string, args: readonly unknown[]): unknown;
  /**
   * Like `query`, but the sandbox does not block this thread. The result reflects the state at the time of the call.
   */
  queryAsync(name: string, args: readonly unknown[]): Promise<unknown>;
  /** Returns the names of the functions in `clientQueries`. */
  clientQueries(): readonly string[];
  /**
   * Runs a function of `clientQueries` on `state`. Returns a promise only if the query continues in a worker thread.
   * `address` identifies the caller, so that one caller cannot fill that thread's queue.
   * @throws what the store throws; QuorumcastError ERR_BACKLOG_FULL, ERR_NOT_READY
   */
  clientQuery(call: QueryCall, state: StoreReader, address?: string): Queried | Promise<Queried>;
}

/**
 * Thrown when a call of the rules has been handed to a worker thread, and has had no effect so far. Once `done` has
 * resolved, repeat the same call to get its result. `done` never rejects.
 */
export class Deferred {
  readonly done: Promise<void>;

  constructor(done: Promise<void>) {
    this.done = done;
  }
}
