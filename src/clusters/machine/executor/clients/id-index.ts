// The compact index with which `IdMemory` finds the line of a command id in stored text.
import type { MachinePlatform } from '../model/platform.ts';

/**
 * The number of leading digits of a slot that its fingerprint depends on. A client has to compute about 2³² digests to
 * find two slots that agree in them, and gains only one more read of the state.
 */
const HASHED_DIGITS = 16;
/** The low five bits of a character code tell the lower-case hexadecimal digits apart. */
const DIGIT_CODES = 32;
const DIGITS_PER_WORD = 8;

/**
 * Returns a function that computes the 32-bit fingerprint of a slot (a hexadecimal digest), by simple tabulation
 * hashing. Clients can search for ids with any leading digits, so the function depends on a secret. Otherwise a client
 * could crowd one part of a table and slow down every lookup.
 */
export function createFingerprinter({
  secret,
  hexDigest,
}: Pick<MachinePlatform, 'secret' | 'hexDigest'>): (slot: string) => number {
  const words = new Int32Array(HASHED_DIGITS * DIGIT_CODES);
  for (let word = 0, digits = ''; word < words.length; word += 1) {
    digits = digits.slice(DIGITS_PER_WORD) || hexDigest(`${secret} ${word}`);
    words[word] = Number.parseInt(digits.slice(0, DIGITS_PER_WORD), 16);
  }
  return (slot) => {
    let fingerprint = 0;
    for (let at = 0; at < HASHED_DIGITS; at += 1)
      fingerprint ^= words[at * DIGIT_CODES + (slot.charCodeAt(at) & (DIGIT_CODES - 1))] as number;
    return fingerprint;
  };
}

const CELLS_MIN = 16;
/** A table of this size is continued in a new table instead of doubled, so that no call moves many entries. */
const CELLS_MAX = 524_288;

/**
 * Maps fingerprints to offsets in a text, in 16 to 32 bytes for each entry. Several entries may have one fingerprint.
 *
 * The entries are in hash tables with linear probing, which are at most half full. A cell is two numbers: the
 * fingerprint, and the offset plus one, or 0 if the cell is empty.
 */
export class IdIndex {
  /** The last table takes new entries. */
  readonly #tables: Int32Array[] = [new Int32Array(2 * CELLS_MIN)];
  #entriesInLast = 0;

  add(fingerprint: number, offset: number): void {
    if (4 * this.#entriesInLast === this.#last.length) this.#grow();
    insert(this.#last, fingerprint, offset + 1);
    this.#entriesInLast += 1;
  }

  /** Returns the lowest offset above `after` that has this fingerprint, or -1 if there is none. */
  find(fingerprint: number, after = -1): number {
    let lowest = -1;
    for (const table of this.#tables) {
      const mask = table.length - 1;
      for (let at = homeOf(table, fingerprint); table[at + 1] !== 0; at = (at + 2) & mask) {
        if (table[at] !== fingerprint) continue;
        const offset = ((table[at + 1] as number) >>> 0) - 1;
        if (offset > after && (lowest < 0 || offset < lowest)) lowest = offset;
      }
    }
    return lowest;
  }

  get #last(): Int32Array {
    return this.#tables[this.#tables.length - 1] as Int32Array;
  }

  #grow(): void {
    const full = this.#last;
    if (full.length === 2 * CELLS_MAX) {
      this.#tables.push(new Int32Array(2 * CELLS_MIN));
      this.#entriesInLast = 0;
      return;
    }
    const doubled = new Int32Array(2 * full.length);
    for (let at = 0; at < full.length; at += 2)
      if (full[at + 1] !== 0) insert(doubled, full[at] as number, full[at + 1] as number);
    this.#tables[this.#tables.length - 1] = doubled;
  }
}

/** Returns the position of the first cell in which the fingerprint may be. */
function homeOf(table: Int32Array, fingerprint: number): number {
  return (fingerprint << 1) & (table.length - 1);
}

function insert(table: Int32Array, fingerprint: number, value: number): void {
  let at = homeOf(table, fingerprint);
  while (table[at + 1] !== 0) at = (at + 2) & (table.length - 1);
  table[at] = fingerprint;
  table[at + 1] = value;
}
