/**
 * The queue that all messages would cause on the narrow line, also those that `NarrowLine` takes for ordinary play. Rivals can
 * hide a flood in such play, by sending as much as busy members do. `docs/design/ask.md#heavy-play` has the reasons.
 *
 * Invariant: only the payloads of others count, and each question takes out more than its own. So moves never make play heavy.
 */

import { at } from '../../base/assert.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import type { Added } from '../policy/quota.ts';
import { COPIES_MS, narrowBytesPerMs, sum } from './narrow-line.ts';
import { Spell } from './spell.ts';

/** Play is heavy once its queue is longer than this for each member, and until that is empty. The answers to a question take less. */
const LIGHT_MS = 400;
/** What the rounds of a question then add, for each liar but one. The marks of liars must be fetched, in f copies. */
const ROUNDS_MS = 4_000;
/** The reader fetches some payloads that still wait in a slower lane. So beyond this, all senders but one count twice. */
const SEVERAL_MS = 8_000;

/** The line of one reader. */
export class HeavyPlay {
  isHeavy = false;
  /** The reader's lag while play is heavy. */
  readonly spell = new Spell(Number.NEGATIVE_INFINITY, 0);
  readonly #reader: NodeId;
  readonly #bytesPerMs: number;
  readonly #liars: number;
  /** By sender: what it has added since the queue was empty. */
  #sharesMs: readonly number[];
  /** `ROUNDS_MS`, less the time and the questions since the queue was empty. */
  #extraMs = 0;
  /** Those that have ended since the last `add`, which may have yet to see their messages. */
  #questions = 0;

  constructor(committee: Committee, reader: NodeId) {
    this.#reader = reader;
    this.#bytesPerMs = 2 * narrowBytesPerMs(committee);
    this.#liars = thresholdsOf(committee).liars;
    this.#sharesMs = committee.ids.map(() => 0);
  }

  /** Takes the entries and answers of one question out of the queue, so that quick moves do not add up. */
  dropQuestion(): void {
    this.#questions += 1;
  }

  /** Carries its queue for `passedMs`, and then adds what each sender has had delivered. */
  add(added: readonly Added[], passedMs: number): void {
    this.#extraMs -= passedMs;
    if (this.#queuedMs <= 0) [this.#sharesMs, this.#extraMs, this.isHeavy] = [added.map(() => 0), 0, false];
    this.#sharesMs = added.map(
      ({ payloadBytes }, sender) =>
        at(this.#sharesMs, sender) + (sender === this.#reader ? 0 : payloadBytes / this.#bytesPerMs),
    );
    this.#extraMs -= this.#questions * LIGHT_MS * added.length;
    this.#questions = 0;
    if (this.isHeavy || this.#queuedMs <= LIGHT_MS * added.length) return;
    this.isHeavy = true;
    this.#extraMs += ROUNDS_MS * (this.#liars - 1);
  }

  /** The f heaviest senders may be rivals, whose payloads come in f copies until the reader notices the queue. */
  get #queuedMs(): number {
    const [liars, shares] = [this.#liars, [...this.#sharesMs].sort((a, b) => b - a)];
    const copiesMs = (liars - 1) * Math.min(sum(shares.slice(0, liars)), COPIES_MS * liars);
    const marginMs = Math.max(0, sum(shares.slice(1)) - SEVERAL_MS);
    return sum(shares) + copiesMs + marginMs + this.#extraMs;
  }
}
