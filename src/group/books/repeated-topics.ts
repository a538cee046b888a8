/** Notices a loop that uses one topic again and again. Each such call gets the old result, so the loop never ends. */

import type { NodeClock } from '../../node/clock.ts';
import type { GroupReporter } from '../member/warnings.ts';

/** A repeated call is allowed, so only this many cause a warning. */
const REPEATS_TO_WARN = 100;
/** The counts begin anew after this many different topics. */
const TOPICS_MAX = 4_096;

export class RepeatedTopics {
  readonly #reporter: GroupReporter;
  readonly #soon: NodeClock['soon'];
  /** How many results each pair of a function and a topic has had. */
  readonly #counts = new Map<string, number>();

  constructor(reporter: GroupReporter, soon: NodeClock['soon']) {
    this.#reporter = reporter;
    this.#soon = soon;
  }

  /** Counts a result of the function `kind`. Returns whether the caller may be in a loop. */
  count(kind: string, topic: string): boolean {
    const call = `${kind} "${topic}"`;
    const repeats = this.#counts.get(call) ?? 0;
    const isFull = repeats === 0 && this.#counts.size >= TOPICS_MAX;
    if (isFull) this.#counts.clear();
    this.#counts.set(call, repeats + 1);
    if (repeats === REPEATS_TO_WARN)
      this.#reporter.mistake('topic-repeated', `${call} has repeated its result ${repeats} times`);
    return repeats > 0 || isFull;
  }

  /** Counts the result of `work`. A repeated one comes in a later task, since a loop of promises alone would freeze the page. */
  async pass<Result>(kind: string, topic: string, work: Promise<Result>): Promise<Result> {
    const result = await work;
    if (this.count(kind, topic)) await new Promise<void>((resolve) => this.#soon(resolve));
    return result;
  }
}
