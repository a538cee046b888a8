/** Checks the safety of an evening against what its people have done. Each violation begins with the name of its checker. */

import { toHex } from '../../base/bytes.ts';
import { decodeResult } from '../../group/lobby/table/result.ts';
import type { Attempt } from '../../group/lobby/table/short-codes/attempts.ts';
import {
  encodeSitting,
  type Holder,
  keyAt,
  NOBODY,
  type Sitting,
  seatOf,
  thresholdsAt,
} from '../../group/lobby/table/sitting.ts';
import { CHANGES_MAX } from '../../group/lobby/table/switching.ts';
import type { Device } from './device.ts';

export const SEATS_MIN = 2;
/** How long a former member may need to catch up, after its return. */
const RETURN_MS = 4_000;

/** What the rules of the campaign return: one entry for each game. */
export type Trail = readonly string[];

/** A person, and what it has really done. */
export interface Person {
  readonly device: Device;
  readonly publicKey: string;
  readonly isLiar: boolean;
  /** While this is set, the liar's table says nothing. */
  isMute: boolean;
  hasCalledLeave: boolean;
  /** Set once its `leave` has resolved without `force`. */
  hasLeft?: boolean;
  /** The code of its knock, which the others may approve at any later time. */
  code?: string | undefined;
  hasChosenToPlay: boolean;
  /** When it has first called `leave`, or anybody has first voted against it. */
  goingSinceMs?: number;
  /** Since when its page is closed or offline. */
  awaySinceMs?: number | undefined;
  /** When its page has last loaded again, or gone online again. */
  returnedAtMs?: number;
  readonly votes: Holder[];
}

export class Judge {
  /** By number: every sitting that anybody has stored. */
  readonly history: Map<number, Sitting> = new Map();
  readonly #people: readonly Person[];
  readonly #nowMs: () => number;
  readonly #trailOf: (result: unknown) => Trail;
  readonly #violations = new Set<string>();
  /** By key and the number of a sitting: the signature of its successor. */
  readonly #signatures = new Map<string, string>();
  /** By subject: the digits of its short code. */
  readonly #digits = new Map<string, string>();
  /** When somebody has first stored a sitting without seats. */
  #endedAtMs: number | undefined;
  /** By number: when somebody has first stored each change of seats. */
  readonly #changedAtMs = new Map<number, number>();

  constructor(people: readonly Person[], nowMs: () => number, trailOf: (result: unknown) => Trail) {
    this.#trailOf = (result) => (result === undefined ? [] : trailOf(result));
    this.#people = people;
    this.#nowMs = nowMs;
  }

  /** The latest sitting that anybody has stored. */
  latest(): Sitting {
    for (const { device } of this.#people) this.noteSitting(device.storedSitting);
    for (const { device } of this.#people) this.#checkDigits(device);
    return this.history.get(Math.max(...this.history.keys())) as Sitting;
  }

  ownersOf({ seats }: Sitting): Person[] {
    return seats.flatMap((seat) => this.#people.find(({ publicKey }) => publicKey === seat.publicKey) ?? []);
  }

  /** Whether this person has returned too late to count on the last members. They do not wait for somebody whose seat went long ago. */
  hasMissedEnd({ device, publicKey, returnedAtMs }: Person): boolean {
    // Nor do they wait for a knocker, so a bad relay can lose the one time that they show the last sitting.
    if (this.#endedAtMs !== undefined && device.sittings.length === 0) return true;
    if (this.#endedAtMs === undefined || returnedAtMs === undefined) return false;
    const hadSeat = seatOf(this.history.get(this.latest().number - 1), publicKey) !== undefined;
    return returnedAtMs + (hadSeat ? 0 : RETURN_MS) > this.#endedAtMs;
  }

  /** Whether this person has missed the end, or more changes of seats than the others keep. */
  mayNeedForce(person: Person): boolean {
    const { device, returnedAtMs = Number.NEGATIVE_INFINITY } = person;
    const own = device.storedSitting?.number ?? Number.POSITIVE_INFINITY;
    const missed = [...this.#changedAtMs].filter(
      ([number, atMs]) => number > own && atMs < returnedAtMs + RETURN_MS,
    );
    return missed.length > CHANGES_MAX || this.hasMissedEnd(person);
  }

  noteSitting(sitting: Sitting | undefined): void {
    if (sitting === undefined) return;
    if (sitting.isChange && !this.history.has(sitting.number))
      this.#changedAtMs.set(sitting.number, this.#nowMs());
    if (sitting.seats.length === 0) this.#endedAtMs ??= this.#nowMs();
    const last = this.history.get(sitting.number - 1);
    if (last !== undefined && !this.history.has(sitting.number)) this.#checkRest(last, sitting);
    if (!this.history.has(sitting.number)) this.#checkLeavers(sitting);
    const known = this.history.get(sitting.number) ?? sitting;
    this.history.set(sitting.number, known);
    this.#check(
      toHex(encodeSitting(known)) === toHex(encodeSitting(sitting)),
      `fork: two sittings have the number ${sitting.number}`,
    );
  }

  /** Called when a `leave` has resolved without `force`. */
  noteLeft(person: Person): void {
    const latest = this.latest();
    person.hasLeft = true;
    this.#checkLeavers(latest);
  }

  noteSignature({ publicKey, device }: Person, { number }: Sitting, signature: Uint8Array): void {
    const known = this.#signatures.get(`${publicKey} ${number}`) ?? toHex(signature);
    this.#signatures.set(`${publicKey} ${number}`, known);
    this.#check(
      known === toHex(signature),
      `fork: ${device.name} has signed two successors of sitting ${number}`,
    );
  }

  /** `forks` are the games that people have begun in different groups. */
  violations(forks: readonly number[]): string[] {
    this.#check(forks.length === 0, `fork: game ${forks[0]} has run in two groups`);
    for (const person of this.#people) if (!person.isLiar) this.#checkGames(person);
    for (const [number, next] of this.history) {
      const last = this.history.get(number - 1);
      if (last === undefined) continue;
      this.#checkResult(last, next);
      for (const { name } of [...last.seats, ...next.seats]) this.#checkSeat(last, next, name);
    }
    return [...this.#violations];
  }

  #check(isKept: boolean, violation: string): void {
    if (!isKept) this.#violations.add(violation);
  }

  #checkDigits({ name, record }: Device): void {
    for (const { subject, digits } of (record?.attempts ?? []) as readonly Attempt[]) {
      if (digits === undefined) continue;
      const known = this.#digits.get(subject) ?? digits;
      this.#digits.set(subject, known);
      this.#check(known === digits, `digits: ${name} has another short code than the rest`);
    }
  }

  #checkLeavers(sitting: Sitting | undefined): void {
    for (const { device, hasLeft, publicKey } of this.#people)
      this.#check(
        !(hasLeft && seatOf(sitting, publicKey)),
        `left: ${device.name} has left, and has a seat in sitting ${sitting?.number}`,
      );
  }

  #checkGames({ device }: Person): void {
    for (const { number, last, players, seats, sitting } of device.played) {
      this.#check(
        this.history.get(sitting.number + 1)?.isChange !== true,
        `result: a change has cancelled game ${number}`,
      );
      this.#check(this.#trailOf(last).length === number - 1, `result: game ${number} has another past`);
      this.#check(players.length >= SEATS_MIN, `players: game ${number} has too few`);
      const keys = seats.flatMap(({ member, publicKey }) => (players.includes(member) ? publicKey : []));
      const isUnasked = (one: Person): boolean =>
        keys.includes(one.publicKey) && !one.hasChosenToPlay && !one.isLiar;
      this.#check(!this.#people.some(isUnasked), `players: somebody plays game ${number} unasked`);
      const now = thresholdsAt(sitting);
      const isCovered = device.confirms.some((list) => {
        const confirmed = thresholdsAt(sitting, list.seats.length);
        return confirmed.isUnanimous === now.isUnanimous && (now.isUnanimous || confirmed.liars <= now.liars);
      });
      this.#check(
        isCovered,
        `confirm: ${device.name} plays game ${number} under a list that it has not confirmed`,
      );
    }
  }

  #checkResult(last: Sitting, next: Sitting): void {
    const [before = [], after = []] = [last, next].map(({ result }) => this.#trailOf(decodeResult(result)));
    const isKept = next.isChange
      ? next.games === last.games && next.result === last.result
      : next.games === last.games + 1 &&
        `${after.slice(0, -1)}` === `${before}` &&
        after.length === next.games;
    this.#check(isKept, `result: sitting ${last.number} has lost, repeated or changed a game`);
  }

  /** If seats only go, a quorum of the rest must have been there in this sitting, and since the latest of them was due to go. */
  #checkRest(last: Sitting, next: Sitting): void {
    if (!next.isChange || next.seats.some(({ publicKey }) => seatOf(last, publicKey) === undefined)) return;
    const gone = this.ownersOf(last).filter(({ publicKey }) => seatOf(next, publicKey) === undefined);
    const dueMs = Math.max(...gone.map(({ isLiar, goingSinceMs = 0 }) => (isLiar ? 0 : goingSinceMs)));
    const wasThere = ({ device, isLiar, awaySinceMs = Number.POSITIVE_INFINITY }: Person): boolean =>
      device.sittings.some(({ number }) => number === last.number) && (isLiar || awaySinceMs > dueMs);
    this.#check(
      this.ownersOf(next).filter(wasThere).length >= thresholdsAt(next).quorum,
      `stranded: sitting ${next.number} is left to seats that were away`,
    );
  }

  #checkSeat(last: Sitting, next: Sitting, name: string): void {
    const [from, to] = [keyAt(last, name), keyAt(next, name)];
    const owner = this.#people.find(({ publicKey }) => publicKey === from);
    if (from === to || (to === NOBODY && (owner?.hasCalledLeave || owner?.isLiar))) return;
    const isFor = ({ isLiar, votes }: Person): boolean =>
      isLiar || votes.some((vote) => vote.name === name && vote.publicKey === to);
    const voters = this.ownersOf(last).filter(isFor);
    this.#check(
      voters.length >= thresholdsAt(last).quorum,
      `votes: the seat of ${name} has changed without n−f votes`,
    );
  }
}
