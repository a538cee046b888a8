/**
 * Remembers for the whole life of a group which message a member has sent under each idempotency key, so that a repeated call is a
 * duplicate even after the log has forgotten the key.
 *
 * Limits: only 48 bits of the message's digest are kept. Of a key that version 0.7.0 has stored, nothing is known but that it is used.
 */

import { HASH_DIGITS, UsedNames, type UsedNamesOptions } from './used-names.ts';

export class UsedKeys {
  /** All keys, in the files that version 0.7.0 reads and writes. */
  readonly #keys: UsedNames;
  /** The keys whose messages are known, each with the sequence number and the first bits of the digest. */
  readonly #uses: UsedNames;

  private constructor(keys: UsedNames, uses: UsedNames) {
    this.#keys = keys;
    this.#uses = uses;
  }

  /** @throws QuorumcastError ERR_STORAGE_CORRUPT */
  static async open(options: Omit<UsedNamesOptions, 'kind' | 'details'>): Promise<UsedKeys> {
    const [keys, uses] = await Promise.all([
      UsedNames.open({ ...options, kind: 'idempotency-keys' }),
      UsedNames.open({ ...options, kind: 'idempotency-uses', details: 2 }),
    ]);
    return new UsedKeys(keys, uses);
  }

  has(key: string): boolean {
    return this.#keys.has(key);
  }

  /** Returns undefined if the key is new, or its message is unknown. */
  useOf(key: string): { readonly seq: number; readonly digestPrefix: string } | undefined {
    const [seq, digest] = this.#uses.detailsOf(key) ?? [];
    if (seq === undefined || digest === undefined) return undefined;
    return { seq, digestPrefix: digest.toString(16).padStart(HASH_DIGITS, '0') };
  }

  /** `digest` is that of the message, hexadecimal. */
  add(key: string, seq: number, digest: string): void {
    this.#uses.add(key, seq, Number.parseInt(digest.slice(0, HASH_DIGITS), 16));
    this.#keys.add(key);
  }

  /** See `UsedNames.save`. */
  save(): void {
    this.#uses.save();
    this.#keys.save();
  }
}
