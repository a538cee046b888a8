import { ID_DIGITS } from '../model/messages.ts';
import { ownKey } from './own-keys.ts';
import type { PendingState } from './pending.ts';

/** What the machine knows of the command that first used an idempotency key. */
export interface KeyUse {
  /** The first 32 hexadecimal digits of the SHA-256 of the command's JSON. */
  readonly command: string;
  readonly accepted: boolean;
  /** The JSON of the result, or the code of the refusal. Undefined if the result was too long to keep. */
  readonly output: string | undefined;
}

/** A longer result is not kept for good. */
export const KEPT_RESULT_LENGTH_MAX = 256;
/** The work of one write, without its key and value. */
const WRITE_WORK = 256;

/**
 * The idempotency keys that a machine keeps for good, each under a key of the state. They take no memory, and are never
 * dropped unless their own member releases them.
 */
export class KeptKeys {
  readonly #state: PendingState;

  constructor(state: PendingState) {
    this.#state = state;
  }

  get(member: string, slot: string): KeyUse | undefined {
    const stored = this.#state.get(ownKey('kept-keys', member, slot));
    if (stored === undefined) return undefined;
    const text: string = JSON.parse(stored);
    const sign = text[ID_DIGITS];
    return {
      command: text.slice(0, ID_DIGITS),
      accepted: sign !== '-',
      output: sign === '?' ? undefined : text.slice(ID_DIGITS + 1),
    };
  }

  /** Returns the work that this adds to the next seal. */
  add(member: string, slot: string, { command, accepted, output }: KeyUse): number {
    const isGone = output === undefined || output.length > KEPT_RESULT_LENGTH_MAX;
    const key = ownKey('kept-keys', member, slot);
    const value = JSON.stringify(`${command}${isGone ? '?' : `${accepted ? '+' : '-'}${output}`}`);
    this.#state.set(key, value);
    return WRITE_WORK + key.length + value.length;
  }

  /** Returns the work that this adds to the next seal. */
  delete(member: string, slot: string): number {
    const key = ownKey('kept-keys', member, slot);
    if (this.#state.get(key) === undefined) return 0;
    this.#state.set(key, undefined);
    return WRITE_WORK + key.length;
  }
}
