/**
 * Whom the protocol asks, and for how long.
 *
 * Invariants:
 * - All of it follows from the results of questions, so it is the same at every member.
 * - A time-out changes who is asked next. It never lowers t.
 */

import { NO_LIMIT } from '../../screens/game/format.ts';
import type { Message } from '../messages/message.ts';
import { Blocked, type Steps } from './steps.ts';

/** For a message that a page makes by itself. */
const TIMEOUT_MS = 15_000;
/** Added for each word of the message, since a slow phone takes long for a large deck. */
const WORD_MS = 32;
/** A player that has missed a question of the opening is asked again for this many times as long. */
const PATIENCE = 5;
/** Whoever is asked for the kth time gets k times as long, up to this. */
const PATIENCE_MAX = 8;
/** How often the opening asks for keys or deals. Later steps have no limit, since calling off would let a liar choose among deals. */
const OPENING_TRIES = 3;

/** By sender. */
export type Valid = Map<string, Uint8Array>;

export class Turns {
  readonly steps: Steps;
  /** n−f, or n in a unanimous group: how many members make the key, shuffle a deck, and open a secret. */
  readonly t: number;
  readonly #isUnanimous: boolean;
  /** Who has missed its last question. */
  readonly #away = new Set<string>();
  /** Who has given an invalid answer, or a wrong share. */
  readonly #excluded = new Set<string>();
  #computingMsMax = 0;

  constructor(steps: Steps) {
    const { members, status } = steps.session.group;
    const { tolerates, unanimous } = status();
    this.steps = steps;
    this.t = members.length - tolerates.absent;
    this.#isUnanimous = unanimous === true;
  }

  /** `until` asks this member no more. */
  exclude(name: string): void {
    this.#excluded.add(name);
    this.steps.nameCheat(name);
  }

  /** Those that are not excluded. @throws Blocked if they are fewer than `count` */
  enoughOf(names: readonly string[], count: number): string[] {
    const left = names.filter((name) => !this.#excluded.has(name));
    if (left.length < count) throw new Blocked([...this.#excluded]);
    return left;
  }

  /**
   * Asks `from`, and then once more those of `players` that have not answered.
   * @throws Blocked if one of those stays silent
   */
  async askPatiently(message: Message, from: readonly string[], players: readonly string[]): Promise<Valid> {
    const silent = (): string[] => players.filter((player) => this.#away.has(player));
    const first = await this.#ask(message, from, 1, false);
    if (silent().length === 0) return first;
    const second = await this.#ask(message, silent(), PATIENCE, false);
    if (silent().length > 0) throw new Blocked(silent());
    return new Map([...first, ...second]);
  }

  /**
   * Until t of `candidates` are `done`, yields a way to ask the others: in the opening all at once, and later the one that is most
   * likely to answer.
   * @throws Blocked if too many are excluded, or stay silent in the opening
   */
  *until(
    done: Pick<ReadonlySet<string>, 'has' | 'size'>,
    candidates: readonly string[],
    phase: 'opening' | 'game',
  ): Generator<(message: Message) => Promise<Valid>> {
    const tries = new Map<string, number>();
    const triesOf = (name: string): number => tries.get(name) ?? 0;
    const doubtOf = (name: string): number => 2 * triesOf(name) + Number(this.#away.has(name));
    while (done.size < this.t) {
      const left = this.enoughOf(
        candidates.filter((name) => !done.has(name)),
        this.t - done.size,
      );
      const from = phase === 'opening' ? left : left.sort((a, b) => doubtOf(a) - doubtOf(b)).slice(0, 1);
      for (const name of from) tries.set(name, triesOf(name) + 1);
      const round = Math.min(...from.map(triesOf));
      if (phase === 'opening' && round > OPENING_TRIES) throw new Blocked(from);
      yield (message) =>
        this.#ask(message, from, Math.min(round, PATIENCE_MAX), phase === 'game' && round > 1);
    }
  }

  /** The first t valid messages in the order, of any members. There is no deadline. @throws Blocked */
  first(message: Message): Promise<Valid> {
    this.#allowFor(message);
    return this.steps.first(message, this.steps.session.group.members, this.t);
  }

  /** How long a slow page may compute for this message. The screens learn of it. */
  #allowFor(message: Message): number {
    const computingMs = WORD_MS * message.words;
    // A slow page may still check this message while the others wait for it in a later step.
    if (computingMs > this.#computingMsMax) this.steps.session.host.show({ computingMs });
    this.#computingMsMax = Math.max(this.#computingMsMax, computingMs);
    return computingMs;
  }

  async #ask(message: Message, from: readonly string[], patience: number, isNeeded: boolean): Promise<Valid> {
    const timeoutMs = patience * (TIMEOUT_MS + this.#allowFor(message));
    const limit = this.#isUnanimous ? NO_LIMIT : { timeoutMs };
    const answers = await this.steps.ask(message, from, limit, isNeeded || this.#isUnanimous);
    const valid: Valid = new Map();
    for (const name of from) {
      const bytes = answers.get(name);
      // Without a time limit, a question closes only once each has answered, if only with something that is no JSON.
      const hasAnswered = answers.has(name) || this.#isUnanimous;
      if (bytes !== undefined) valid.set(name, bytes);
      else if (hasAnswered) this.exclude(name);
      if (hasAnswered) this.#away.delete(name);
      else this.#away.add(name);
    }
    return valid;
  }
}
