import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { isError } from '../../base/realm.ts';
import { reasonOf } from '../../base/reason.ts';
import { encodeValue } from '../../proof/trie/value.ts';
import {
  type Applied,
  COMMAND_WORK,
  type Parts,
  refused,
  releasedJson,
  repetitionOf,
  silence,
} from './applied.ts';
import { SYNCHRONOUS_HINT } from './check-rules.ts';
import { readText } from './flat-json.ts';
import type { Call, Verdict } from './leaves.ts';
import { ID_DIGITS, type ListedCommand } from './messages.ts';
import { isRefusal, NoTimeRefusal, REFUSED, Refusal } from './refusal.ts';
import { type Cost, type Cut, FIRST_REVISION } from './revision.ts';
import type { StateView, TransactContext, Transaction, TransactRules } from './rules.ts';
import { isStackOverflow, Session } from './transaction.ts';

/** A member's oldest idempotency keys are forgotten once their results exceed this total length. */
const KEYS_LENGTH_MAX = 4_194_304;

/** The result and cost of one call of the rules in a transaction. */
export interface Transacted extends Verdict, Cost {
  readonly thrown?: unknown;
}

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

class Context implements TransactContext {
  readonly from: string;
  readonly client: string | undefined;
  readonly via: string | undefined;
  readonly index: number;
  readonly id: () => string;
  readonly log: Parts['log'];
  readonly #now: number | undefined;

  constructor({ from, index, signed }: Call, now: number | undefined, id: () => string, log: Parts['log']) {
    // Rules that authorize by `from` must never mistake a client for the member that relayed its command.
    this.from = signed?.client ?? from;
    this.client = signed?.client;
    this.via = signed && from;
    this.index = index;
    this.id = id;
    this.log = log;
    this.#now = now;
  }

  get now(): number {
    if (this.#now !== undefined) return this.#now;
    throw new QuorumcastError('ERR_USAGE', 'these rules have no agreed time', {
      hint: 'add `tickMs: 1000` to them, and the members tell each other their clocks',
    });
  }
}

/**
 * Runs one version of rules with `transact`: `apply` for commands, `run` for `initial`, `onTick` and `migrate`, and
 * `read` for queries.
 *
 * The caller must activate the guard around `apply` and `run`. Each transaction keeps either all of its writes or none.
 * In those two methods an exception of the rules becomes a refusal, but every method throws the errors of the store.
 */
export class Transactor {
  readonly rules: TransactRules;
  readonly tickMs: number | undefined;
  readonly #parts: Parts;
  readonly #origin: string;

  constructor(rules: TransactRules, tickMs: number | undefined, parts: Parts, origin: string) {
    this.rules = rules;
    this.tickMs = tickMs;
    this.#parts = parts;
    this.#origin = origin;
  }

  /**
   * Applies one command. `isCurrent` is true if it was submitted for this version. A refusal in which the rules had no
   * part does not use up the idempotency key.
   */
  apply(
    { json, command, key }: ListedCommand,
    call: Call,
    now: number,
    isCurrent: boolean,
    isOwn: boolean,
  ): Applied {
    const { keys, platform } = this.#parts;
    const slot = key === undefined ? undefined : keys.slotOf(key);
    const digest = key === undefined ? '' : platform.hexDigest(json).slice(0, ID_DIGITS);
    const known = slot === undefined ? undefined : keys.get(call.from, slot);
    if (known !== undefined) {
      // The key may have been stored by a plain object, which hashes the fields of some commands in another order.
      const compared =
        known.command === digest
          ? digest
          : platform.hexDigest(releasedJson(command, json)).slice(0, ID_DIGITS);
      return this.#repeat(repetitionOf(known, compared, json, isOwn));
    }
    if (!isCurrent) return refused(json, REFUSED.version, isOwn && otherVersion);
    if (this.tickMs !== undefined && now === 0) return refused(json, REFUSED.noTime, isOwn && noTime);
    const { guard } = platform;
    const { objections } = guard;
    const { value, issues, thrown } = this.#validate(command);
    if (issues !== undefined) {
      const mayBeLocal = guard.objections !== objections || isStackOverflow(thrown);
      return { ...refused(json, REFUSED.invalid, isOwn && (() => invalid(issues))), mayBeLocal };
    }
    const context = new Context(
      call,
      this.tickMs === undefined ? undefined : now,
      this.#ids(call),
      this.#parts.log,
    );
    const done = this.run((tx) => this.rules.transact(tx, value, context));
    const { accepted, output, writes, readWork } = done;
    let work = COMMAND_WORK + json.length + done.work;
    if (slot !== undefined)
      work += keys.add(
        call.from,
        slot,
        { command: digest, accepted, output, length: output.length },
        KEYS_LENGTH_MAX,
      );
    const mayBeLocal = !accepted && (guard.objections !== objections || done.mayBeLocal === true);
    if (!isOwn)
      return { input: json, accepted, output, writes, work, readWork, mayBeLocal, outcome: undefined };
    const outcome = accepted
      ? { accepted, result: readText(output) }
      : { accepted, code: output, error: refusalOf(done.thrown) };
    return { input: json, accepted, output, writes, work, readWork, mayBeLocal, outcome };
  }

  /**
   * Calls a function of the rules in a transaction. The writes are kept only if the function returns undefined or a
   * value that the state could hold.
   */
  run(call: (tx: Transaction) => unknown): Transacted {
    const { state, platform, revision } = this.#parts;
    const { guard } = platform;
    const { objections } = guard;
    const session = new Session(state, guard, revision().limits, this.rules.fractions === true);
    let output: string;
    try {
      const result = call(session.tx());
      if (silence(result))
        throw new Refusal(REFUSED.async, `the rules returned a promise; ${SYNCHRONOUS_HINT}`);
      if (session.excess !== undefined) throw session.excess;
      output = result === undefined ? '' : resultJson(result);
    } catch (caught) {
      session.close(false);
      const thrown = session.excess ?? caught;
      const code = isRefusal(thrown) ? thrown.code : REFUSED.exception;
      const cutBy = cutOf(session, thrown) ?? (session.isFull ? 'limit' : undefined);
      const { work, readWork } = this.#costOf(session, cutBy);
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
    const { work, readWork } = this.#costOf(session, cutOf(session, undefined));
    return { accepted: true, output, writes: session.writes, work, readWork };
  }

  /** Runs a local read. Other members cannot trigger one, so the wide limits of the first revision always apply. */
  read<Value>(call: (view: StateView) => Value): Value {
    const session = new Session(this.#parts.state, this.#parts.platform.guard, FIRST_REVISION.limits, true);
    try {
      const value = call(session.view());
      if (session.excess !== undefined) throw session.excess;
      return value;
    } finally {
      session.close(true);
    }
  }

  #costOf(measured: Cost, cutBy: Cut | undefined): Cost {
    return cutBy === undefined ? measured : this.#parts.revision().costOf(measured, cutBy);
  }

  /** Gives the repetition of a refused command a `Refusal` with the original code. */
  #repeat(applied: Applied): Applied {
    if (applied.outcome?.accepted !== false || applied.repeated !== true) return applied;
    const { code } = applied.outcome;
    const error = new Refusal(
      code,
      `the command with this key was refused when it was first submitted: ${code}`,
    );
    // The stored key does not record whether the guard or a stack overflow caused the original exception.
    return { ...applied, mayBeLocal: code === REFUSED.exception, outcome: { accepted: false, code, error } };
  }

  #validate(command: unknown): Validated {
    const schema = this.rules.command;
    if (schema === undefined) return { value: command };
    try {
      const validated = schema['~standard'].validate(command);
      if (!silence(validated)) return validated as Validated;
      return { issues: [{ message: `the schema is asynchronous, or has thrown; ${SYNCHRONOUS_HINT}` }] };
    } catch (error) {
      return { issues: [{ message: textOf(error) }], thrown: error };
    }
  }

  #ids({ index, position }: Call): () => string {
    let count = 0;
    return () => {
      count += 1;
      const place = `quorumcast/id/1\0${this.#origin}\0${this.#parts.name}\0${index}.${position}.${count}`;
      return this.#parts.platform.hexDigest(place).slice(0, ID_DIGITS);
    };
  }
}

/**
 * Returns why a call was cut short, if it was. A stack overflow that the rules caught is detected too if it happened in
 * a method of `tx`, where their stack is deepest.
 */
function cutOf(session: Session, thrown: unknown): Cut | undefined {
  if (session.excess !== undefined) return 'limit';
  if (isStackOverflow(session.lastThrown)) return 'stack-in-tx';
  return isStackOverflow(thrown) ? 'stack' : undefined;
}

function resultJson(result: unknown): string {
  try {
    return encodeValue(result);
  } catch (cause) {
    throw new TypeError(`the result does not fit: ${reasonOf(cause)}`, { cause });
  }
}

/** Converts what the rules threw to the `Refusal` with which `submit` rejects. */
function refusalOf(thrown: unknown): Refusal {
  if (thrown instanceof Refusal) return thrown;
  if (isRefusal(thrown)) return new Refusal(thrown.code, thrown.message, { cause: thrown });
  return new Refusal(REFUSED.exception, textOf(thrown), { cause: thrown });
}

/**
 * Returns the message of what the rules threw, with its hint if it has one. Rules can throw any value, even one without
 * a text.
 */
export function textOf(thrown: unknown): string {
  if (!isError(thrown))
    return typeof thrown === 'string' ? thrown : 'the rules threw a value that is no error';
  return thrown instanceof QuorumcastError && thrown.hint !== ''
    ? `${thrown.message}; ${thrown.hint}`
    : thrown.message;
}

function invalid(issues: NonNullable<Validated['issues']>): Refusal {
  const [{ message = 'it does not fit the schema', path = [] } = {}] = issues;
  const steps = path.map((step) => `.${String(typeof step === 'object' ? step.key : step)}`);
  return new Refusal(REFUSED.invalid, `command${steps.join('')}: ${message}`, { cause: issues });
}

export function otherVersion(): Refusal {
  return new Refusal(
    REFUSED.version,
    'the rules changed before the command was ordered: submit it for the new ones',
  );
}

function noTime(): Refusal {
  return new NoTimeRefusal();
}
