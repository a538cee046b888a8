import type { Delivered } from './delivered.ts';
import type { Settings } from './settings.ts';

/** A braked sender fills `keepBytes` in so many ticks: a minute. */
const FILLING_TICKS = 2_400;
/**
 * The ticks for which f peers together can brake a sender at a stretch, and the share of all ticks that they earn. In any minute
 * that is 20 seconds at most.
 */
const BUDGET_TICKS = 400;
const EARNED_SHARE = 1 / 6;
/** The peers' lag is looked at in each tick, and whenever this part of `keepBytes` has been sent. */
const CHECKED_SHARE = 1 / 64;

/**
 * Slows a sender down while a peer lags by more than half of what is kept. A liar looks just like such a peer, so each has a budget
 * of its own: liars can neither take turns for ever, nor spend what a correct member needs. A tick counts only if the sender waited.
 */
export class Brake {
  readonly #settings: Settings;
  readonly #own: Delivered;
  /** By member, in ticks. */
  readonly #budgets: number[];
  readonly #share: number;
  /** The peers for which the sender is braked. */
  #lagging: readonly number[] = [];
  #uncheckedBytes = 0;
  /** What a braked sender may still send in this tick. The last message may exceed it. */
  #bytes = 0;
  #hasWaited = false;

  constructor(settings: Settings, own: Delivered) {
    this.#settings = settings;
    this.#own = own;
    this.#share = 1 / Math.max(1, settings.committee.f);
    this.#budgets = settings.committee.ids.map(() => this.#share * BUDGET_TICKS);
  }

  /** Whether a message of so many bytes may go now. If so, counts it. */
  admits(bytes: number): boolean {
    if (this.#uncheckedBytes > CHECKED_SHARE * this.#settings.keepBytes) this.#check();
    if (this.#lagging.length > 0) {
      this.#hasWaited ||= this.#bytes <= 0;
      if (this.#bytes <= 0) return false;
      this.#bytes -= bytes;
    }
    this.#uncheckedBytes += bytes;
    return true;
  }

  tick(): void {
    const [budgets, perTick] = [this.#budgets, this.#settings.keepBytes / FILLING_TICKS];
    for (const peer of this.#hasWaited ? this.#lagging : []) budgets[peer] = (budgets[peer] as number) - 1;
    for (const [peer, ticks] of budgets.entries())
      budgets[peer] = Math.min(ticks + this.#share * EARNED_SHARE, this.#share * BUDGET_TICKS);
    this.#bytes = Math.min(this.#bytes + perTick, perTick);
    this.#hasWaited = false;
    this.#check();
  }

  #check(): void {
    const { messages, bases } = this.#own;
    const half = messages.firstWithin(this.#settings.keepBytes / 2);
    this.#uncheckedBytes = 0;
    // Braking no longer helps a peer whose next message is gone.
    this.#lagging = this.#settings.committee.ids.filter(
      (peer) =>
        bases.of(peer) >= messages.first && bases.of(peer) < half && (this.#budgets[peer] as number) >= 1,
    );
  }
}
