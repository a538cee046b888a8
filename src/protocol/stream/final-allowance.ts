import { batchBytesMax } from '../../base/codec/batch.ts';
import { markPayloadBytesMax } from '../../base/codec/mark.ts';
import type { Committee } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';

/** What the log holds of a stream since it stopped shrinking. */
export interface SinceEnd {
  /** The first instance that was delivered since, or will be. */
  readonly from: number;
  /** The length of each delivered one. */
  readonly lengths: readonly number[];
}

/**
 * Limits what a member vouches for in one stream after its own END, when its log can no longer shrink. The allowance covers
 * all that a correct sender can still have under way: one window, one byte budget, and its END. See "Bounded logs" in
 * `docs/design/epochs.md`.
 */
export class FinalAllowance {
  readonly #window: number;
  /** Whether correct members send marks. */
  readonly #hasMarks: boolean;
  /** Marks are no longer than this, and cost no bytes: only the number of instances limits them. */
  readonly #freeBytes: number;
  readonly #until: number;
  /** By instance: the bytes that were charged for it. */
  readonly #charged = new Map<number, number>();
  #bytesLeft: number;

  /** After a restart the allowance continues with what the log says was used of it. */
  constructor({ n }: Committee, limits: Limits, { from, lengths }: SinceEnd) {
    this.#window = limits.window;
    this.#hasMarks = limits.ordered === true;
    this.#freeBytes = markPayloadBytesMax(n);
    this.#until = from + limits.window;
    this.#bytesLeft = limits.bytesPerSender + 2 * batchBytesMax(limits);
    for (const bytes of lengths) if (bytes > this.#freeBytes) this.#bytesLeft -= bytes;
  }

  /**
   * Whether this member may vouch for a payload of this length that is no END. Charges it, once for each instance. `endAt` is the
   * instance that the sender announced for its END, or 0.
   */
  admits(instance: number, bytes: number, base: number, endAt = 0): boolean {
    // A correct sender announces an instance within its own window, so the base comes this near without further votes.
    const isAnnounced = this.#hasMarks && instance <= endAt && endAt <= base + this.#window;
    if (instance >= this.#until && !isAnnounced) return false;
    const more = bytes - (this.#charged.get(instance) ?? 0);
    if (bytes <= this.#freeBytes || more <= 0) return true;
    if (more > this.#bytesLeft) return false;
    this.#bytesLeft -= more;
    this.#charged.set(instance, bytes);
    return true;
  }
}
