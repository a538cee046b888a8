import { decodeKey } from '../../../../proof/trie/key.ts';
import { ID_DIGITS } from '../model/messages.ts';
import type { MachinePlatform } from '../model/platform.ts';
import { KeptKeys, type KeyUse } from './kept-keys.ts';
import { deletePieces, ownKey, PIECE_LENGTH, readPieces } from './own-keys.ts';
import type { PendingState } from './pending.ts';

/** The remembered outcome of a command that had an idempotency key. */
export interface Remembered extends KeyUse {
  readonly output: string;
  /** The length that this entry counts towards its member's limit. */
  readonly length: number;
}

/** Number of keys in each member's window. */
export const KEYS_MAX = 10_000;

/**
 * How long a key lasts. `forgetful`: it stays in the window only, under an order that forgets keys. `passing`: it stays in
 * the window only, since its command had no effect. `lasting`: it is also kept for good.
 */
export type KeyLife = 'forgetful' | 'passing' | 'lasting';

/** The signs of a refused and of an accepted command in a line. Under an order that forgets keys they are `OLD_SIGNS`. */
const [SIGNS, OLD_SIGNS] = ['!=', '-+'];

/**
 * Returns the digest that represents an idempotency key in messages. The key is hashed as JSON, which distinguishes
 * lone surrogates from U+FFFD.
 */
export function keyDigest(platform: MachinePlatform, key: string): string {
  return platform.hexDigest(JSON.stringify(key)).slice(0, ID_DIGITS);
}

/**
 * The window of one member: its latest idempotency keys, oldest first. The state stores them as lines of an append-only text, of which
 * only a window is kept. A seal therefore writes the last few pieces of that text instead of a value for each key.
 */
class MemberKeys {
  readonly #state: PendingState;
  readonly #name: string;
  readonly #lines = new Map<string, string>();
  /**
   * One long-lived iterator over the keys, used to evict the oldest; it never reaches the end. A new iterator would
   * have to skip all deleted entries of the Map again.
   */
  readonly #oldest = this.#lines.entries();
  #length = 0;
  #start = 0;
  #end = 0;
  /** The end of the stored text of keys, which does not fill a piece of `PIECE_LENGTH` characters yet. */
  #tail = '';
  #isSaved = true;

  constructor(state: PendingState, name: string, span?: readonly [number, number]) {
    this.#state = state;
    this.#name = name;
    if (span === undefined) return;
    [this.#start, this.#end] = span;
    const text = readPieces(state, ownKey('keys', name));
    this.#tail = text.slice(text.length - (this.#end % PIECE_LENGTH));
    for (const line of text.slice(this.#start % PIECE_LENGTH, -1).split('\n')) {
      this.#lines.set(line.slice(0, ID_DIGITS), line);
      this.#length += lengthIn(line);
    }
  }

  get(key: string): Remembered | undefined {
    const line = this.#lines.get(key);
    return line === undefined ? undefined : rememberedIn(line);
  }

  /**
   * Remembers a key with its outcome, and evicts the oldest keys beyond the limits. Returns the work. With `kept`, evicted
   * keys that date from an order that forgets keys move there, since their lines do not tell whether they had an effect.
   */
  add(key: string, remembered: Remembered, lengthMax: number, kept: KeptKeys | undefined): number {
    const { command, length, accepted, output } = remembered;
    const sign = (kept === undefined ? OLD_SIGNS : SIGNS)[Number(accepted)];
    // `join` makes a copy. A substring would keep its whole source string in memory.
    const line = [key, command, length, ' ', sign, output].join('');
    this.#lines.set(key, line);
    this.#length += length;
    this.#append(line);
    let work = line.length;
    while (this.#lines.size > 1 && (this.#lines.size > KEYS_MAX || this.#length > lengthMax)) {
      const evicted = this.#evict();
      if (kept !== undefined && OLD_SIGNS.includes(signIn(evicted)))
        work += kept.add(this.#name, evicted.slice(0, ID_DIGITS), rememberedIn(evicted));
    }
    return work;
  }

  save(): void {
    if (this.#isSaved) return;
    if (this.#tail !== '') this.#write(this.#end, this.#tail);
    this.#state.set(ownKey('keys-span', this.#name), JSON.stringify([this.#start, this.#end]));
    this.#isSaved = true;
  }

  /**
   * Rewrites the stored list of idempotency keys from offset 0, so that its layout no longer depends on evicted keys.
   */
  renumber(): void {
    deletePieces(this.#state, ownKey('keys', this.#name));
    this.#start = 0;
    this.#end = 0;
    this.#tail = '';
    for (const line of this.#lines.values()) this.#append(line);
  }

  #append(line: string): void {
    this.#tail += `${line}\n`;
    this.#end += line.length + 1;
    this.#isSaved = false;
    for (; this.#tail.length >= PIECE_LENGTH; this.#tail = this.#tail.slice(PIECE_LENGTH))
      this.#write(this.#end - this.#tail.length, this.#tail.slice(0, PIECE_LENGTH));
  }

  #evict(): string {
    const [key, line] = this.#oldest.next().value as [string, string];
    this.#lines.delete(key);
    this.#length -= lengthIn(line);
    const first = this.#start - (this.#start % PIECE_LENGTH);
    this.#start += line.length + 1;
    for (let at = first; at + PIECE_LENGTH <= this.#start; at += PIECE_LENGTH) this.#write(at, undefined);
    return line;
  }

  #write(offset: number, piece: string | undefined): void {
    const key = ownKey('keys', this.#name, Math.floor(offset / PIECE_LENGTH));
    this.#state.set(key, piece === undefined ? undefined : JSON.stringify(piece));
  }
}

function lengthIn(line: string): number {
  return Number(line.slice(2 * ID_DIGITS, line.indexOf(' ')));
}

function signIn(line: string): string {
  return line.charAt(line.indexOf(' ') + 1);
}

function rememberedIn(line: string): Remembered {
  const sign = signIn(line);
  return {
    command: line.slice(ID_DIGITS, 2 * ID_DIGITS),
    length: lengthIn(line),
    accepted: sign === SIGNS[1] || sign === OLD_SIGNS[1],
    output: line.slice(line.indexOf(' ') + 2),
  };
}

/**
 * Remembers the idempotency keys of all members with their outcomes. Each member has its own keys, and a window with the
 * whole outcomes of its latest ones. Those of commands with an effect are in `KeptKeys` too.
 *
 * For a command with a key, call `slotOf` and `get`, and `add` after the command has run. Call `save` before the state
 * is frozen.
 */
export class KeyMemory {
  readonly #state: PendingState;
  readonly #platform: MachinePlatform;
  readonly #members = new Map<string, MemberKeys>();
  readonly #kept: KeptKeys;

  constructor(state: PendingState, platform: MachinePlatform) {
    this.#state = state;
    this.#platform = platform;
    this.#kept = new KeptKeys(state);
    for (const [key, span] of state.range({ prefix: ownKey('keys-span') })) {
      const name = String(decodeKey(key)[1]);
      this.#members.set(name, new MemberKeys(state, name, JSON.parse(span)));
    }
  }

  /**
   * Converts a `keyDigest` to the slot that `get` and `add` take. The digest is hashed again, because a faulty member
   * can send any characters in its place.
   */
  slotOf(digest: string): string {
    return this.#platform.hexDigest(digest).slice(0, ID_DIGITS);
  }

  get(member: string, slot: string): KeyUse | undefined {
    return this.#members.get(member)?.get(slot) ?? this.#kept.get(member, slot);
  }

  /**
   * Remembers a key, and evicts the oldest ones beyond the window's limits, but never the new one. Returns the work that this
   * adds to the next seal.
   */
  add(member: string, slot: string, remembered: Remembered, lengthMax: number, life: KeyLife): number {
    let keys = this.#members.get(member);
    if (keys === undefined) {
      keys = new MemberKeys(this.#state, member);
      this.#members.set(member, keys);
    }
    const work = keys.add(slot, remembered, lengthMax, life === 'forgetful' ? undefined : this.#kept);
    return life === 'lasting' ? work + this.#kept.add(member, slot, remembered) : work;
  }

  /** Lets a key pass with the window. Returns the work that this adds to the next seal. */
  release(member: string, slot: string): number {
    return this.#kept.delete(member, slot);
  }

  /** Writes the buffered keys to the pending state. */
  save(): void {
    for (const keys of this.#members.values()) keys.save();
  }

  renumber(): void {
    for (const keys of this.#members.values()) keys.renumber();
  }
}
