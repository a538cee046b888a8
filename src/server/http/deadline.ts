import { clearTimeout, setTimeout } from 'node:timers';
import { onAbort, type Signal } from '../../base/signal.ts';

/** An abort signal with its controller. A request needs two, and making those of the platform takes longer than a command. */
export class Trigger implements Signal {
  aborted = false;
  reason: unknown;
  #listeners: (() => void)[] = [];

  addEventListener(_kind: 'abort', listener: () => void): void {
    if (!this.aborted) this.#listeners.push(listener);
  }

  removeEventListener(_kind: 'abort', listener: () => void): void {
    this.#listeners = this.#listeners.filter((other) => other !== listener);
  }

  /** Only the first call counts. */
  fire(reason: unknown): void {
    if (this.aborted) return;
    this.aborted = true;
    this.reason = reason;
    while (this.#listeners.length > 0) this.#listeners.shift()?.();
  }
}

/** An abort signal that fires when one of several others does, or after a time. Call `release` afterwards. */
export class Deadline {
  readonly #trigger = new Trigger();
  readonly #forgets: readonly (() => void)[];
  readonly #timer: NodeJS.Timeout | undefined;

  /** Without `timeoutMs` it only depends on the others. */
  constructor(others: readonly Signal[], timeoutMs?: number) {
    this.#forgets = others.map((other) => onAbort(other, () => this.#fire(other.reason)));
    if (timeoutMs !== undefined) {
      this.#timer = setTimeout(
        () => this.#fire(new DOMException('the time is over', 'TimeoutError')),
        timeoutMs,
      );
    }
    const early = others.find(({ aborted }) => aborted);
    if (early !== undefined) this.#fire(early.reason);
  }

  /** Only for the node and its machines, which use no more of it than `Signal` names. */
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
