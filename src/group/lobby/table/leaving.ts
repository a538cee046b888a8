/**
 * Decides when a leaver may delete its data.
 *
 * Invariants:
 * - A leaver may hold the only copy of the sitting without it. So it stays until it sees a later sitting, or until f+1 seats of the new
 *   list have said that they have it. In a unanimous list one is enough, since a liar could stop that list anyway.
 * - After the last sitting, which has no seats, nobody is left to answer. So those who have it stay until everybody who has just lost a
 *   seat has that sitting too, or has said that it needs nothing more. That wait is bounded, since such a person may be gone or lying.
 */

import { type Certificate, follows } from './certificate.ts';
import type { TableContext } from './context.ts';
import type { Hello, HelloCheck } from './hello.ts';
import { type Holder, type Sitting, seatOf, thresholdsAt } from './sitting.ts';

/** For how long after a seat has gone the last members wait for its person. */
export const STRAGGLER_MS = 10_000;

/** Somebody who has lost its seat, and may not know yet. */
interface Straggler extends Holder {
  /** The first sitting without its seat. */
  readonly number: number;
  readonly untilMs: number;
}

/** What the hellos of a seat or a straggler have said. */
interface Heard {
  /** The latest sitting that it has stored. */
  readonly number: number;
  /** Whether it has greeted without a seat since then. Such a hello alone could be the replay of an old one. */
  readonly hasFinished: boolean;
}

export class Leaving {
  readonly #context: TableContext;
  /** By key. */
  readonly #heard = new Map<string, Heard>();
  #stragglers: readonly Straggler[] = [];
  /** The sitting of which the door has shown a successor. */
  #overtaken: Sitting | undefined;

  constructor(context: TableContext) {
    this.#context = context;
  }

  /** Whether this person is leaving, and nobody needs its sittings any more. */
  get isDone(): boolean {
    return this.#context.store.record.isLeaving && this.isRelieved;
  }

  /** Whether this person has no seat, and nobody needs its sittings any more. */
  get isRelieved(): boolean {
    const { record, ownSeat, latest } = this.#context.store;
    if (ownSeat !== undefined) return false;
    if (latest === undefined || record.isRelieved || this.#overtaken === latest) return true;
    if (latest.seats.length === 0) return this.awaited.length === 0;
    // A newcomer cannot check the signatures, so its copy may be of no use to the others.
    const former = latest.seats.filter(({ isAwaited }) => !isAwaited);
    const witnesses = (former.length > 0 ? former : latest.seats).filter(({ publicKey }) =>
      this.#hasReached(publicKey, latest.number),
    );
    const { isUnanimous, liars } = thresholdsAt(latest);
    return witnesses.length > (isUnanimous ? 0 : liars);
  }

  /** Those for whom a person with the last sitting still waits. */
  get awaited(): readonly Holder[] {
    const hasEnded = this.#context.store.latest?.seats.length === 0;
    return hasEnded ? this.#stragglers.filter((one) => this.#isBehind(one)) : [];
  }

  /** Continues from what is stored. A leaver that reloads with the last sitting cannot know who else has it. */
  open(): void {
    const { kept, latest } = this.#context.store;
    const last = kept.at(-2)?.sitting;
    if (last !== undefined && latest?.seats.length === 0) this.noteMove(last);
  }

  /** Somebody who was voted out may call `leave` on another day, when nobody is there to answer. */
  async update(): Promise<void> {
    const { store } = this.#context;
    const { isLeaving, isRelieved } = store.record;
    if (!isLeaving && !isRelieved && store.latest?.seats.length && this.isRelieved)
      await store.save({ isRelieved: true });
  }

  /** Called when this member has stored a later sitting in place of `last`. */
  noteMove(last: Sitting): void {
    const { store, clock } = this.#context;
    const next = store.latest as Sitting;
    const untilMs = clock.nowMs() + STRAGGLER_MS;
    const unseated = last.seats
      .filter(({ publicKey }) => publicKey !== store.publicKey && seatOf(next, publicKey) === undefined)
      .map(({ name, publicKey }) => ({ name, publicKey, number: next.number, untilMs }));
    this.#stragglers = [...this.#stragglers, ...unseated].filter((one) => this.#isBehind(one));
    for (const publicKey of this.#heard.keys()) if (!this.#isKnown(publicKey)) this.#heard.delete(publicKey);
  }

  /** Others may greet and be gone before this person stores their sitting, or calls `leave`. So everybody listens. */
  async hear(hello: Hello, isAuthentic: HelloCheck): Promise<void> {
    const { number = 0, hasFinished = true } = this.#heard.get(hello.publicKey) ?? {};
    let news: Heard | undefined;
    if (hello.kind === 'progress' && hello.number > number)
      news = { number: hello.number, hasFinished: false };
    else if (hello.kind === 'request' && !hasFinished) news = { number, hasFinished: true };
    if (news && this.#isKnown(hello.publicKey) && (await isAuthentic('known')))
      this.#heard.set(hello.publicKey, news);
  }

  /** Whether a hello deserves a certificate. The last members have time for only a few, so they keep those for stragglers. */
  async mayAnswer(hello: Hello, isAuthentic: HelloCheck): Promise<boolean> {
    const { latest, record } = this.#context.store;
    if (!record.isLeaving || latest?.seats.length !== 0) return true;
    const { publicKey } = hello;
    if (hello.kind !== 'progress' || !this.awaited.some((one) => one.publicKey === publicKey)) return false;
    return hello.number === this.#heard.get(publicKey)?.number && isAuthentic('known');
  }

  /** Weighs a sitting from the door, for a person who has no seat any more. */
  async consider(certificate: Certificate, mayCheck: () => boolean): Promise<void> {
    const { invitation, store } = this.#context;
    const { latest } = store;
    if (latest && !this.isRelieved && (await follows(invitation, latest, certificate, mayCheck)))
      this.#overtaken = latest;
  }

  #isKnown(publicKey: string): boolean {
    const hasSeat = seatOf(this.#context.store.latest, publicKey) !== undefined;
    return hasSeat || this.#stragglers.some((one) => one.publicKey === publicKey);
  }

  #hasReached(publicKey: string, number: number): boolean {
    return (this.#heard.get(publicKey)?.number ?? 0) >= number;
  }

  #isBehind({ publicKey, number, untilMs }: Straggler): boolean {
    const { clock, store } = this.#context;
    if (store.latest?.seats.length === 0 && this.#hasReached(publicKey, store.latest.number)) return false;
    const hasFinished =
      this.#heard.get(publicKey)?.hasFinished === true && this.#hasReached(publicKey, number);
    return !hasFinished && clock.nowMs() < untilMs;
  }
}
