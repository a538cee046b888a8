/**
 * Tells whether the line to a relay is narrow, by how much longer a probe takes behind other bytes than alone.
 *
 * Invariants:
 * - One slow response changes nothing, since a busy page or a lost segment causes those too.
 * - A line counts as narrow for at most `NARROW_FOR_BYTES` after the last evidence.
 */

/** A probe behind this many bytes of its task measures the line. */
export const LOAD_BYTES = 1_024;
/** 256 kbit/s. */
const NARROW_BYTES_PER_MS = 32;
const NARROW_FOR_BYTES = 131_072;

export class LineGauge {
  #probe: { readonly sentMs: number; readonly aheadBytes: number } | undefined;
  /** The last two round trips of probes without a load. */
  #plainMs = [Number.POSITIVE_INFINITY];
  #wasSlow = false;
  #narrowBytes = 0;

  get isNarrow(): boolean {
    return this.#narrowBytes > 0;
  }

  onSent(bytes: number): void {
    this.#narrowBytes -= bytes;
  }

  /** A response belongs to the oldest probe, so a further one is not timed. */
  onProbe(aheadBytes: number, sentMs: number): void {
    this.#probe ??= { sentMs, aheadBytes };
  }

  onResponse(nowMs: number): void {
    if (this.#probe === undefined) return;
    const { sentMs, aheadBytes } = this.#probe;
    this.#probe = undefined;
    if (aheadBytes < LOAD_BYTES) {
      this.#plainMs = [...this.#plainMs.slice(-1), nowMs - sentMs];
      return;
    }
    const isSlow = nowMs - sentMs - Math.min(...this.#plainMs) > aheadBytes / NARROW_BYTES_PER_MS;
    this.#narrowBytes = isSlow && this.#wasSlow ? NARROW_FOR_BYTES : 0;
    this.#wasSlow = isSlow;
  }
}
