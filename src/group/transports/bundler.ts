/**
 * Gathers the envelopes that one task sends to a relay, and writes them as one message, or as two if several are long.
 *
 * Invariants:
 * - Envelopes leave in their order, before the next task. No timer is involved, so a hidden tab is as fast as any.
 * - No bundle is longer than the relay has allowed. A single envelope leaves as it is.
 */

import {
  BUNDLE_ENVELOPES_MAX,
  BUNDLE_HEADER_BYTES,
  BUNDLE_LENGTH_BYTES,
  encodeBundle,
} from '../../base/codec/bundle.ts';

/** A relay forwards nothing of a bundle before it has all of it. At 128 kbit/s this many bytes take a quarter of a second. */
export const BUNDLE_BYTES_MAX = 4_096;
/** An envelope of this length carries a value. Shorter ones mostly carry votes and acknowledgements. */
const LONG_ENVELOPE_BYTES = 200;

export class Bundler {
  readonly #bytesMax: number;
  readonly #write: (message: Uint8Array) => void;
  #envelopes: Uint8Array[] = [];
  #bytes = BUNDLE_HEADER_BYTES;

  /** `allowedBytes` is the length that the relay has granted. */
  constructor(allowedBytes: number, write: (message: Uint8Array) => void) {
    this.#bytesMax = Math.min(allowedBytes, BUNDLE_BYTES_MAX);
    this.#write = write;
  }

  /** The envelope must not change afterwards, unless it is longer than `BUNDLE_BYTES_MAX`: it has then been written. */
  add(envelope: Uint8Array): void {
    const bytes = BUNDLE_LENGTH_BYTES + envelope.length;
    if (this.#bytes + bytes > this.#bytesMax || this.#envelopes.length === BUNDLE_ENVELOPES_MAX) this.flush();
    this.#envelopes.push(envelope);
    this.#bytes += bytes;
    if (this.#bytes > this.#bytesMax) this.flush();
    else if (this.#envelopes.length === 1) void Promise.resolve().then(() => this.flush());
  }

  flush(): void {
    const envelopes = this.#envelopes;
    this.#envelopes = [];
    this.#bytes = BUNDLE_HEADER_BYTES;
    const urgent = urgentCount(envelopes);
    this.#send(envelopes.slice(0, urgent));
    this.#send(envelopes.slice(urgent));
  }

  #send(envelopes: readonly Uint8Array[]): void {
    const [first] = envelopes;
    if (first !== undefined) this.#write(envelopes.length === 1 ? first : encodeBundle(envelopes));
  }
}

/**
 * A broadcast goes on as soon as two thirds of the members have its value. So the envelopes up to that share of the long ones do not
 * wait for the others, which matters on a narrow line. Returns how many those are.
 */
function urgentCount(envelopes: readonly Uint8Array[]): number {
  const longAt = envelopes.flatMap(({ length }, at) => (length < LONG_ENVELOPE_BYTES ? [] : [at]));
  return longAt[Math.ceil((2 * longAt.length) / 3)] ?? envelopes.length;
}
