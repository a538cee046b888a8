import { createHash } from 'node:crypto';

/** The application of a replicated state machine: equal at all members. */
export interface StateMachine<State, Command, Result> {
  /** Distinguishes several state machines in a cluster: 1 to 32 of a-z, 0-9 and "-". Default: `state`. */
  readonly name?: string;
  /** The state before the first command. */
  initial(): State;
  /**
   * Applies one command and returns its result. It may change `state` in place. It must do the same at every member: no
   * clock, no randomness, no external data. If it throws, the command is refused at all members, so check before you change
   * anything. Members may lie: `command` can be any JSON value.
   */
  apply(state: State, command: Command, context: CommandContext): Result;
  /** Converts the state to JSON, and back. Default: unchanged. */
  save?(state: State): unknown;
  load?(saved: unknown): State;
}

/** The origin of a command. The same at every member. */
export interface CommandContext {
  /** Name of the member that submitted it. */
  readonly from: string;
  /** Its index in the total order. */
  readonly index: number;
}

/** The result of a command. */
export type Outcome = { readonly result: unknown } | { readonly refused: unknown };

/** The key of an applied command, and its result. Exceptions are not kept. */
interface Remembered {
  /** SHA-256 of its JSON. */
  readonly command: string;
  readonly outcome: { readonly result?: unknown; readonly refused?: true };
}

/** A complete state as JSON: equal at all members that applied the same commands. */
export interface Snapshot {
  readonly commands: number;
  readonly state: unknown;
  /** By member, then by key, oldest first. */
  readonly keys: readonly (readonly [string, readonly (readonly [string, Remembered])[]])[];
}

/** Number of keys remembered for each member, and the length of these keys and their results, in characters. */
const KEYS_MAX = 10_000;
const KEYS_LENGTH_MAX = 16_777_216;

/** Runs a state machine: holds the state, the number of applied commands, and the keys in use. */
export class StateMachineRunner<State, Command, Result> {
  readonly #rules: StateMachine<State, Command, Result>;
  readonly #keys = new Map<string, Map<string, Remembered>>();
  /** By member: the length of what is remembered. */
  readonly #lengths = new Map<string, number>();
  state: State;
  commands = 0;

  constructor(rules: StateMachine<State, Command, Result>, from?: Snapshot) {
    this.#rules = rules;
    if (from === undefined) {
      this.state = rules.initial();
      return;
    }
    this.state = rules.load === undefined ? (from.state as State) : rules.load(from.state);
    this.commands = from.commands;
    for (const [member, keys] of from.keys) {
      this.#keys.set(member, new Map(keys));
      this.#lengths.set(
        member,
        keys.reduce((sum, [key, known]) => sum + lengthOf(key, known), 0),
      );
    }
  }

  /** Applies a command, unless one with the same key was applied before. */
  apply(command: Command, key: string | undefined, context: CommandContext): Outcome {
    const text = key === undefined ? '' : digestOf(stable(command));
    const known = key === undefined ? undefined : this.#keys.get(context.from)?.get(key);
    if (known !== undefined) return known.command === text ? outcomeOf(known) : { refused: 'conflict' };
    this.commands += 1;
    let outcome: Outcome;
    try {
      outcome = { result: this.#rules.apply(this.state, command, context) };
    } catch (refused) {
      outcome = { refused };
    }
    if (key !== undefined) this.#remember(context.from, key, text, outcome);
    return outcome;
  }

  snapshot(): Snapshot {
    const state = this.#rules.save === undefined ? this.state : this.#rules.save(this.state);
    const keys = [...this.#keys].sort(([a], [b]) => (a < b ? -1 : 1));
    return { commands: this.commands, state, keys: keys.map(([member, known]) => [member, [...known]]) };
  }

  #remember(member: string, key: string, command: string, outcome: Outcome): void {
    const keys = this.#keys.get(member) ?? new Map<string, Remembered>();
    this.#keys.set(member, keys);
    const known: Remembered = {
      command,
      outcome: 'result' in outcome ? { result: detached(outcome.result) } : { refused: true },
    };
    keys.set(key, known);
    let length = (this.#lengths.get(member) ?? 0) + lengthOf(key, known);
    for (const [oldest, gone] of keys) {
      if (keys.size === 1 || (keys.size <= KEYS_MAX && length <= KEYS_LENGTH_MAX)) break;
      keys.delete(oldest);
      length -= lengthOf(oldest, gone);
    }
    this.#lengths.set(member, length);
  }
}

/** A function of the JSON, so that members that restore a state forget the same keys as the others. */
function lengthOf(key: string, { outcome }: Remembered): number {
  return key.length + stable(outcome).length;
}

function outcomeOf({ outcome }: Remembered): Outcome {
  return outcome.refused === true ? { refused: 'before' } : { result: outcome.result };
}

/** Copies the lists and plain objects in a result: they may be part of the state, which later commands change. */
export function detached(result: unknown): unknown {
  if (typeof result !== 'object' || result === null) return result;
  if (Array.isArray(result)) return result.map(detached);
  const prototype: object | null = Object.getPrototypeOf(result);
  // Test runners have an `Object.prototype` of their own.
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) return result;
  const copy = Object.fromEntries(Object.entries(result).map(([key, value]) => [key, detached(value)]));
  return Object.setPrototypeOf(copy, prototype);
}

/** JSON with a unique encoding: object keys are sorted. */
export function stable(value: unknown): string {
  return JSON.stringify(value, (_, part: unknown) =>
    typeof part === 'object' && part !== null && !Array.isArray(part)
      ? Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1)))
      : part,
  );
}

export function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/** Sixteen bits of the hash of a result: enough to find the first difference between two members. */
export function traceOf(outcome: Outcome): number {
  const text = 'result' in outcome ? (stable(outcome.result) ?? '') : 'refused';
  let hash = 0x811c_9dc5;
  for (let i = 0; i < text.length; i += 1) hash = Math.imul(hash ^ text.charCodeAt(i), 0x0100_0193);
  return (hash ^ (hash >>> 16)) & 0xffff;
}
