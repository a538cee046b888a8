// Keeps the size of a member's stack from affecting the outcomes and costs of rules passed as functions. That size
// differs between members, and the size of a frame changes whenever V8 optimises a function. See
// src/clusters/machine/executor/README.md#the-stack.
import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import type { MachinePlatform } from '../model/platform.ts';
import type { Cost } from '../model/revision.ts';

/** A probe for free stack space: passing these arguments to a function takes 64 KiB of the stack. */
const RESERVE: readonly number[] = Array.from({ length: 8_192 }, () => 0);
/** The probe runs once in this many uses of `tx`, so a recursion may take up to 2 KiB of the stack for each use. */
const RESERVE_INTERVAL = 32;
/**
 * A recursion is assumed to read or write at each level if it did so within this many uses of `tx` before the overflow.
 */
const RECENT_USES = 64;
/**
 * The call depth is measured at the 32nd and 64th use of `tx`, and at every 128th. One measurement costs as much as
 * twenty reads. These numbers are part of revision 3.
 */
const COUNT_INTERVAL = 128;

/**
 * Watches the stack during one call of the rules. Start the rules with `enter`, and call `use` at the beginning of each
 * method of `tx`.
 *
 * A recursion that uses `tx` ends in `use`, and therefore visibly even if the rules catch the error: at the limit on
 * nested calls, which is the same at all members, or else when the stack is nearly exhausted.
 */
export class StackWatch {
  readonly #platform: MachinePlatform;
  readonly #depthMax: number | undefined;
  #uses = 0;
  #lastRead = Number.NEGATIVE_INFINITY;
  #lastWrite = Number.NEGATIVE_INFINITY;
  /** The number of frames below `enter`, which differs between members. */
  #base: number | undefined;
  /** Set once the rules have exceeded the limit on nested calls. Every later use throws this error again. */
  excess: QuorumcastError | undefined;
  /** Set once the stack has overflowed in `use`. Records whether the recursion was reading or writing. */
  overflow:
    | { readonly error: unknown; readonly wasReading: boolean; readonly wasWriting: boolean }
    | undefined;

  constructor(platform: MachinePlatform, depthMax: number | undefined) {
    this.#platform = platform;
    this.#depthMax = depthMax;
  }

  /** The frame of this method marks where the frames of the rules begin. */
  enter<Argument>(rules: (argument: Argument) => unknown, argument: Argument): unknown {
    return rules(argument);
  }

  use(isRead: boolean): void {
    if (this.excess !== undefined) throw this.excess;
    this.#uses += 1;
    const uses = this.#uses;
    if (isRead) this.#lastRead = uses;
    else this.#lastWrite = uses;
    if (uses % RESERVE_INTERVAL !== 0) return;
    try {
      Reflect.apply(ignore, undefined, RESERVE);
    } catch (error) {
      // This block calls no function, because the stack may be exhausted.
      this.overflow ??= {
        error,
        wasReading: uses - this.#lastRead < RECENT_USES,
        wasWriting: uses - this.#lastWrite < RECENT_USES,
      };
      throw error;
    }
    const isCounted = uses % COUNT_INTERVAL === 0 || COUNT_INTERVAL % uses === 0;
    if (isCounted && this.#depthMax !== undefined) this.#checkDepth(this.#depthMax);
  }

  /**
   * After a stack overflow, sets the write cost or read cost to infinity if the recursion was writing or reading. The
   * measured cost depends on this member's stack size, and so would differ between members.
   */
  unbounded({ work, readWork }: Cost): Cost {
    return {
      work: this.overflow?.wasWriting === true ? Number.POSITIVE_INFINITY : work,
      readWork: this.overflow?.wasReading === true ? Number.POSITIVE_INFINITY : readWork,
    };
  }

  #checkDepth(depthMax: number): void {
    const { countFrames } = this.#platform;
    const frames = countFrames(this.use);
    // If the whole stack is within the depth limit, as it usually is, the frames below the rules need not be counted.
    if (frames <= depthMax) return;
    this.#base ??= countFrames(this.enter);
    if (frames - this.#base <= depthMax) return;
    // Do not reword this error: rules can catch and store its text, so a change would alter past outcomes.
    this.excess = new QuorumcastError(
      'ERR_USAGE',
      `the rules use the state from more than ${depthMax} nested calls`,
      {
        hint: 'look for a recursion that does not end, or replace the recursion with a loop',
      },
    );
    throw this.excess;
  }
}

function ignore(): void {}
