/** Gives an epoch its ticks. Waking up is most of what an idle member costs, so one that may rest gets a tick a second meanwhile. */

import { TICK_MS } from './calls/status.ts';
import type { Cancel, NodeClock } from './clock.ts';

/** How many ticks one stands for during a rest. Rests begin at multiples of this, so chores at such multiples are never skipped. */
const REST_TICKS = 20;
/** A rest begins after this many ticks without activity. A stalled stream has asked its peers by then. */
const QUIET_TICKS = 24;

/** Tells whether a member has anything to do. */
export interface Activity {
  /** A number that changes with every input. */
  count(): number;
  /** Whether a timer of the protocols may be running. */
  isWaiting(): boolean;
}

export class Ticker {
  /** The time since the start, in ticks. */
  ticks = 0;
  readonly #clock: Pick<NodeClock, 'every'>;
  readonly #run: () => void;
  readonly #activity: Activity | undefined;
  #seen = { count: 0, ticks: 0 };
  #step = 1;
  #cancel: Cancel | undefined;

  /** Without `activity` it never rests. */
  constructor(clock: Pick<NodeClock, 'every'>, run: () => void, activity: Activity | undefined) {
    this.#clock = clock;
    this.#run = run;
    this.#activity = activity;
    this.#cancel = clock.every(TICK_MS, () => this.#tick());
  }

  /** Ends a rest if there was activity. */
  stir(): void {
    const count = this.#activity?.count() ?? 0;
    if (count === this.#seen.count) return;
    this.#seen = { count, ticks: this.ticks };
    this.#setStep(1);
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #tick(): void {
    this.ticks += this.#step;
    this.#run();
    if (this.#activity === undefined || this.ticks % REST_TICKS !== 0) return;
    this.stir();
    const isQuiet = this.ticks - this.#seen.ticks >= QUIET_TICKS && !this.#activity.isWaiting();
    this.#setStep(isQuiet ? REST_TICKS : 1);
  }

  #setStep(step: number): void {
    if (step === this.#step || this.#cancel === undefined) return;
    this.#step = step;
    this.#cancel();
    this.#cancel = this.#clock.every(step * TICK_MS, () => this.#tick());
  }
}
