/**
 * Gathers the envelopes that one task sends to a relay, and writes them as one message.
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
import type { LineGauge } from './line-gauge.ts';

/** A relay forwards nothing of a bundle before it has all of it. At 128 kbit/s this many bytes take a quarter of a second. */
const BUNDLE_BYTES_MAX = 4_096;
/** On a narrow line only the shortest packets share a message, such as three acknowledgements. */
const NARROW_BUNDLE_BYTES_MAX = 170;

export class Bundler {
  /** The length of the envelopes that the current task has added. */
  taskBytes = 0;
  readonly #bytesMax: number;
  readonly #line: LineGauge;
  readonly #write: (message: Uint8Array) => void;
  #envelopes: Uint8Array[] = [];
  #bytes = BUNDLE_HEADER_BYTES;

  /** `allowedBytes` is the length that the relay has granted. */
  constructor(allowedBytes: number, line: LineGauge, write: (message: Uint8Array) => void) {
    this.#bytesMax = allowedBytes;
    this.#line = line;
    this.#write = write;
  }

  /** The envelope must not change afterwards. */
  add(envelope: Uint8Array): void {
    const bytes = BUNDLE_LENGTH_BYTES + envelope.length;
    const bytesMax = Math.min(
      this.#bytesMax,
      this.#line.isNarrow ? NARROW_BUNDLE_BYTES_MAX : BUNDLE_BYTES_MAX,
    );
    if (this.taskBytes === 0) void Promise.resolve().then(() => this.#endTask());
    this.taskBytes += envelope.length;
    this.#line.onSent(envelope.length);
    if (this.#bytes + bytes > bytesMax || this.#envelopes.length === BUNDLE_ENVELOPES_MAX) this.flush();
    this.#envelopes.push(envelope);
    this.#bytes += bytes;
    if (this.#bytes > bytesMax) this.flush();
  }

  #endTask(): void {
    this.taskBytes = 0;
    this.flush();
  }

  flush(): void {
    const envelopes = this.#envelopes;
    const [first] = envelopes;
    if (first === undefined) return;
    this.#envelopes = [];
    this.#bytes = BUNDLE_HEADER_BYTES;
    this.#write(envelopes.length === 1 ? first : encodeBundle(envelopes));
  }
}
