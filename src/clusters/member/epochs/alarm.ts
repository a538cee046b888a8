import type { Cancel, NodeClock } from '../../../node/clock.ts';

/**
 * Runs the step of its owner when an event or a deadline calls for it. Requests are merged: the step runs once, at the
 * earliest time that was requested. A later deadline is then forgotten, so each step must request again those that it
 * still waits for. The step never runs inside a call of this class, nor after `stop`.
 */
export class Alarm {
  readonly #clock: NodeClock;
  readonly #step: () => void;
  #timer: { readonly dueMs: number; readonly cancel: Cancel } | undefined;
  #isQueued = false;
  #isStopped = false;

  constructor(clock: NodeClock, step: () => void) {
    this.#clock = clock;
    this.#step = step;
  }

  /** Runs the step in the next turn of the event loop. */
  soon(): void {
    if (this.#isQueued) return;
    this.#isQueued = true;
    this.#clock.soon(() => {
      this.#isQueued = false;
      if (!this.#isStopped) this.#step();
    });
  }

  /** Runs the step after `ms` at the latest. */
  within(ms: number): void {
    const dueMs = this.#clock.nowMs() + ms;
    if (this.#isStopped || (this.#timer !== undefined && this.#timer.dueMs <= dueMs)) return;
    this.#timer?.cancel();
    const cancel = this.#clock.after(ms, () => {
      this.#timer = undefined;
      this.#step();
    });
    this.#timer = { dueMs, cancel };
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }
}
