/**
 * The idempotency keys that releases up to 0.14.0 have stored. They still count, and no more are added.
 *
 * Limits: they are kept in memory, with only 48 bits of the key's hash and of the message's digest. So among a million of them, one new
 * key in 280 million is taken for used. Of a key that version 0.7.0 has stored, nothing is known but that it is used.
 */

import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { EarlierUse } from '../../../node/calls/policy.ts';
import { HASH_DIGITS, UsedNames, type UsedNamesOptions } from '../used-names.ts';

export class ShortKeys {
  /** All keys. */
  readonly #keys: UsedNames;
  /** The keys whose messages are known, each with the sequence number and the first bits of the digest. */
  readonly #uses: UsedNames;

  private constructor(keys: UsedNames, uses: UsedNames) {
    this.#keys = keys;
    this.#uses = uses;
  }

  /** @throws QuorumcastError ERR_STORAGE_CORRUPT */
  static async open(options: Omit<UsedNamesOptions, 'kind' | 'details'>): Promise<ShortKeys> {
    const [keys, uses] = await Promise.all([
      UsedNames.open({ ...options, kind: 'idempotency-keys' }),
      UsedNames.open({ ...options, kind: 'idempotency-uses', details: 2 }),
    ]);
    return new ShortKeys(keys, uses);
  }

  /** Returns undefined if the key is new. @throws QuorumcastError ERR_RETENTION if it is used, and its message is unknown */
  useOf(key: string): EarlierUse | undefined {
    if (this.#keys.size + this.#uses.size === 0) return undefined;
    const [seq, digest] = this.#uses.detailsOf(key) ?? [];
    if (seq !== undefined && digest !== undefined)
      return { seq, digestPrefix: digest.toString(16).padStart(HASH_DIGITS, '0') };
    if (!this.#keys.has(key)) return undefined;
    throw new QuorumcastError(
      'ERR_RETENTION',
      `the message with the key "${key}" was sent, and is no longer kept`,
      {
        hint: 'nothing was sent again. Use a new key for a new message',
      },
    );
  }
}
