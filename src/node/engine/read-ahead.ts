import { toHex } from '../../base/bytes.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import { isBytes } from '../../base/realm.ts';
import type { Loaded, Store } from '../log/store.ts';

/** Most payloads that are read at a time, and their bytes; a longer payload is read alone. */
export const READS_MAX = 32;
const READ_BYTES_MAX = 262_144;

/**
 * Reads payloads from the store before they are needed. A read takes at least one turn of the event loop: one after another,
 * a busy node with a slow disk would send a late member less than is broadcast meanwhile.
 */
export class ReadAhead {
  readonly #store: Pick<Store, 'payload' | 'payloadBytes'>;
  /** By digest, hexadecimal. */
  readonly #reads = new Map<string, { readonly payload: Loaded; readonly bytes: number }>();
  #bytes = 0;

  constructor(store: Pick<Store, 'payload' | 'payloadBytes'>) {
    this.#store = store;
  }

  /** As `Store.payload`. `next`: the digests that are probably needed after this one, in order. */
  payload(digest: Digest, next: Iterable<Digest>): Loaded {
    const key = toHex(digest);
    const begun = this.#reads.get(key);
    const payload = begun === undefined ? this.#store.payload(digest) : begun.payload;
    this.#bytes -= begun?.bytes ?? 0;
    this.#reads.delete(key);
    // Not for each payload: `next` is walked from its start.
    if (this.#reads.size <= READS_MAX / 2) this.#begin(next);
    return payload;
  }

  /** Forgets what was read and not needed. */
  clear(): void {
    this.#reads.clear();
    this.#bytes = 0;
  }

  #begin(next: Iterable<Digest>): void {
    for (const digest of next) {
      const bytes = this.#store.payloadBytes(digest) ?? 0;
      if (this.#reads.size >= READS_MAX || this.#bytes + bytes > READ_BYTES_MAX) return;
      const key = toHex(digest);
      if (this.#reads.has(key)) continue;
      const payload = this.#store.payload(digest);
      // Whoever needs it gets the error.
      if (!isBytes(payload)) payload?.catch(() => undefined);
      this.#reads.set(key, { payload, bytes });
      this.#bytes += bytes;
    }
  }
}
