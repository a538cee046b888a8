import { assert } from '../../../../base/assert.ts';
import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../../base/reason.ts';
import type {
  CommandFacts,
  Execution,
  LoadedRules,
  RulesCall,
  RulesState,
} from '../../../../node/loaded-rules.ts';
import type { QueryCall } from '../../../../proof/query.ts';
import type { Key } from '../../../../proof/trie/key.ts';
import { exactJson } from '../json/exact-json.ts';
import { readText } from '../json/flat-json.ts';
import { FREE_FUEL, FUEL_PER_WORK } from '../model/debts.ts';
import type { ListedCommand } from '../model/messages.ts';
import { Refusal } from '../model/refusal.ts';
import type { Parts } from '../transactions/applied.ts';
import {
  type Circumstances,
  Deferred,
  type Executor,
  type Queried,
  type Rejected,
  type Transacted,
} from '../transactions/executor.ts';
import { writesIn } from '../transactions/transaction.ts';

/** The maximum number of a machine's queries that run in a worker thread or wait for one. */
const LONG_QUERIES_MAX = 16;
/** The part of `LONG_QUERIES_MAX` that clients may use, so that the operator's queries still run. */
const LONG_CLIENT_QUERIES_MAX = 12;
/** The part of `LONG_CLIENT_QUERIES_MAX` that one network address may use, so that other clients' queries still run. */
const LONG_QUERIES_PER_ADDRESS = 3;
const FUEL_PER_MS = 100_000;

/**
 * Calls agreed rules in the sandbox. The sandbox only reads the state; this class applies the writes after the call has
 * returned. A long call is handed to a worker thread, and the machine applies nothing else until it has the result.
 */
export class SandboxExecutor implements Executor {
  readonly settings: LoadedRules;
  readonly needsGuard = false;
  readonly #parts: Parts;
  readonly #state: RulesState;
  /** The call that was handed to a worker thread. `result` is set once the thread has responded. */
  #deferred: { readonly text: string; result?: () => Execution } | undefined;
  #longQueries = 0;
  /** The network address of each client query that runs in a worker thread or waits for one. */
  readonly #addresses: string[] = [];

  constructor(rules: LoadedRules, parts: Parts) {
    this.settings = rules;
    this.#parts = parts;
    this.#state = parts.state.reader();
  }

  command({ json }: ListedCommand, { call, now, idPrefix }: Circumstances): Transacted | Rejected {
    const { from, index, signed } = call;
    // Rules that authorize by `from` must never mistake a client for the member that relayed its command.
    const facts: CommandFacts =
      signed === undefined ? [from, index, now] : [signed.client, index, now, signed.client, from];
    const execution = this.#execute(json, this.settings.limits.commandFuel, idPrefix(), facts);
    const done = this.#settle(execution);
    if (execution.ending !== 'invalid') return done;
    return {
      refusal: () => done.thrown as Refusal,
      mayBeLocal: false,
      readWork: done.readWork,
      fuel: done.fuel,
    };
  }

  over(parts: Parts): Executor {
    return new SandboxExecutor(this.settings, parts);
  }

  initial(): Transacted {
    return this.#settle(this.settings.initial);
  }

  tick(now: number): Transacted {
    return this.#settle(this.#execute(`["tick",${now}]`, this.settings.limits.tickFuel));
  }

  wake(key: Key, now: number): Transacted {
    return this.#settle(this.#execute(JSON.stringify(['wake', key, now]), this.settings.limits.tickFuel));
  }

  migrate(cursor: string): Transacted {
    const text = cursor === '' ? '["migrate"]' : `["migrate",${cursor}]`;
    return this.#settle(this.#execute(text, this.settings.limits.migrationFuel));
  }

  query(name: string, args: readonly unknown[]): unknown {
    return this.#answerOf(name, this.settings.execute(this.#queryCall(name, args), this.#state));
  }

  async queryAsync(name: string, args: readonly unknown[]): Promise<unknown> {
    const call = this.#queryCall(name, args);
    const execution = this.settings.attempt(call, this.#state);
    if (execution !== undefined) return this.#answerOf(name, execution);
    const { state } = this.#parts;
    const snapshot = state.snapshot();
    try {
      return this.#answerOf(name, await this.#queryInThread(call, snapshot.reader(), LONG_QUERIES_MAX));
    } finally {
      state.release(snapshot);
    }
  }

  clientQueries(): readonly string[] {
    return this.settings.clientQueries();
  }

  clientQuery(
    { name, args, client }: QueryCall,
    state: RulesState,
    address = '',
  ): Queried | Promise<Queried> {
    const call: RulesCall = { ...this.#queryCall('client', [name, args, client]), isOfClient: true };
    const queried = (execution: Execution): Queried => this.#queried(name, execution, client);
    const execution = this.settings.attempt(call, state);
    if (execution !== undefined) return queried(execution);
    const addresses = this.#addresses;
    const own = addresses.filter((other) => other === address).length;
    if (own >= LONG_QUERIES_PER_ADDRESS) throw queueFull(`${own} long queries of this address are waiting`);
    addresses.push(address);
    return this.#queryInThread(call, state, LONG_CLIENT_QUERIES_MAX)
      .finally(() => addresses.splice(addresses.indexOf(address), 1))
      .then((late) => ({ ...queried(late), threadMs: late.fuel / FUEL_PER_MS }));
  }

  /** `state` must not change while the query runs. */
  async #queryInThread(call: RulesCall, state: RulesState, waitingMax: number): Promise<Execution> {
    const { name, signal } = this.#parts;
    if (this.#longQueries >= waitingMax)
      throw queueFull(`${this.#longQueries} long queries of "${name}" are waiting`);
    this.#longQueries += 1;
    try {
      return await this.settings.executeInThread(call, state, signal);
    } catch (cause) {
      if (!signal.aborted) throw cause;
      throw new QuorumcastError(
        'ERR_NOT_READY',
        `the state of "${name}" was closed or replaced during the query`,
        {
          hint: 'ask again',
          retryable: true,
        },
      );
    } finally {
      this.#longQueries -= 1;
    }
  }

  /** Each argument is wrapped in an array, which is empty for undefined, because JSON cannot represent undefined. */
  #queryCall(name: string, args: readonly unknown[]): RulesCall {
    try {
      for (const arg of args) exactJson(arg);
      const text = JSON.stringify(['query', name, args.map((arg) => (arg === undefined ? [] : [arg]))]);
      return { isQuery: true, text, fuel: this.settings.limits.queryFuel, idPrefix: '' };
    } catch (cause) {
      throw new QuorumcastError('ERR_USAGE', `the arguments of the query are not JSON: ${reasonOf(cause)}`, {
        hint: 'agreed rules get copies of objects, lists, texts, numbers, true, false and null',
        cause,
      });
    }
  }

  #answerOf(query: string, execution: Execution): unknown {
    const { output, thrown } = this.#queried(query, execution);
    if (output === undefined) throw thrown;
    return readText(output);
  }

  /** Reports what a finished query has logged or thrown, and returns how it has ended. */
  #queried(query: string, execution: Execution, client?: string): Queried {
    const { ending, output, logged } = execution;
    const thrown = ending === 'returned' ? undefined : this.#refusalOf(execution);
    const exception = ending === 'threw' ? thrown?.message : undefined;
    if (logged !== undefined || exception !== undefined)
      this.#parts.onQuery?.({ query, client, logged, exception });
    return thrown === undefined ? { output } : { thrown };
  }

  #execute(text: string, fuel: number, idPrefix = '', facts?: CommandFacts): Execution {
    const earlier = this.#deferred;
    if (earlier !== undefined) {
      assert(
        earlier.text === text && earlier.result !== undefined,
        'a deferred call is awaited and repeated',
      );
      this.#deferred = undefined;
      return earlier.result();
    }
    this.#parts.state.sortAhead();
    const call = { isQuery: false, isDry: this.#parts.isDry, text, facts, fuel, idPrefix };
    const execution = this.settings.attempt(call, this.#state);
    if (execution !== undefined) return execution;
    const deferred: { readonly text: string; result?: () => Execution } = { text };
    this.#deferred = deferred;
    throw new Deferred(
      this.settings.executeInThread(call, this.#state, this.#parts.signal).then(
        (late) => {
          deferred.result = () => late;
        },
        (error: unknown) => {
          deferred.result = () => {
            throw error;
          };
        },
      ),
    );
  }

  /** Applies the writes and log lines of a finished call, and computes its cost. */
  #settle(execution: Execution): Transacted {
    const { state, log, revision } = this.#parts;
    const { ending, output, writes, writesDigest, logged, fuel } = execution;
    for (const [key, value] of writesIn(writes)) state.set(key, value);
    if (logged !== undefined) {
      for (const line of logged.lines) log(line);
      // The log buffer is full at this point, so these calls only increase its count of dropped lines.
      for (let i = 0; i < logged.dropped; i += 1) log('');
    }
    const cost = execution.isCut ? revision().costOf(execution, 'limit') : execution;
    const readWork = cost.readWork + Math.floor(Math.max(0, fuel - FREE_FUEL) / FUEL_PER_WORK);
    const accepted = ending === 'returned';
    const thrown = accepted ? undefined : this.#refusalOf(execution);
    return {
      accepted,
      output,
      writes,
      writesDigest,
      events: execution.events,
      work: cost.work,
      readWork,
      fuel,
      thrown,
    };
  }

  #refusalOf(execution: Execution): Refusal {
    return new Refusal(execution.output, this.settings.explain(execution));
  }
}

function queueFull(message: string): QuorumcastError {
  return new QuorumcastError('ERR_BACKLOG_FULL', message, {
    hint: 'retry later, or make the query read less',
    retryable: true,
  });
}
