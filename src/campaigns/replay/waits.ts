import { reasonOf } from '../../base/reason.ts';
import type { World } from '../epochs/member.ts';

/** The virtual time of one step. */
export const STEP_MS = 10;
/** How often members dial their peers, operators check their servers, and conditions are tested. */
export const LOOK_MS = 100;
const PATIENCE_MS = 120_000;
/** The average time for which a liar keeps its mood. */
const MOOD_MS = 700;
/** After this long in one wait the liars keep their moods, so that a lie that stops the others is not ended by chance. */
const STUBBORN_MS = 4_000;

/** A faulty member, as a run steers it. */
export interface Liar {
  /** Begins another way of lying. */
  changeMood(): void;
  /** Stops lying. */
  rest(): void;
}

export interface WaitsOptions {
  readonly world: World;
  readonly liars: readonly Liar[];
  /** The time after which an expected event counts as missing. Default: two minutes. */
  readonly patienceMs: number | undefined;
  /** Called every `LOOK_MS`, before the condition is tested. */
  readonly look: () => void;
  /** Moves time by one step. */
  readonly step: () => Promise<void>;
  /** Returns the states of the correct members, for the report of a wait that fails. */
  readonly describe: () => string;
}

/** The checker `progress`. It moves time while a run waits, and lets the liars change their moods meanwhile. */
export class Waits {
  readonly #options: WaitsOptions;
  #isLying = false;

  constructor(options: WaitsOptions) {
    this.#options = options;
  }

  /** Whether no property is violated so far. After a violation, every wait returns at once. */
  get isWell(): boolean {
    return this.#options.world.auditor.violations.size === 0;
  }

  setLying(isLying: boolean): void {
    this.#isLying = isLying;
    for (const liar of this.#options.liars)
      if (isLying) liar.changeMood();
      else liar.rest();
  }

  async until(what: string, isDone: () => boolean): Promise<void> {
    const { world, liars, patienceMs = PATIENCE_MS, look, step, describe } = this.#options;
    const { auditor, cluster, prng } = world;
    for (const sinceMs = cluster.nowMs; this.isWell; await step()) {
      if (cluster.nowMs % LOOK_MS !== 0) continue;
      const waitedMs = cluster.nowMs - sinceMs;
      look();
      if (isDone()) return;
      if (waitedMs >= patienceMs) auditor.report(`progress: in vain for ${what}: ${describe()}`);
      if (this.#isLying && waitedMs < STUBBORN_MS)
        for (const liar of liars) if (prng.chance(LOOK_MS, MOOD_MS)) liar.changeMood();
    }
  }

  /** Lets time pass, for at most `ms`. */
  pass(ms: number, isDone: () => boolean = () => false): Promise<void> {
    const { cluster } = this.#options.world;
    const untilMs = cluster.nowMs + ms;
    return this.until('time to pass', () => cluster.nowMs >= untilMs || isDone());
  }

  /** Waits for a call, which must not fail. Returns undefined after a violation. */
  async result<Value>(what: string, work: Promise<Value> | undefined): Promise<Value | undefined> {
    let result: { readonly value: Value } | undefined;
    work?.then(
      (value) => {
        result = { value };
      },
      (error: unknown) =>
        this.isWell && this.#options.world.auditor.report(`calls: ${what} fails: ${reasonOf(error)}`),
    );
    await this.until(what, () => result !== undefined);
    return result?.value;
  }
}
