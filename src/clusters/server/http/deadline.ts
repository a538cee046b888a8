import { clearTimeout, setTimeout } from 'node:timers';
import { onAbort, type Signal, Trigger } from '../../../base/signal.ts';

/** An abort signal that fires when one of several others does, or after a time. Call `release` afterwards. */
export class Deadline {
  readonly #trigger = new Trigger();
  readonly #forgets: readonly (() => void)[];
  readonly #timer: NodeJS.Timeout | undefined;

  /** Fires when one of `others` does, or after `timeoutMs` if that is given. */
  constructor(others: readonly Signal[], timeoutMs?: number) {
    this.#forgets = others.map((other) => onAbort(other, () => this.#fire(other.reason)));
    if (timeoutMs !== undefined) {
      this.#timer = setTimeout(
        () => this.#fire(new DOMException('the request timed out', 'TimeoutError')),
        timeoutMs,
      );
    }
    const early = others.find(({ aborted }) => aborted);
    if (early !== undefined) this.#fire(early.reason);
  }

  /**
   * An imitation of `AbortSignal` that implements only `Signal`. Pass it only to the node and its machines, which need
   * no more.
   */
  get signal(): AbortSignal {
    return this.#trigger as Signal as AbortSignal;
  }

  /** Cancels the timeout. */
  stopClock(): void {
    clearTimeout(this.#timer);
  }

  /** Fires the signal now. */
  end(): void {
    if (!this.signal.aborted) this.#fire(new DOMException('no longer wanted', 'AbortError'));
  }

  /** Removes timer and listeners. Does not fire the signal. */
  release(): void {
    this.stopClock();
    for (const forget of this.#forgets) forget();
  }

  #fire(reason: unknown): void {
    this.release();
    this.#trigger.fire(reason);
  }
}
