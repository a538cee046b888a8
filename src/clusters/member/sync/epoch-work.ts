// Background work on the topics of `agree`, which ends with its epoch.
import { codeOf } from '../../../base/realm.ts';
import { Condition } from '../../../node/calls/wait.ts';
import type { Cancel, NodeClock } from '../../../node/clock.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { Logger } from '../../host/options/api.ts';

/** The first pause before work is repeated. It doubles. */
const AGAIN_MS = 2_000;
const AGAIN_MS_MAX = 600_000;

/** Waits and repetitions within one epoch. Call `notify` after each change that a wait may depend on. */
export class EpochWork {
  readonly cluster: ClusterDefinition;
  isOver = false;
  readonly #clock: NodeClock;
  readonly #logger: Logger | undefined;
  readonly #changed = new Condition();
  #hurried = 0;

  constructor(cluster: ClusterDefinition, clock: NodeClock, logger: Logger | undefined) {
    this.cluster = cluster;
    this.#clock = clock;
    this.#logger = logger;
  }

  notify(): void {
    this.#changed.notify();
  }

  /** Ends the present pauses of `persist`. */
  hurry(): void {
    this.#hurried += 1;
    this.notify();
  }

  end(): void {
    this.isOver = true;
    this.notify();
  }

  /** Repeats the work until it returns true, or the epoch ends. */
  async persist(work: () => Promise<boolean>): Promise<void> {
    for (let pauseMs = AGAIN_MS; !this.isOver; pauseMs = Math.min(AGAIN_MS_MAX, 2 * pauseMs)) {
      const hurried = this.#hurried;
      try {
        if (await work()) return;
      } catch (cause) {
        if (codeOf(cause) !== 'ERR_CLOSED') this.#logger?.warn('epoch.topics-not-copied', { cause });
      }
      await this.until(() => this.#hurried > hurried, pauseMs);
    }
  }

  /** Resolves once `isDone` holds, the epoch has ended, or the time is up. */
  async until(isDone: () => boolean, timeoutMs?: number): Promise<void> {
    let isLate = false;
    const expire = (): void => {
      isLate = true;
      this.notify();
    };
    if (isDone()) return;
    const cancel = timeoutMs === undefined ? undefined : this.#clock.after(timeoutMs, expire, false);
    while (!isLate && !this.isOver && !isDone()) await this.#changed.wait();
    cancel?.();
  }

  /** The answer to a question; undefined if the epoch ends or `isMoot` holds first. */
  async answerOf<Answer>(
    ask: (onAnswer: (answer: Answer) => void) => Cancel,
    isMoot: () => boolean = () => false,
  ): Promise<Answer | undefined> {
    const answers: Answer[] = [];
    const cancel = ask((answer) => {
      answers.push(answer);
      this.notify();
    });
    await this.until(() => answers.length > 0 || isMoot());
    cancel();
    return this.isOver ? undefined : answers[0];
  }
}
