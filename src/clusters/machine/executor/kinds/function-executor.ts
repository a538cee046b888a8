import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import { isError } from '../../../../base/realm.ts';
import { reasonOf } from '../../../../base/reason.ts';
import type { QueryCall } from '../../../../proof/query.ts';
import type { Key } from '../../../../proof/trie/key.ts';
import { encodeValue } from '../../../../proof/trie/value.ts';
import { UNKNOWN_QUERY } from '../clients/client-queries.ts';
import { exactJson } from '../json/exact-json.ts';
import { readText } from '../json/flat-json.ts';
import type { Call } from '../model/leaves.ts';
import { ID_DIGITS, type ListedCommand } from '../model/messages.ts';
import { isRefusal, REFUSED, Refusal, textOf } from '../model/refusal.ts';
import type { Cost, Cut, ReadLimits } from '../model/revision.ts';
import { SYNCHRONOUS_HINT } from '../rules/check-rules.ts';
import { callTransact, type FunctionRules } from '../rules/handlers.ts';
import { declaredAccess } from '../rules/public-access.ts';
import type { RulesContext, TransactContext, Transaction } from '../rules/rules.ts';
import { PendingState, type StoreReader } from '../state/pending.ts';
import { type Parts, silence } from '../transactions/applied.ts';
import type {
  Circumstances,
  Executor,
  Queried,
  Rejected,
  Settings,
  Transacted,
} from '../transactions/executor.ts';
import { StackWatch } from '../transactions/stack-watch.ts';
import {
  COMMAND_EVENTS,
  isStackOverflow,
  NO_EVENTS,
  readLocally,
  Session,
  TICK_EVENTS,
} from '../transactions/transaction.ts';

/**
 * Rules passed as functions are not metered, unlike sandboxed rules. So only these limits on reads bound the time for
 * which a client's query blocks the thread.
 */
const CLIENT_READ_LIMITS: ReadLimits = {
  reads: 20_000,
  length: 8_388_608,
  rangeLength: 8_388_608,
  rangeParts: 500_000,
};

/** What `validate` of a Standard Schema returns. */
interface Validated {
  readonly value?: unknown;
  readonly issues?: readonly {
    readonly message: string;
    readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[];
  }[];
  /** The exception that `validate` threw. This field is not part of Standard Schema. */
  readonly thrown?: unknown;
}

class Context implements Omit<TransactContext, 'log'> {
  readonly from: string;
  readonly client: string | undefined;
  readonly via: string | undefined;
  readonly index: number;
  readonly id: () => string;
  readonly #now: number | undefined;

  constructor({ from, index, signed }: Call, now: number | undefined, id: () => string) {
    // Rules that authorize by `from` must never mistake a client for the member that relayed its command.
    this.from = signed?.client ?? from;
    this.client = signed?.client;
    this.via = signed && from;
    this.index = index;
    this.id = id;
    this.#now = now;
  }

  get now(): number {
    if (this.#now !== undefined) return this.#now;
    // Do not reword this error: rules can catch and store its text, so a change would alter the outcomes of past
    // commands.
    throw new QuorumcastError('ERR_USAGE', 'these rules have no agreed time', {
      hint: 'add `tickMs: 0` to them, and the members tell each other their clocks',
    });
  }
}

/** Calls rules that a program has passed to `replicate`, as functions of this process. */
export class FunctionExecutor implements Executor {
  readonly settings: Settings;
  readonly needsGuard = true;
  readonly #rules: FunctionRules;
  readonly #parts: Parts;

  constructor(rules: FunctionRules, tickMs: number | undefined, parts: Parts) {
    this.settings = {
      tickMs,
      clients: rules.clients === true,
      publicAccess: declaredAccess(rules.publicAccess),
      resetTime: rules.resetTime === true,
      hasTick: rules.onTick !== undefined,
      hasWake: typeof rules.onWake === 'function',
      queries: Object.keys(rules.queries ?? {}),
    };
    this.#rules = rules;
    this.#parts = parts;
  }

  command({ command }: ListedCommand, { call, now, idPrefix }: Circumstances): Transacted | Rejected {
    const { guard } = this.#parts.platform;
    const { objections } = guard;
    const { value, issues, thrown } = this.#validate(command);
    const hasObjected = guard.objections !== objections;
    if (issues !== undefined)
      return {
        refusal: () => invalid(issues),
        mayBeLocal: hasObjected || isStackOverflow(thrown),
        readWork: 0,
      };
    const context = this.#withLog(new Context(call, now, this.#ids(idPrefix)));
    const done = this.#run((tx) => callTransact(this.#rules, tx, value, context));
    return hasObjected && !done.accepted ? { ...done, mayBeLocal: true } : done;
  }

  over(parts: Parts): Executor {
    return new FunctionExecutor(this.#rules, this.settings.tickMs, parts);
  }

  initial(): Transacted {
    return this.#run((tx) => this.#rules.initial?.(tx), NO_EVENTS);
  }

  tick(now: number): Transacted {
    const { log, revision } = this.#parts;
    const rules: { onTick?(tx: Transaction, now: number, context?: RulesContext): void } = this.#rules;
    const context = revision().givesTickContext(rules.onTick?.length ?? 0) ? [{ log }] : [];
    return this.#run((tx) => rules.onTick?.(tx, now, ...context), TICK_EVENTS);
  }

  wake(key: Key, now: number): Transacted {
    return this.#run((tx) => this.#rules.onWake?.(tx, [...key], { now, log: this.#parts.log }), TICK_EVENTS);
  }

  migrate(cursor: string, state: unknown): Transacted {
    return this.#run(
      (tx) => this.#rules.migrate?.(tx, readText(cursor), this.#withLog({ state })),
      NO_EVENTS,
    );
  }

  query(name: string, args: readonly unknown[]): unknown {
    const { state, platform } = this.#parts;
    try {
      return readLocally(state, platform.guard, (view) =>
        this.#rules.queries?.[name]?.(view, ...(args as never[])),
      );
    } catch (thrown) {
      this.#reportThrown(name, thrown);
      throw thrown;
    }
  }

  async queryAsync(name: string, args: readonly unknown[]): Promise<unknown> {
    return this.query(name, args);
  }

  clientQueries(): readonly string[] {
    const named = Object(this.#rules.clientQueries);
    return Object.keys(named).filter((name) => typeof named[name] === 'function');
  }

  #reportThrown(query: string, thrown: unknown, client?: string): void {
    if (isRefusal(thrown)) return;
    const place = isError(thrown) ? placeIn(String(thrown.stack)) : undefined;
    const exception = place === undefined ? textOf(thrown) : `${textOf(thrown)} (${place})`;
    this.#parts.onQuery?.({ query, client, exception });
  }

  clientQuery({ name, args, client }: QueryCall, state: StoreReader): Queried {
    const { guard } = this.#parts.platform;
    const named = Object(this.#rules.clientQueries);
    if (!Object.hasOwn(named, name) || typeof named[name] !== 'function')
      return { thrown: new Refusal(UNKNOWN_QUERY) };
    const session = new Session(new PendingState(state), guard, CLIENT_READ_LIMITS, true);
    const run = (): Queried => {
      try {
        const result: unknown = named[name](session.view(), args === '' ? undefined : JSON.parse(args), {
          client,
        });
        if (silence(result))
          throw new Refusal(REFUSED.async, `the rules returned a promise; ${SYNCHRONOUS_HINT}`);
        return { output: exactJson(result) ?? '' };
      } catch (thrown) {
        return { thrown };
      }
    };
    const queried = guard.during(run, true);
    session.close(true);
    if (queried.output === undefined) this.#reportThrown(name, queried.thrown, client);
    return session.excess === undefined
      ? queried
      : { thrown: new Refusal(REFUSED.limit, session.excess.message) };
  }

  #withLog<Fields extends object>(context: Fields & { log?: Parts['log'] }): Fields & RulesContext {
    const { log, revision } = this.#parts;
    if (revision().log !== 'hidden') context.log = log;
    else Object.defineProperty(context, 'log', { value: log, writable: true, configurable: true });
    return context as Fields & RulesContext;
  }

  /**
   * Calls a function of the rules in a transaction. The writes are kept only if the function returns undefined or a
   * value that the state could hold.
   */
  #run(call: (tx: Transaction) => unknown, eventLimits = COMMAND_EVENTS): Transacted {
    const { state, platform, revision } = this.#parts;
    const { guard } = platform;
    const { objections } = guard;
    const { limits, depthMax, log } = revision();
    const session = new Session(state, guard, limits, this.#rules.fractions === true);
    const stack = new StackWatch(platform, depthMax);
    session.eventLimits = eventLimits;
    session.stack = stack;
    session.omitted = log === 'unstored' ? this.#parts.log : undefined;
    let output: string;
    try {
      const result = stack.enter(call, session.tx(this.settings.hasWake));
      if (silence(result))
        throw new Refusal(REFUSED.async, `the rules returned a promise; ${SYNCHRONOUS_HINT}`);
      const uncatchable = this.#uncatchable(session, stack);
      if (uncatchable !== undefined) throw uncatchable;
      // The number of writes before a stack overflow differs between members, so none of them may be kept.
      if (stack.overflow?.wasWriting === true) throw stack.overflow.error;
      output = result === undefined ? '' : resultJson(result, session.omitted);
    } catch (caught) {
      session.close(false);
      const thrown = this.#uncatchable(session, stack) ?? caught;
      const code = isRefusal(thrown) ? thrown.code : REFUSED.exception;
      const cutBy = cutOf(session, stack, thrown) ?? (session.isFull ? 'limit' : undefined);
      const { work, readWork } = this.#costOf(session, stack, cutBy);
      return {
        accepted: false,
        output: code,
        writes: '',
        work,
        readWork,
        thrown,
        mayBeLocal: cutBy === 'stack' || cutBy === 'stack-in-tx' || guard.objections !== objections,
      };
    }
    session.close(true);
    const { work, readWork } = this.#costOf(session, stack, cutOf(session, stack, undefined));
    return { accepted: true, output, writes: session.writes, events: session.events, work, readWork };
  }

  /** Returns the error with which a call fails even if the rules have caught it. */
  #uncatchable(session: Session, stack: StackWatch): unknown {
    if (this.#parts.revision().depthMax === undefined) return session.excess;
    return session.excess ?? stack.excess ?? overflowInTx(session, stack);
  }

  #costOf(measured: Cost, stack: StackWatch, cutBy: Cut | undefined): Cost {
    if (cutBy === undefined) return measured;
    return this.#parts
      .revision()
      .costOf(cutBy === 'stack-in-tx' ? stack.unbounded(measured) : measured, cutBy);
  }

  #validate(command: unknown): Validated {
    const schema = this.#rules.command;
    if (schema === undefined) return { value: command };
    try {
      const validated = schema['~standard'].validate(command);
      if (!silence(validated)) return validated as Validated;
      return { issues: [{ message: `the schema is asynchronous, or has thrown; ${SYNCHRONOUS_HINT}` }] };
    } catch (error) {
      return { issues: [{ message: textOf(error) }], thrown: error };
    }
  }

  #ids(prefix: () => string): () => string {
    let count = 0;
    return () => {
      count += 1;
      return this.#parts.platform.hexDigest(`${prefix()}${count}`).slice(0, ID_DIGITS);
    };
  }
}

/** Returns why a call was cut short, if it was. */
function cutOf(session: Session, stack: StackWatch, thrown: unknown): Cut | undefined {
  if (session.excess !== undefined) return 'limit';
  if (stack.excess !== undefined || overflowInTx(session, stack) !== undefined) return 'stack-in-tx';
  return isStackOverflow(thrown) ? 'stack' : undefined;
}

/** Returns the stack overflow that a method of `tx` has thrown, which the rules may have caught. */
function overflowInTx({ lastThrown }: Session, { overflow }: StackWatch): unknown {
  return overflow?.error ?? (isStackOverflow(lastThrown) ? lastThrown : undefined);
}

function resultJson(result: unknown, omitted: unknown): string {
  try {
    return encodeValue(result, omitted);
  } catch (cause) {
    throw new TypeError(`the result does not fit: ${reasonOf(cause)}`, { cause });
  }
}

function invalid(issues: NonNullable<Validated['issues']>): Refusal {
  const [{ message = 'it does not fit the schema', path = [] } = {}] = issues;
  const steps = path.map((step) => `.${String(typeof step === 'object' ? step.key : step)}`);
  return new Refusal(REFUSED.invalid, `command${steps.join('')}: ${message}`, { cause: issues });
}

/** Returns the file, line and column of the innermost frame of a stack that is not in a package or in quorumcast itself. */
function placeIn(stack: string): string | undefined {
  return stack
    .split('\n')
    .filter((line) => line.startsWith('    at '))
    .map((line) => line.slice(Math.max(line.indexOf('(') + 1, '    at '.length)).replace(/\)$/, ''))
    .find(
      (place) =>
        /:\d+$/.test(place) &&
        !/^node:|node_modules|dist.(?:command|clusters.machine|proof|base)\b/.test(place),
    );
}
