/** Lets real time pass, while virtual time stands still, for members that await something outside the group. */

import type { Life } from './life.ts';
import { realPause } from './real-time.ts';
import { isWebCryptoBusy } from './web-crypto.ts';

// The limits count pauses, not the clock, so that computing and a busy machine use up nothing.
const PAUSE_MS = 2;
const ONE_WAIT_MS = 5_000;
const ALL_WAITS_MS = 30_000;
/** A callback or a liar may be waiting for another member. So after this time the run goes on, and waits for those no more. */
const DOUBTFUL_MS = 1_000;

const ADVICE =
  'Timers are real in a rehearsal: use `player.after(ms)`, and keep pauses and clicks out of the rules';

export class Outside {
  readonly #lives: readonly Life[];
  readonly #warn: (life: Life, message: string) => void;
  #waitedMs = 0;
  #waitsInDoubt = true;

  /** `lives` always has the present life of each member. */
  constructor(lives: readonly Life[], warn: (life: Life, message: string) => void) {
    this.#lives = lives;
    this.#warn = warn;
  }

  get isAwaited(): boolean {
    return isWebCryptoBusy() || this.#lives.some((life) => isCertain(life) || this.#isDoubtful(life));
  }

  /** Resolves when nothing is awaited, or `isOver`. Reports a member that waits for too long. */
  async wait(isOver: () => boolean): Promise<void> {
    await realPause();
    for (let ms = 0; this.isAwaited && !isOver(); ms += PAUSE_MS) {
      const doubtful = this.#lives.find((life) => this.#isDoubtful(life));
      if (doubtful !== undefined && (ms >= DOUBTFUL_MS || this.#waitedMs >= ALL_WAITS_MS)) {
        this.#waitsInDoubt = false;
        const who = `${doubtful.isLiar ? 'the liar' : 'an `onChange` of'} ${doubtful.label}`;
        this.#warn(
          doubtful,
          `${who} awaits something outside the group, and virtual time went on without it. ${ADVICE}`,
        );
        continue;
      }
      if (ms >= ONE_WAIT_MS || this.#waitedMs >= ALL_WAITS_MS) {
        const life =
          this.#lives.find(isCertain) ?? this.#lives.find(({ isLiar, end }) => !isLiar && end === undefined);
        const time =
          ms >= ONE_WAIT_MS
            ? `${ONE_WAIT_MS / 1_000} real seconds`
            : `${ALL_WAITS_MS / 1_000} real seconds in all`;
        return life?.report(
          'outside',
          `the rules have awaited something outside the group for ${time}. ${ADVICE}`,
        );
      }
      await realPause(PAUSE_MS);
      this.#waitedMs += PAUSE_MS;
    }
  }

  #isDoubtful(life: Life): boolean {
    return this.#waitsInDoubt && (life.hasCallbackOutside || (life.isLiar && life.isOutside));
  }
}

function isCertain(life: Life): boolean {
  return life.isOutside && !life.isLiar;
}
