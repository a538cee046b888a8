import { batchBytesMax } from '../../base/codec/batch.ts';
import { markPayloadBytesMax } from '../../base/codec/mark.ts';
import type { Committee } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';

/** The part of a stream that the log has accumulated since an END stopped it from being trimmed. */
export interface SinceEnd {
  /** The first instance that was, or will be, delivered after an END stopped the log from being trimmed. */
  readonly from: number;
  /** The payload size of each instance delivered from `from` on. */
  readonly lengths: readonly number[];
}

/**
 * Limits the payloads that a member echoes in one stream after its own END, when its log can no longer be
 * trimmed. The allowance covers everything that a correct sender can still have in flight: one window, one
 * byte budget, and its END. See "Bounded logs" in `src/clusters/member/epochs/README.md`.
 */
export class FinalAllowance {
  readonly #window: number;
  /** Whether the cluster runs a total order, so that correct members also send marks. */
  readonly #hasMarks: boolean;
  /**
   * Payloads up to this size, which covers every mark, count only against the instance limit and not
   * the byte limit.
   */
  readonly #freeBytes: number;
  readonly #until: number;
  /** By instance: the bytes that were charged for it. */
  readonly #charged = new Map<number, number>();
  #bytesLeft: number;

  /**
   * The last argument lists the payloads that the log already holds, so that a restart does not refill the allowance.
   */
  constructor({ n }: Committee, limits: Limits, { from, lengths }: SinceEnd) {
    this.#window = limits.window;
    this.#hasMarks = limits.ordered === true;
    this.#freeBytes = markPayloadBytesMax(n);
    this.#until = from + limits.window;
    this.#bytesLeft = limits.bytesPerSender + 2 * batchBytesMax(limits);
    for (const bytes of lengths) if (bytes > this.#freeBytes) this.#bytesLeft -= bytes;
  }

  /**
   * Whether this member may echo a payload of this size that is not an END. Charges the allowance once per
   * instance. `endAt` is the instance that the sender announced for its END, or 0.
   */
  admits(instance: number, bytes: number, base: number, endAt = 0): boolean {
    // A correct sender may send ordering votes up to the instance announced for its END, so allow those instances too.
    // Honour the announcement only within a window of `base`, the lowest undelivered instance: a correct sender's
    // stream gets that close without further votes.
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
