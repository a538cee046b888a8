/** The most exceptions that wait for a caller. Further ones are dropped. */
const ERRORS_MAX = 64;

/** Runs the user's callbacks one at a time and in order. An exception holds up no other callback, and waits for `rethrow`. */
export class CallbackQueue {
  #callbacks: (() => void)[] = [];
  readonly #errors: unknown[] = [];
  #isRunning = false;
  /** Increased by `clear`, so that a running batch stops. */
  #generation = 0;

  add(callback: () => void): void {
    this.#callbacks.push(callback);
  }

  /** Drops the callbacks that have not run. */
  clear(): void {
    this.#callbacks = [];
    this.#generation += 1;
  }

  /** Does nothing inside a callback: the outer call runs what was added. */
  run(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    while (this.#callbacks.length > 0) {
      const generation = this.#generation;
      for (const callback of this.#callbacks.splice(0)) {
        if (generation !== this.#generation) break;
        try {
          callback();
        } catch (error) {
          if (this.#errors.length < ERRORS_MAX) this.#errors.push(error);
        }
      }
    }
    this.#isRunning = false;
  }

  /** Throws the oldest exception that waits, unless called inside a callback. */
  rethrow(): void {
    if (!this.#isRunning && this.#errors.length > 0) throw this.#errors.shift();
  }
}
