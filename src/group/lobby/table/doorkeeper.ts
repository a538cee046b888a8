/** Decides what this person says at the door, and which part hears each hello and certificate. No other part sends a hello. */

import { IDLE_ASK_MS } from '../role.ts';
import type { Approvals } from './approvals.ts';
import type { CatchUp } from './catch-up.ts';
import type { Certificate } from './certificate.ts';
import type { Confirmation } from './confirmation.ts';
import type { TableContext } from './context.ts';
import type { Door } from './door.ts';
import type { Greeting, Hello, HelloCheck } from './hello.ts';
import type { Joining } from './joining.ts';
import type { Leaving } from './leaving.ts';
import { CONFIRMING_EVERY_MS, type Presence } from './presence.ts';
import type { Refusals } from './refusals.ts';
import { type Sitting, seatOf } from './sitting.ts';
import type { Switching } from './switching.ts';
import type { Voting } from './voting.ts';
import type { Withdrawal } from './withdrawal.ts';

/** How many keys without votes get a receipt between two ticks. */
const RECEIPTS_MAX = 4;

export interface DoorkeeperParts {
  readonly door: Door;
  readonly approvals: Approvals;
  readonly catchUp: CatchUp;
  readonly confirmation: Confirmation;
  readonly presence: Presence;
  readonly joining: Joining;
  readonly leaving: Leaving;
  readonly refusals: Refusals;
  readonly switching: Switching;
  readonly voting: Voting;
  readonly withdrawal: Withdrawal;
}

export class Doorkeeper {
  readonly #context: TableContext;
  readonly #parts: DoorkeeperParts;
  /** Whether a leaver waits to hear which sitting this member has, or another seat is ahead of it. */
  #isProgressWanted = false;
  /** The keys that have got a receipt since the last tick. */
  readonly #receipted = new Set<string>();
  /** When this person has last sent each kind of hello, since it has stored its latest sitting. */
  readonly #saidAtMs = new Map<Greeting['kind'], number>();

  constructor(context: TableContext, parts: DoorkeeperParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** Says what is due. Called about once a second. */
  async tick(): Promise<void> {
    const { catchUp, door, refusals, withdrawal } = this.#parts;
    this.#receipted.clear();
    if (this.#context.store.record.isWithdrawing) withdrawal.tick(door.status()?.connected === true);
    await this.greet();
    for (const subject of refusals.tick()) await this.#say({ kind: 'refusal', subject });
    catchUp.showNext();
  }

  /** Says where this person stands, unless its lobby or its group does that. */
  async greet(): Promise<void> {
    const { confirmation, joining, leaving, switching } = this.#parts;
    const { record, latest, latestChange, ownSeat, typedName } = this.#context.store;
    const asked = confirmation.offer && (ownSeat ? latestChange : confirmation.offer.sitting);
    if (asked !== undefined && this.#isDue('confirming', CONFIRMING_EVERY_MS))
      await this.#say({ kind: 'confirming', listNumber: asked.number });
    if (!this.#isProgressWanted && (switching.isCurrent || joining.isWithHost)) return;
    this.#isProgressWanted = false;
    if (record.isWithdrawing) await this.sayFarewell();
    if (latest !== undefined && (ownSeat !== undefined || (record.isLeaving && !leaving.isRelieved)))
      return this.#say({ kind: 'progress', number: latest.number });
    const isIdle = typedName === '' && !record.isLeaving && !joining.isWaitingForList;
    if (isIdle && !joining.isAsking && !this.#isDue('request', IDLE_ASK_MS)) return;
    joining.noteAsked();
    await this.#say(
      typedName === '' || record.isLeaving ? { kind: 'request' } : { kind: 'knock', name: typedName },
    );
  }

  /** Called when this person has stored a sitting. */
  sayMoved(): Promise<void> {
    this.#isProgressWanted = false;
    this.#saidAtMs.clear();
    return this.#say({ kind: 'progress', number: (this.#context.store.latest as Sitting).number });
  }

  /** Takes back this person's knock. */
  sayFarewell(): Promise<void> {
    return this.#say({ kind: 'farewell' });
  }

  /** Called when a leaver needs nothing more. Otherwise the last members would wait for it. */
  async sayFinished(): Promise<void> {
    if (this.#context.store.latest?.seats.length) await this.#say({ kind: 'request' });
  }

  async hear(hello: Hello, isAuthentic: HelloCheck): Promise<void> {
    const { approvals, leaving, presence, refusals, withdrawal } = this.#parts;
    const { latest, latestChange, ownSeat, publicKey } = this.#context.store;
    if (hello.publicKey === publicKey) return;
    if (hello.kind === 'receipt') return withdrawal.hear(hello, isAuthentic);
    if (hello.kind === 'refusal') return refusals.hear(hello, isAuthentic);
    if (latest === undefined || latestChange === undefined) return;
    await leaving.hear(hello, isAuthentic);
    if (await leaving.mayAnswer(hello, isAuthentic)) this.#showWhatIsAsked(hello, latestChange);
    if (ownSeat === undefined) return;
    const hasSeat = seatOf(latest, hello.publicKey) !== undefined;
    // After a stall, the links to members that have moved on still seem alive for seconds.
    if (hello.kind === 'progress')
      this.#isProgressWanted ||= hasSeat ? hello.number > latest.number : hello.number === latest.number;
    else if (hello.kind === 'knock' && !hasSeat) await approvals.hearKnock(hello, isAuthentic);
    else if (hello.kind === 'farewell')
      await this.#hearFarewell(hello.publicKey, hasSeat, latestChange.number, isAuthentic);
    else if (hello.kind === 'confirming' && hasSeat && hello.listNumber === latestChange.number)
      await presence.hearConfirming(hello.publicKey, isAuthentic);
  }

  async consider(certificate: Certificate, mayCheck: () => boolean): Promise<void> {
    const { joining, leaving, switching } = this.#parts;
    const { seatedAt, record } = this.#context.store;
    if (seatedAt !== undefined) return switching.consider(seatedAt, certificate, mayCheck);
    await leaving.consider(certificate, mayCheck);
    if (!record.isLeaving || record.isWithdrawing) await joining.consider(certificate, mayCheck);
  }

  #showWhatIsAsked(hello: Hello, latestChange: Sitting): void {
    const { catchUp } = this.#parts;
    if (hello.kind === 'progress') catchUp.showAfter(hello.number);
    else if (hello.kind === 'knock' || hello.kind === 'request') catchUp.showSeats(hello.publicKey);
    // A newcomer can check only the change that follows the list about which it is asked.
    else if (hello.kind === 'confirming' && hello.listNumber < latestChange.number)
      catchUp.showAfter(hello.listNumber);
  }

  async #hearFarewell(
    leaver: string,
    hasSeat: boolean,
    listNumber: number,
    isAuthentic: HelloCheck,
  ): Promise<void> {
    const { approvals, voting } = this.#parts;
    const mayRespond = this.#receipted.size < RECEIPTS_MAX || hasSeat || approvals.hasVotes(leaver);
    if (!(await approvals.hearFarewell(leaver, isAuthentic)) || !mayRespond || this.#receipted.has(leaver))
      return;
    this.#receipted.add(leaver);
    await this.#say({
      kind: 'receipt',
      listNumber,
      leaver,
      isFinal: !hasSeat && voting.hasTakenBack(leaver),
    });
  }

  #isDue(kind: Greeting['kind'], everyMs: number): boolean {
    return this.#context.clock.nowMs() - (this.#saidAtMs.get(kind) ?? Number.NEGATIVE_INFINITY) >= everyMs;
  }

  #say(greeting: Greeting): Promise<void> {
    const { clock, store } = this.#context;
    this.#saidAtMs.set(greeting.kind, clock.nowMs());
    return this.#parts.door.greet(store.seat.key, greeting);
  }
}
