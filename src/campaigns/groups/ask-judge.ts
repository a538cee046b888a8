/** Checks the promises of `ask` in one round, by what the programs of members that do not lie see in all their processes. */

import type { AskResult, Question } from '../../group/ask/types.ts';
import type { Terms } from '../../protocol/ask/codec.ts';

/** One question of a game. */
export interface Turn {
  readonly topic: string;
  readonly terms: Terms;
  readonly timeoutMs: number;
  /** Whether a call of `random` follows. */
  readonly hasDraw: boolean;
}

/** What a run has found, and which rare cases it has reached. */
export interface Findings {
  readonly violations: string[];
  readonly reached: Set<string>;
}

/** What is known of a member that does not lie. */
interface Player {
  /** The values that it has passed to `answer`. Another one can follow a crash. */
  readonly given: number[];
  /** The value for which `answer` has resolved before the close. */
  stored?: number;
  /** Whether it gave that value before its deadline. */
  wasInTime?: boolean;
  /** The earliest deadline that it was shown. */
  dueAt: number;
  hasResult?: boolean;
}

export class AskJudge {
  readonly turn: Turn;
  /** The names of the asked members. */
  readonly from: readonly string[];
  readonly #absent: number;
  readonly #findings: Findings;
  readonly #players: ReadonlyMap<string, Player>;
  /** The first result of the question and of the draw, as text. */
  readonly #first: { answers?: string; draw?: string } = {};

  /** `honest` are those of `names` that do not lie. The group goes on without `absent` members. */
  constructor(
    turn: Turn,
    names: readonly string[],
    honest: readonly string[],
    findings: Findings,
    absent: number,
  ) {
    this.turn = turn;
    this.from = names.filter((_, id) => turn.terms.from.some((asked) => asked === id));
    this.#absent = absent;
    this.#findings = findings;
    this.#players = new Map(honest.map((name) => [name, { given: [], dueAt: Number.POSITIVE_INFINITY }]));
  }

  shown(name: string, { dueAt, own, answer }: Question<number>): void {
    const player = this.#playerOf(name);
    player.dueAt = Math.min(player.dueAt, dueAt ?? player.dueAt);
    if (player.hasResult === true) this.#violated('replay', `${name} is shown the question after its result`);
    if (player.stored !== undefined && (own !== player.stored || answer !== undefined))
      this.#violated('replay', `${name} has forgotten its answer`);
  }

  /** Returns the function to call if the answer is stored before the close. */
  answered(name: string, value: number, wallMs: number): () => void {
    const player = this.#playerOf(name);
    player.given.push(value);
    return () => void Object.assign(player, { stored: value, wasInTime: wallMs < player.dueAt });
  }

  result(name: string, { answers, index }: AskResult<number>, wallMs: number): void {
    this.#playerOf(name).hasResult = true;
    this.compare('answers', name, JSON.stringify([index, ...answers]));
    for (const [author, value] of answers) this.#checkAnswer(author, value);
    const missing = [...this.#players].filter(([one]) => this.from.includes(one) && !answers.has(one));
    if (missing.length === 0) return;
    const leftOut = missing.filter(([, { wasInTime }]) => wasInTime).map(([one]) => one);
    this.#findings.reached.add(leftOut.length > 0 ? 'left out' : 'time-out');
    if (leftOut.length > this.#absent)
      this.#violated('time-out', `${leftOut} have answered in time, and are left out`);
    const early = [...this.#players].filter(([, { dueAt }]) => wallMs < dueAt).map(([one]) => one);
    if (early.length > this.#absent)
      this.#violated('time-out', `it has closed before the deadlines of ${early}`);
  }

  compare(what: 'answers' | 'draw', name: string, text: string): void {
    this.#first[what] ??= text;
    if (text !== this.#first[what])
      this.#violated('agreement', `${name} has the ${what} ${text}, and not ${this.#first[what]}`);
  }

  #checkAnswer(author: string, value: number): void {
    const player = this.#players.get(author);
    const isOwn =
      player === undefined || (player.given.includes(value) && value === (player.stored ?? value));
    if (!isOwn || !this.from.includes(author) || !Number.isFinite(value))
      this.#violated('validity', `${value} counts as the answer of ${author}`);
    if (player !== undefined) return;
    this.#findings.reached.add("liar's answer");
    if (this.turn.terms.sealed && [...this.#players.values()].some(({ given }) => given.includes(value)))
      this.#violated('validity', `${author} has copied a sealed answer`);
  }

  #playerOf(name: string): Player {
    return this.#players.get(name) as Player;
  }

  #violated(property: string, note: string): void {
    this.#findings.violations.push(`${property}: in "${this.turn.topic}", ${note}`);
  }
}
