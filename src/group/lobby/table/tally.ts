/**
 * Counts the messages of a sitting, in the group's order. The break ends in one of two ways. Either the seats change, and the result
 * stays. Or n−f members say "begin", and the seats stay: the game's result is then final once n−f members have returned it.
 *
 * A *roll call* asks who is still there. One begins with each farewell, and when a seat first has n−f votes against it.
 *
 * Invariants:
 * - The outcome is a function of the order alone, and never changes. So no reload, even with other rules, makes a member sign two.
 * - Seats change only before the game, so a change cannot cancel a roll.
 * - A farewell and a choice to play are final, and each seat begins at most three roll calls. So a liar cannot keep the others busy.
 */

import type { SeatSignature } from './certificate.ts';
import type { TableMessage } from './messages.ts';
import { changedSeats, type Said } from './seating.ts';
import { type Holder, keyAt, NOBODY, type Sitting, thresholdsAt } from './sitting.ts';

/** Seats are named as people have typed them. */
export class Tally implements Said {
  readonly speakers: Set<string> = new Set();
  readonly leavers: Set<string> = new Set();
  readonly answered: Set<string> = new Set();
  winners: ReadonlyMap<string, string> = new Map();
  /** By voter: the key for which it votes, by the name of the seat. */
  readonly votes: Map<string, ReadonlyMap<string, string>> = new Map();
  /** Whether each seat plays the coming game. */
  readonly choices: Map<string, boolean> = new Map();
  /** The seats that have said "begin". */
  readonly beginners: Set<string> = new Set();
  /** The latest hash of each seat. It can change, since people correct their pages. */
  readonly returned: Map<string, string> = new Map();
  /** The first of each seat, unchecked. */
  readonly signatures: SeatSignature[] = [];
  /** The number of the latest roll call; zero before the first. */
  rollCall = 0;
  /** Set if the break has ended with other seats. */
  nextSeats: readonly Holder[] | undefined;
  /** Set if the break has ended with a game. */
  players: readonly string[] | undefined;
  /** The hash of the game's result, once it is final. */
  resultHash: string | undefined;
  /** The first news of each seat. */
  readonly #news = new Map<string, string>();
  readonly #sitting: Sitting;
  readonly #memberOf: (name: string) => string;
  readonly #quorum: number;
  /** The seats that have had n−f votes against them. */
  readonly #dismissed = new Set<string>();
  /** The seats that have asked for another roll call. */
  readonly #callers = new Set<string>();

  /** `memberOf` gives a seat's name in the groups. */
  constructor(sitting: Sitting, memberOf: (name: string) => string) {
    this.#sitting = sitting;
    this.#memberOf = memberOf;
    this.#quorum = thresholdsAt(sitting).quorum;
    for (const { name, isLeaving } of sitting.seats) if (isLeaving) this.#takeFarewell(name);
  }

  get isBreak(): boolean {
    return this.nextSeats === undefined && this.players === undefined;
  }

  /** Whether the next sitting is decided. */
  get isOver(): boolean {
    return this.nextSeats !== undefined || this.resultHash !== undefined;
  }

  /** Whether a seat has said farewell, or has n−f votes against it. */
  isGoing(name: string): boolean {
    return this.leavers.has(name) || this.winners.get(name) === NOBODY;
  }

  get isAnyGoing(): boolean {
    return this.#sitting.seats.some(({ name }) => this.isGoing(name));
  }

  /** What a correct member, among others, has said of the last game. */
  get news(): string | undefined {
    const texts = [...this.#news.values()];
    const { liars } = thresholdsAt(this.#sitting);
    return texts.find((text) => texts.filter((other) => other === text).length > liars);
  }

  votersFor({ name, publicKey }: Holder): string[] {
    return [...this.votes].flatMap(([voter, votes]) => (votes.get(name) === publicKey ? [voter] : []));
  }

  /** How many seats have returned the result with this hash. */
  countOf(hash: string): number {
    return [...this.returned.values()].filter((one) => one === hash).length;
  }

  /** `at` is the sender's place in the list. */
  take(at: number, message: TableMessage): void {
    const name = this.#sitting.seats[at]?.name as string;
    if (message.kind === 'signed' && !this.signatures.some((one) => one.at === at))
      this.signatures.push({ at, signature: message.signature });
    if (message.kind === 'news' && !this.#news.has(name)) this.#news.set(name, message.text);
    // A member that does not know this kind must count the same speakers.
    if (this.isOver || message.kind === 'news') return;
    this.speakers.add(name);
    if (message.kind === 'votes') this.#takeVotes(name, message.votes);
    else if (message.kind === 'farewell') this.#takeFarewell(name);
    if (this.isBreak) this.#takeInBreak(name, message);
    else if (message.kind === 'returned') this.#takeResult(name, message.hash);
  }

  #takeInBreak(name: string, message: TableMessage): void {
    if (message.kind === 'answer') this.#takeAnswer(name, message.rollCall);
    else if (message.kind === 'begin') this.beginners.add(name);
    else if (message.kind === 'choice' && this.choices.get(name) !== true)
      this.choices.set(name, message.plays);
    this.nextSeats = changedSeats(this.#sitting, this, this.#memberOf);
    if (this.nextSeats === undefined && this.beginners.size >= this.#quorum)
      this.players = this.#sitting.seats.flatMap((seat) => (this.choices.get(seat.name) ? [seat.name] : []));
  }

  /** A voter has one vote for each name, and two quorums overlap. So a name has at most one winner. */
  #takeVotes(voter: string, votes: readonly Holder[]): void {
    const own = new Map(votes.map(({ name, publicKey }) => [name, publicKey]));
    this.votes.set(voter, own);
    const hasWon = ([name, publicKey]: readonly [string, string]): boolean =>
      this.votersFor({ name, publicKey }).length >= this.#quorum;
    this.winners = new Map([...this.winners, ...own].filter(hasWon));
    for (const [name, publicKey] of this.winners) {
      if (publicKey !== NOBODY || keyAt(this.#sitting, name) === NOBODY || this.#dismissed.has(name))
        continue;
      this.#dismissed.add(name);
      this.#callRoll();
    }
  }

  #takeFarewell(name: string): void {
    if (this.leavers.has(name)) return;
    this.leavers.add(name);
    this.#callRoll();
  }

  #takeAnswer(name: string, rollCall: number): void {
    if (rollCall < this.rollCall) return;
    if (rollCall > this.rollCall && !this.#callers.has(name)) {
      this.#callers.add(name);
      this.#callRoll();
    }
    this.answered.add(name);
  }

  #callRoll(): void {
    this.rollCall += 1;
    this.answered.clear();
  }

  #takeResult(name: string, hash: string): void {
    this.returned.set(name, hash);
    if (this.countOf(hash) >= this.#quorum) this.resultHash = hash;
  }
}
