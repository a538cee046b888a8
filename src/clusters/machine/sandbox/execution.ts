import { parseJson } from '../../../base/parse-json.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { Execution, RulesCall, RulesState } from '../../../node/loaded-rules.ts';
import { StateInputError } from '../../../proof/trie/errors.ts';
import { decodeKey, type Key } from '../../../proof/trie/key.ts';
import { encodeValue } from '../../../proof/trie/value.ts';
import { LogBuffer } from '../executor/model/log-buffer.ts';
import type { Guard } from '../executor/model/platform.ts';
import { isCode, REFUSED, textOf } from '../executor/model/refusal.ts';
import type { ReadLimits } from '../executor/model/revision.ts';
import type { RangeOptions, Transaction } from '../executor/rules/rules.ts';
import { PendingState } from '../executor/state/pending.ts';
import {
  COMMAND_EVENTS,
  type EventLimits,
  NO_EVENTS,
  Session,
  TICK_EVENTS,
} from '../executor/transactions/transaction.ts';
import { type Halt, type Host, halt, type Instance, type Thrown } from './instance.ts';
import type { HostFunction } from './prelude.ts';
import { CLIENT_QUERY_SCRIPT, EXACT_RESULT_SCRIPT, TRACE_OF_LOSS } from './query-scripts.ts';

const MIB = 1_048_576;
/** The same read limits as for rules passed as functions, except that a range must fit into the engine's memory. */
const READ_LIMITS: ReadLimits = {
  reads: 200_000,
  length: 64 * MIB,
  rangeLength: 16 * MIB,
  rangeParts: 1_000_000,
};
/**
 * The most that one sandboxed call may write. It is lower than for rules passed as functions, because the main thread
 * applies and hashes a call's writes without yielding.
 */
const WRITTEN_LENGTH_MAX = 4 * MIB;
/** The fuel charged for each key that a range read skips because the same call has deleted the key. */
const PASS_FUEL = 64;
/**
 * A skipped key costs one more unit of fuel per this many characters of the key and its old value, which the host still
 * reads.
 */
const PASS_LENGTH_PER_FUEL = 4;
/**
 * The response that asks the code inside the sandbox (`prelude.ts`) to retry with a dense copy of the key array. It
 * cannot be mistaken for a value, since JSON is never empty.
 */
const NOT_DENSE = '';
const ID_DIGITS = 32;
const BEGINS_NUMBER = /^[-\d]/;
export const MESSAGE_LENGTH_MAX = 4_096;
/** The sandbox needs no determinism guard, because it has no clock, randomness or I/O. */
const NO_GUARD: Guard = { during: (run) => run(), lifted: false, objections: 0 };

/** What `execute` needs besides a call and a state. */
export interface Sandbox {
  readonly instance: Instance;
  readonly allowsFractions: boolean;
  /** Returns the SHA-256 of a text in hexadecimal. */
  readonly hexDigest: (text: string) => string;
}

type Ending = Pick<Execution, 'ending' | 'output' | 'message' | 'stack'>;

/**
 * Executes one call of the rules. The call reads `state`, and changes neither the state nor the engine. It can
 * therefore be aborted at any point and repeated on any thread with the same result.
 * @param watch is called whenever the engine calls the host, and may abort the call by throwing
 * @throws what the state or `watch` throws, and a RangeError if the host's own stack is exhausted
 */
export function execute(sandbox: Sandbox, call: RulesCall, state: RulesState, watch?: () => void): Execution {
  const script = call.isOfClient && CLIENT_QUERY_SCRIPT;
  const execution = run(sandbox, call, state, watch, script);
  const isAnswer = call.isQuery && call.text.startsWith('["query"') && execution.ending === 'returned';
  if (!isAnswer || !TRACE_OF_LOSS.test(execution.output)) return execution;
  // The check takes longer than most queries, so only these run again with it.
  const checked = run(sandbox, call, state, watch, `${script ?? ''}${EXACT_RESULT_SCRIPT}`);
  return checked.ending === 'returned' ? { ...execution, fuel: execution.fuel + checked.fuel } : checked;
}

function run(
  sandbox: Sandbox,
  call: RulesCall,
  state: RulesState,
  watch?: () => void,
  script?: string,
): Execution {
  const { instance } = sandbox;
  let passFuel = 0;
  const onPass = (length: number): void => {
    passFuel += PASS_FUEL + Math.floor(length / PASS_LENGTH_PER_FUEL);
  };
  const session = new Session(
    new PendingState(state, onPass),
    NO_GUARD,
    READ_LIMITS,
    sandbox.allowsFractions,
    WRITTEN_LENGTH_MAX,
  );
  const host = new CallHost(session, call, sandbox.hexDigest, watch);
  const metered: Host = (name, args) => {
    const answer = host.answer(name, args);
    // Running out of fuel inside a range read would look like a failure of the store, so the fuel is charged
    // afterwards.
    instance.spend(passFuel);
    passFuel = 0;
    return answer;
  };
  const ran = instance.run(call.text, call.facts, call.fuel, metered, script);
  session.close(true);
  const { ending, output, message, stack } =
    ran.halt === undefined && session.excess !== undefined
      ? threw(textOf(session.excess), host.ending?.stack ?? '')
      : ((ran.halt === undefined ? host.ending : undefined) ?? halted(ran.halt ?? 'fault', call.fuel));
  const hasReturned = ending === 'returned';
  return {
    ending,
    output,
    message,
    stack,
    writes: hasReturned ? session.writes : '',
    events: hasReturned ? session.events : undefined,
    work: session.work,
    readWork: session.readWork,
    isCut: session.excess !== undefined || (session.isFull && !hasReturned),
    fuel: ran.fuel,
    logged: host.logged.drain(),
  };
}

/** Returns the message that explains why the engine was stopped. */
export function haltText(why: Halt, fuel: number): string {
  if (why === 'fuel')
    return `the rules have used up their fuel of ${fuel}; look for a loop that does not end`;
  if (why === 'memory') return 'the rules have used up their memory; work on less data at a time';
  if (why === 'stack') return 'the rules have used up their stack; look for a recursion that does not end';
  return 'the engine cannot execute this; please report it';
}

function halted(why: Halt, fuel: number): Ending {
  return { ending: 'refused', output: REFUSED.limit, message: haltText(why, fuel), stack: '' };
}

function threw(message: string, stack: string): Ending {
  return { ending: 'threw', output: REFUSED.exception, message, stack };
}

/**
 * Serves the requests of the code inside the sandbox (`prelude.ts`) during one call, and records how the call ends.
 * Nothing that comes from the sandbox is trusted.
 *
 * Rules can catch the errors of `tx` and store their messages. These messages are therefore part of version 1 of the
 * sandbox engine, and must never change.
 */
class CallHost {
  readonly logged = new LogBuffer();
  ending: Ending | undefined;
  readonly #session: Session;
  readonly #tx: Transaction;
  readonly #call: RulesCall;
  readonly #hexDigest: Sandbox['hexDigest'];
  readonly #watch: (() => void) | undefined;
  #ids = 0;

  constructor(session: Session, call: RulesCall, hexDigest: Sandbox['hexDigest'], watch?: () => void) {
    this.#session = session;
    this.#tx = session.tx();
    this.#watch = watch;
    this.#call = call;
    this.#hexDigest = hexDigest;
  }

  readonly answer: Host = (name, args) => {
    this.#watch?.();
    try {
      return this.#answer(name, args);
    } catch (error) {
      if (error instanceof StateInputError) return thrown(error.reason, error.message, '');
      if (error instanceof QuorumcastError && error.code === 'ERR_USAGE')
        return thrown(null, error.message, error.hint);
      throw error;
    }
  };

  #answer(name: HostFunction, args: unknown[]): string | number | undefined {
    const tx = this.#tx;
    const key = args[0] as Key;
    switch (name) {
      case 'get': {
        if (!Array.isArray(key)) return NOT_DENSE;
        const json = this.#session.getJson(key);
        return json !== undefined && BEGINS_NUMBER.test(json) ? Number(json) : json;
      }
      case 'range':
        return `[${this.#session.rangeJson(rangeOptions(args)).map(entryJson).join()}]`;
      case 'put':
        return Array.isArray(key) ? void tx.put(key, args[1]) : NOT_DENSE;
      case 'putJson':
        return Array.isArray(key) ? void tx.put(key, parsed(args[1])) : NOT_DENSE;
      case 'remove':
        return void tx.delete(key);
      case 'emit':
        this.#session.eventLimits = eventLimitsOf(this.#call);
        return void tx.emit(args[0] as string, parsed(args[1]));
      case 'wakeAt':
        return void tx.wakeAt(args[1] as number, key);
      case 'id':
        this.#ids += 1;
        return this.#hexDigest(`${this.#call.idPrefix}${this.#ids}`).slice(0, ID_DIGITS);
      case 'log':
        return void this.logged.log(args[0]);
      case 'done':
        return this.#return(args[0]);
      case 'doneJson':
        return this.#return(parsed(args[0]));
      case 'fail':
        return this.#fail(args);
    }
  }

  /**
   * Records the result of a call. The result of a query is already JSON, and the limits on stored values do not apply
   * to it.
   */
  #return(result: unknown): undefined {
    const output = result === undefined ? '' : this.#call.isQuery ? String(result) : encodeValue(result);
    this.ending = { ending: 'returned', output, message: '', stack: '' };
  }

  #fail([how, text, detail]: unknown[]): undefined {
    const message = String(text).slice(0, MESSAGE_LENGTH_MAX);
    if (how === 'invalid') this.ending = { ending: how, output: REFUSED.invalid, message, stack: '' };
    else if (how === 'refused' && isCode(detail))
      this.ending = { ending: how, output: detail, message, stack: '' };
    else this.ending = threw(message, String(detail).slice(0, MESSAGE_LENGTH_MAX));
  }
}

function eventLimitsOf({ text, facts }: RulesCall): EventLimits {
  if (facts !== undefined) return COMMAND_EVENTS;
  if (text.startsWith('["initial"') || text.startsWith('["migrate"')) return NO_EVENTS;
  return text.startsWith('["tick"') || text.startsWith('["wake"') ? TICK_EVENTS : COMMAND_EVENTS;
}

function thrown(reason: string | null, message: string, hint: string): Thrown {
  return { call: JSON.stringify(['error', reason, message, hint]) };
}

function entryJson([key, value]: readonly [string, string]): string {
  return `{"key":${JSON.stringify(decodeKey(key))},"value":${value}}`;
}

/** Decodes the arguments of `range`. `rest` has the lengths of the three key options, followed by their parts. */
function rangeOptions([unknown, limit, reverse, ...rest]: unknown[]): RangeOptions {
  const [prefix, after, before] = rest
    .splice(0, 3)
    .map((length) => (length === undefined ? undefined : rest.splice(0, Number(length))));
  const options = { prefix, after, before, reverse, limit };
  return (unknown === undefined ? options : { [String(unknown)]: true }) as RangeOptions;
}

function parsed(json: unknown): unknown {
  try {
    return parseJson(String(json));
  } catch (error) {
    // Any other error is a failure of this host.
    if (!(error instanceof SyntaxError)) throw error;
    return halt('fault');
  }
}
