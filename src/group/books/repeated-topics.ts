/**
 * Guards against a program that uses a topic again, and takes the old result for a new one.
 *
 * `ask` and `random` refuse that. `agree` and `gather` only warn: their topics may come from requests, which a liar can repeat, and a
 * refusal would then stop only the members that have not reloaded.
 */

import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { visible } from '../../base/visible.ts';
import { RESULTS_MAX } from '../../protocol/rounds/kept-results.ts';
import type { GroupReporter } from '../member/warnings.ts';

const REPEATS_TO_WARN = 100;
/** The counts begin anew after this many different topics. */
const TOPICS_MAX = 4_096;
/**
 * After so many later results, a book without a quota has forgotten one, and refuses its topic itself. As many kept results can be
 * older as newer, and the rest is for those of open rounds.
 */
const RETURNED_MAX = 3 * RESULTS_MAX;

export class RepeatedTopics {
  readonly #reporter: GroupReporter;
  readonly #nextTask: () => Promise<void>;
  readonly #returnedMax: number;
  /** The topics whose result a call has returned since this start. */
  readonly #returned = { ask: new Set<string>(), random: new Set<string>() };
  /** How many results each pair of a function and a topic has had. */
  readonly #counts = new Map<string, number>();

  /** A repeated call settles after `nextTask`, since a loop of promises alone would freeze the page. */
  constructor(reporter: GroupReporter, nextTask: () => Promise<void>, hasQuota: boolean) {
    this.#returnedMax = hasQuota ? Number.POSITIVE_INFINITY : RETURNED_MAX;
    this.#reporter = reporter;
    this.#nextTask = nextTask;
  }

  /** Runs `call`. Calls that wait together share the result. @throws QuorumcastError ERR_USAGE if one has returned it already */
  async once<Result>(kind: 'ask' | 'random', topic: string, call: () => Promise<Result>): Promise<Result> {
    if (this.#returned[kind].has(topic)) {
      await this.#nextTask();
      throw new QuorumcastError('ERR_USAGE', `${kind} "${visible(topic)}" has already returned its result`, {
        hint: 'number the topics, and the games of `runGame`. Start the rules once for each `joinGroup`, and keep a result that you need again',
      });
    }
    const result = await call();
    const returned = this.#returned[kind].add(topic);
    for (const oldest of returned) {
      if (returned.size <= this.#returnedMax) break;
      returned.delete(oldest);
    }
    return result;
  }

  /** Counts the result of `work`. */
  async pass<Result>(kind: 'agree' | 'gather', topic: string, work: Promise<Result>): Promise<Result> {
    const result = await work;
    const call = `${kind} "${topic}"`;
    const repeats = this.#counts.get(call) ?? 0;
    const isFull = repeats === 0 && this.#counts.size >= TOPICS_MAX;
    if (isFull) this.#counts.clear();
    this.#counts.set(call, repeats + 1);
    if (repeats === REPEATS_TO_WARN)
      this.#reporter.mistake('topic-repeated', `${call} has repeated its result ${repeats} times`);
    if (repeats > 0 || isFull) await this.#nextTask();
    return result;
  }
}
