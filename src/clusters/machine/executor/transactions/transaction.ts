import { parseJson } from '../../../../base/parse-json.ts';
import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import { isError } from '../../../../base/realm.ts';
import { utf8Bytes } from '../../../../base/utf8.ts';
import { checkTopic, type Emitted } from '../../../../proof/events.ts';
import type { ByteString } from '../../../../proof/trie/byte-string.ts';
import { decodeKey, encodeKey, type Key } from '../../../../proof/trie/key.ts';
import { encodeValue } from '../../../../proof/trie/value.ts';
import type { Guard } from '../model/platform.ts';
import { FIRST_REVISION, type ReadLimits } from '../model/revision.ts';
import type { RangeOptions, StateEntry, StateView, Transaction } from '../rules/rules.ts';
import { deadlineKey } from '../state/deadlines.ts';
import type { Before, PendingState } from '../state/pending.ts';
import type { StackWatch } from './stack-watch.ts';

/** The maximum number of entries in one range, and of writes in one transaction. */
export const RANGE_MAX = 10_000;
export const WRITES_MAX = 20_000;
/** The maximum total length of the keys and values that one transaction writes. */
const WRITTEN_LENGTH_MAX = 16_777_216;
const MIB = 1_048_576;
/**
 * The fixed work charged for each write, besides its length. Work decides when the next seal is due.
 */
const WRITE_WORK = 256;
/** What a read, and each entry of a range, costs besides its length. */
const READ_WORK = 32;
/** Reading or hashing this many characters costs as much as writing one. */
export const READ_LENGTH_PER_WORK = 4;
const EVENT_BYTES_MAX = 16_384;
/** The work of an event: three writes, for its record, the head of its topic, and its eventual deletion. */
const EVENT_WORK = 3 * WRITE_WORK;

/** How much one call may emit. `bytes` counts topics and values. */
export interface EventLimits {
  readonly count: number;
  readonly bytes: number;
}

/**
 * Commands have lower event limits than ticks: a command's events are sent with its receipt, whereas one tick may
 * handle many deadlines.
 */
export const COMMAND_EVENTS: EventLimits = { count: 1_000, bytes: 262_144 };
export const TICK_EVENTS: EventLimits = { count: 10_000, bytes: 4 * MIB };
/**
 * The event limits of `initial` and `migrate`, which may emit nothing: `initial` has no entry in the outcome log, and a
 * migration may be undone.
 */
export const NO_EVENTS: EventLimits = { count: 0, bytes: 0 };

/**
 * Gives one call of the rules access to the state, and measures and limits its reads and writes.
 *
 * Create a session, pass `view()` or `tx()` to the rules, and always call `close`, which keeps or rolls back the
 * writes. The rules never get the session itself, so they can neither close it nor roll it back.
 *
 * All error messages and hints in this file are frozen. Rules can catch and store them, so a change would alter the
 * outcomes of stored commands.
 */
export class Session {
  readonly #state: PendingState;
  readonly #guard: Guard;
  readonly #limits: ReadLimits;
  readonly #allowsFractions: boolean;
  readonly #writtenLengthMax: number;
  readonly #undo: { readonly key: ByteString; readonly before: Before }[] = [];
  #isOpen = true;
  #failure: { readonly error: unknown } | undefined;
  #reads = 0;
  #readLength = 0;
  #eventBytes = 0;
  eventLimits = COMMAND_EVENTS;
  /** The function `context.log`, if it must be left out when the rules store their context in a value or a result. */
  omitted: unknown;
  /** Checks the depth of the call stack at each use of `tx`, so that endless recursion in the rules is detected. */
  stack: StackWatch | undefined;
  /**
   * The events that the call has emitted; undefined if there are none. `EventLog` stores them once the call is
   * accepted.
   */
  events: Emitted[] | undefined;
  /**
   * Set once the call has exceeded a read limit. Every later use of the state throws this error again, and the call
   * fails even if it returns.
   */
  excess: QuorumcastError | undefined;
  /** Whether the call has tried to exceed a write limit. Rules may catch that error and keep their earlier writes. */
  isFull = false;
  /** The last exception that a method of `tx` has thrown, which the rules may have caught. */
  lastThrown: unknown;
  /** The keys and values written so far, in order, each prefixed with its length. */
  writes = '';
  /**
   * The cost of the reads, in the unit of `work`. The cost depends only on the state, not on which part of it is
   * committed.
   */
  readWork = 0;

  constructor(
    state: PendingState,
    guard: Guard,
    limits: ReadLimits,
    allowsFractions: boolean,
    writtenLengthMax = WRITTEN_LENGTH_MAX,
  ) {
    this.#state = state;
    this.#guard = guard;
    this.#limits = limits;
    this.#allowsFractions = allowsFractions;
    this.#writtenLengthMax = writtenLengthMax;
  }

  /**
   * The cost of the call's writes and events. Writes that were rolled back count too, because their keys stay in memory
   * until the next seal.
   */
  get work(): number {
    const eventWork = (this.events?.length ?? 0) * EVENT_WORK + this.#eventBytes;
    return this.#undo.length * WRITE_WORK + this.writes.length + eventWork;
  }

  view(): StateView {
    return {
      get: <Value>(key: Key) => this.#get(key) as Value | undefined,
      range: <Value>(options?: RangeOptions) => this.#range(options) as StateEntry<Value>[],
    };
  }

  /**
   * Returns the transaction for the rules. `hasWake` is false for rules without `onWake`, which cannot set deadlines.
   */
  tx(hasWake = true): Transaction {
    return {
      get: <Value>(key: Key) => this.#watched(this.#get, key, undefined) as Value | undefined,
      range: <Value>(options?: RangeOptions) =>
        this.#watched(this.#range, options, undefined) as StateEntry<Value>[],
      emit: (topic, value) => this.#watched(this.#emit, topic, value),
      put: (key, value) => this.#watched(this.#put, key, value),
      delete: (key) => this.#watched(this.#write, key, undefined),
      wakeAt: hasWake ? (time, key) => this.#watched(this.#wakeAt, time, key) : refuseDeadline,
    };
  }

  /**
   * Calls a method and records its exception. The `catch` block calls no function, because the stack may be exhausted.
   */
  #watched<First, Second, Value>(
    method: (this: Session, first: First, second: Second) => Value,
    first: First,
    second: Second,
  ): Value {
    try {
      const called: unknown = method;
      this.stack?.use(called === this.#get || called === this.#range);
      return method.call(this, first, second);
    } catch (error) {
      this.lastThrown = error;
      throw error;
    }
  }

  /**
   * Ends the call. Rethrows an error of the store even if the rules caught it, because other members did not get that
   * error.
   */
  close(keepsWrites: boolean): void {
    this.#isOpen = false;
    if (!keepsWrites || this.#failure !== undefined)
      for (const { key, before } of this.#undo.toReversed()) this.#state.restore(key, before);
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  #get(key: Key): unknown {
    const text = this.getJson(key);
    return text === undefined ? undefined : parseJson(text);
  }

  /** `tx.get` for a caller that needs the value as it is stored. */
  getJson(key: Key): string | undefined {
    const encoded = encodeKey(key);
    const text = this.#read(() => this.#state.get(encoded));
    this.#count(encoded, text);
    this.#checkReads();
    return text;
  }

  #count(key = '', text = ''): void {
    this.#reads += 1;
    this.#readLength += key.length + text.length;
    this.readWork += READ_WORK + Math.floor(text.length / READ_LENGTH_PER_WORK);
  }

  #checkReads(): void {
    const { reads, length } = this.#limits;
    if (this.#reads > reads || this.#readLength > length)
      this.#exceed(`one call of the rules reads at most ${reads} times and ${length / MIB} MiB`);
  }

  #exceed(message: string): never {
    this.excess = usage(
      message,
      'look for a loop that does not end, or spread the work over several commands, ticks, steps of a migration or queries',
    );
    throw this.excess;
  }

  #range(options?: RangeOptions): StateEntry[] {
    return this.rangeJson(options).map(([key, text]) => ({ key: decodeKey(key), value: parseJson(text) }));
  }

  /** `tx.range` for a caller that needs the keys and values as they are stored. */
  rangeJson(options: RangeOptions = {}): [key: ByteString, value: string][] {
    const { prefix = [], after, before, reverse = false, limit } = options;
    const unknown = Object.keys(options).find(
      (name) => !['prefix', 'after', 'before', 'reverse', 'limit'].includes(name),
    );
    if (unknown !== undefined)
      throw usage(
        `\`range\` has no option "${unknown}"`,
        'it takes { prefix, after, before, reverse, limit }',
      );
    if (typeof reverse !== 'boolean')
      throw usage('`reverse` is true or false', 'true begins with the greatest key');
    if (limit !== undefined && !(Number.isInteger(limit) && limit >= 0 && limit <= RANGE_MAX))
      throw usage(`the limit of a range is a whole number from 0 to ${RANGE_MAX}`, PAGES_HINT);
    const range = {
      prefix: encodeKey(prefix),
      after: after === undefined ? undefined : encodeKey(after),
      before: before === undefined ? undefined : encodeKey(before),
      reverse,
      limit: limit ?? RANGE_MAX + 1,
    };
    const { length, rangeLength, rangeParts } = this.#limits;
    const lengthBefore = this.#readLength;
    const lengthMax = Math.min(rangeLength, length - lengthBefore);
    const entries = this.#read(() => this.#state.range(range, lengthMax));
    this.#count();
    for (const [key, text] of entries) this.#count(key, text);
    this.#checkReads();
    if (this.#readLength - lengthBefore > rangeLength)
      this.#exceed(`one range has at most ${rangeLength / MIB} MiB`);
    if (entries.length > RANGE_MAX) throw usage(`the range has more than ${RANGE_MAX} entries`, PAGES_HINT);
    if (this.#readLength - lengthBefore > rangeParts && countParts(entries) > rangeParts)
      this.#exceed(`the values of one range have at most ${rangeParts} objects, lists and commas`);
    return entries;
  }

  #read<Value>(read: () => Value): Value {
    this.#checkOpen();
    this.#guard.lifted = true;
    try {
      return read();
    } catch (error) {
      // Endless recursion in the rules can overflow the stack inside the store. That counts as an exception of the
      // rules, not as a failure of the store.
      if (!isStackOverflow(error)) this.#failure ??= { error };
      throw error;
    } finally {
      this.#guard.lifted = false;
    }
  }

  #put(key: Key, value: unknown): void {
    this.#write(key, this.#encode(value));
  }

  #emit(topic: string, value: unknown): void {
    const limits = this.eventLimits;
    if (limits === NO_EVENTS)
      throw usage('`initial` and `migrate` cannot emit events', 'emit them from a command');
    checkTopic(topic);
    const json = this.#encode(value);
    this.#checkOpen();
    const bytes = utf8Bytes(json);
    if (bytes > EVENT_BYTES_MAX)
      throw usage(
        `the value of an event takes at most ${EVENT_BYTES_MAX} bytes as JSON`,
        'store it, and emit its key',
      );
    if (this.events?.length === limits.count || this.#eventBytes + topic.length + bytes > limits.bytes) {
      this.isFull = true;
      throw usage(
        `this call of the rules emits at most ${limits.count} events and ${limits.bytes} bytes`,
        'spread the work over several commands or ticks',
      );
    }
    this.events ??= [];
    this.events.push({ topic, json });
    this.#eventBytes += topic.length + bytes;
  }

  #encode(value: unknown): string {
    const text = encodeValue(value, this.omitted);
    const path = this.#allowsFractions ? undefined : pathOfFraction(value);
    if (path === undefined) return text;
    // Do not reword this error: rules can catch it, and the test vectors of sandbox engine 1 contain its text.
    throw usage(
      `value${path} is no safe integer`,
      'count in the smallest unit, such as cents, or set `fractions: true` in the rules',
    );
  }

  #write(key: Key, text: string | undefined): void {
    this.#checkOpen();
    this.#set(encodeKey(key), text);
  }

  #wakeAt(time: number, key: Key): void {
    this.#checkOpen();
    this.#set(deadlineKey(time, key), 'true');
  }

  #set(encoded: ByteString, text: string | undefined): void {
    const entry = `${encoded.length}:${encoded}${text === undefined ? '-' : `${text.length}:${text}`}`;
    if (this.#undo.length === WRITES_MAX || this.writes.length + entry.length > this.#writtenLengthMax) {
      this.isFull = true;
      throw usage(
        `a transaction writes at most ${WRITES_MAX} times and ${this.#writtenLengthMax / MIB} MiB`,
        'spread the work over several commands, ticks or steps of a migration',
      );
    }
    // The stack can overflow between any two calls, so the undo entry is recorded before the write.
    this.#undo.push({ key: encoded, before: this.#state.before(encoded) });
    this.writes += entry;
    this.#state.set(encoded, text);
  }

  #checkOpen(): void {
    if (!this.#isOpen)
      throw usage(
        'the state is used after the rules have returned',
        'rules are synchronous: do not keep `tx` or a view',
      );
    if (this.excess !== undefined) throw this.excess;
  }
}

/**
 * Runs a read-only function of this member's own program on the state. Other members cannot trigger such a read, so it
 * always gets the generous read limits of the first protocol revision.
 */
export function readLocally<Value>(
  state: PendingState,
  guard: Guard,
  call: (view: StateView) => Value,
): Value {
  const session = new Session(state, guard, FIRST_REVISION.limits, true);
  try {
    const value = call(session.view());
    if (session.excess !== undefined) throw session.excess;
    return value;
  } finally {
    session.close(true);
  }
}

/**
 * Decodes `Session.writes`, the writes of one call of the rules, into keys and values. The value of a deleted key is
 * undefined.
 */
export function writesIn(writes: string): [key: ByteString, value: string | undefined][] {
  const found: [ByteString, string | undefined][] = [];
  let at = 0;
  const next = (): string => {
    const start = writes.indexOf(':', at) + 1;
    at = start + Number(writes.slice(at, start - 1));
    return writes.slice(start, at);
  };
  while (at < writes.length) {
    const key = next();
    const isDeleted = writes[at] === '-';
    if (isDeleted) at += 1;
    found.push([key, isDeleted ? undefined : next()]);
  }
  return found;
}

export function isStackOverflow(thrown: unknown): boolean {
  return isError(thrown) && thrown.name === 'RangeError' && String(thrown.message).includes('call stack');
}

function refuseDeadline(): never {
  throw usage('these rules cannot name a deadline', 'add onWake(tx, key, context) to them');
}

const PAGES_HINT = 'read it in pages, with `limit` and `after`';

function countParts(entries: readonly (readonly [ByteString, string])[]): number {
  let count = 0;
  for (const [, text] of entries)
    for (const mark of '[{,')
      for (let at = text.indexOf(mark); at >= 0; at = text.indexOf(mark, at + 1)) count += 1;
  return count;
}

function pathOfFraction(value: unknown): string | undefined {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? undefined : '';
  if (typeof value !== 'object' || value === null) return undefined;
  for (const name of Object.keys(value)) {
    const path = pathOfFraction((value as Record<string, unknown>)[name]);
    if (path !== undefined) return `[${Array.isArray(value) ? name : JSON.stringify(name)}]${path}`;
  }
  return undefined;
}

function usage(message: string, hint: string): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', message, { hint });
}
