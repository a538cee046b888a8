import { isError, QuorumcastError } from '../../base/index.ts';
import { type ByteString, decodeKey, encodeKey, encodeValue, type Key } from '../../state/index.ts';
import type { Before, PendingState } from './pending.ts';
import type { Guard } from './platform.ts';
import type { RangeOptions, StateEntry, StateView, Transaction } from './rules.ts';

/** Most entries of one range, and most writes of one transaction. */
export const RANGE_MAX = 10_000;
export const WRITES_MAX = 20_000;
/** Most characters of keys and values that one transaction writes. */
const WRITTEN_LENGTH_MAX = 16_777_216;
/** What a write costs a seal, besides its length. */
const WRITE_WORK = 256;
/** What a read, and each entry of a range, costs besides its length. */
const READ_WORK = 32;
/** So many characters that are read or hashed cost as much as one that is written. */
export const READ_LENGTH_PER_WORK = 4;

/** One call of the rules with access to the state. The rules get only `view` or `tx`, so they can neither end nor roll it back. */
export class Session {
  readonly #state: PendingState;
  readonly #guard: Guard;
  readonly #allowsFractions: boolean;
  readonly #undo: { readonly key: ByteString; readonly before: Before }[] = [];
  #isOpen = true;
  #failure: { readonly error: unknown } | undefined;
  /** As in `Verdict`. */
  writes = '';
  /** What its reads have cost, in the unit of `work`. It follows from the state alone, not from where that is kept. */
  readWork = 0;

  constructor(state: PendingState, guard: Guard, allowsFractions: boolean) {
    this.#state = state;
    this.#guard = guard;
    this.#allowsFractions = allowsFractions;
  }

  /** Writes that are rolled back count too: they leave keys behind until the next seal. */
  get work(): number {
    return this.#undo.length * WRITE_WORK + this.writes.length;
  }

  view(): StateView {
    return {
      get: <Value>(key: Key) => this.#get(key) as Value | undefined,
      range: <Value>(options?: RangeOptions) => this.#range(options) as StateEntry<Value>[],
    };
  }

  tx(): Transaction {
    return {
      get: <Value>(key: Key) => this.#get(key) as Value | undefined,
      range: <Value>(options?: RangeOptions) => this.#range(options) as StateEntry<Value>[],
      put: (key, value) => this.#write(key, this.#encode(value)),
      delete: (key) => this.#write(key, undefined),
    };
  }

  /** Ends the call. Throws what the store has thrown, whatever the rules made of it: other members did not see that error. */
  close(keepsWrites: boolean): void {
    this.#isOpen = false;
    if (!keepsWrites || this.#failure !== undefined)
      for (const { key, before } of this.#undo.toReversed()) this.#state.restore(key, before);
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  #get(key: Key): unknown {
    const encoded = encodeKey(key);
    const text = this.#read(() => this.#state.get(encoded));
    this.#count(text);
    return text === undefined ? undefined : JSON.parse(text);
  }

  #count(text = ''): void {
    this.readWork += READ_WORK + Math.floor(text.length / READ_LENGTH_PER_WORK);
  }

  #range(options: RangeOptions = {}): StateEntry[] {
    const { prefix = [], after, limit } = options;
    const unknown = Object.keys(options).find((name) => !['prefix', 'after', 'limit'].includes(name));
    if (unknown !== undefined)
      throw usage(`\`range\` has no option "${unknown}"`, 'it takes { prefix, after, limit }');
    if (limit !== undefined && !(Number.isInteger(limit) && limit >= 0 && limit <= RANGE_MAX))
      throw usage(`the limit of a range is a whole number from 0 to ${RANGE_MAX}`, PAGES_HINT);
    const first = encodeKey(prefix);
    const last = after === undefined ? undefined : encodeKey(after);
    const entries = this.#read(() => this.#state.range(first, last, limit ?? RANGE_MAX + 1));
    this.#count();
    for (const [, text] of entries) this.#count(text);
    if (entries.length > RANGE_MAX) throw usage(`the range has more than ${RANGE_MAX} entries`, PAGES_HINT);
    return entries.map(([key, text]) => ({ key: decodeKey(key), value: JSON.parse(text) }));
  }

  #read<Value>(read: () => Value): Value {
    this.#checkOpen();
    this.#guard.lifted = true;
    try {
      return read();
    } catch (error) {
      // Rules that recurse without end can use up the stack inside the store. That is their exception, not its failure.
      if (!(isError(error) && error.name === 'RangeError' && error.message.includes('call stack')))
        this.#failure ??= { error };
      throw error;
    } finally {
      this.#guard.lifted = false;
    }
  }

  #encode(value: unknown): string {
    const text = encodeValue(value);
    const path = this.#allowsFractions ? undefined : pathOfFraction(value);
    if (path === undefined) return text;
    throw usage(
      `value${path} is no safe integer`,
      'count in the smallest unit, such as cents, or set `fractions: true` in the rules',
    );
  }

  #write(key: Key, text: string | undefined): void {
    this.#checkOpen();
    const encoded = encodeKey(key);
    const entry = `${encoded.length}:${encoded}${text === undefined ? '-' : `${text.length}:${text}`}`;
    if (this.#undo.length === WRITES_MAX || this.writes.length + entry.length > WRITTEN_LENGTH_MAX)
      throw usage(
        `a transaction writes at most ${WRITES_MAX} times and 16 MiB`,
        'spread the work over several commands, ticks or steps of a migration',
      );
    this.writes += entry;
    this.#undo.push({ key: encoded, before: this.#state.set(encoded, text) });
  }

  #checkOpen(): void {
    if (!this.#isOpen)
      throw usage(
        'the state is used after the rules have returned',
        'rules are synchronous: do not keep `tx` or a view',
      );
  }
}

const PAGES_HINT = 'read it in pages, with `limit` and `after`';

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
