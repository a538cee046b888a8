/** Decides what this person says at the door, and which part hears each hello and certificate. No other part sends a hello. */

import type { CatchUp } from './catch-up.ts';
import type { Certificate } from './certificate.ts';
import type { TableContext } from './context.ts';
import type { Door } from './door.ts';
import type { Greeting, Hello, HelloCheck } from './hello.ts';
import type { Joining } from './joining.ts';
import type { Leaving } from './leaving.ts';
import { type Sitting, seatOf } from './sitting.ts';
import type { Switching } from './switching.ts';
import type { Voting } from './voting.ts';

export interface DoorkeeperParts {
  readonly door: Door;
  readonly catchUp: CatchUp;
  readonly joining: Joining;
  readonly leaving: Leaving;
  readonly switching: Switching;
  readonly voting: Voting;
}

export class Doorkeeper {
  readonly #context: TableContext;
  readonly #parts: DoorkeeperParts;
  /** Whether a leaver waits to hear which sitting this member has, or another seat is ahead of it. */
  #isProgressWanted = false;

  constructor(context: TableContext, parts: DoorkeeperParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** Says what is due. Called about once a second. */
  async tick(): Promise<void> {
    const { catchUp, joining, switching } = this.#parts;
    if (this.#isProgressWanted || !(switching.isCurrent || joining.isWithHost)) await this.#greet();
    catchUp.showNext();
  }

  /** Called when this person has stored a sitting. */
  sayMoved(): Promise<void> {
    return this.#say({ kind: 'progress', number: (this.#context.store.latest as Sitting).number });
  }

  /** Called when a leaver needs nothing more. Otherwise the last members would wait for it. */
  async sayFinished(): Promise<void> {
    if (this.#context.store.latest?.seats.length) await this.#say({ kind: 'request' });
  }

  async hear(hello: Hello, isAuthentic: HelloCheck): Promise<void> {
    const { catchUp, leaving, voting } = this.#parts;
    const { latest, ownSeat, publicKey } = this.#context.store;
    if (latest === undefined || hello.publicKey === publicKey) return;
    await leaving.hear(hello, isAuthentic);
    if (await leaving.mayAnswer(hello, isAuthentic)) {
      if (hello.kind === 'progress') catchUp.showAfter(hello.number);
      else catchUp.showSeats(hello.publicKey);
    }
    if (ownSeat === undefined) return;
    const hasSeat = seatOf(latest, hello.publicKey) !== undefined;
    // After a stall, the links to members that have moved on still seem alive for seconds.
    if (hello.kind === 'progress')
      this.#isProgressWanted ||= hasSeat ? hello.number > latest.number : hello.number === latest.number;
    else if (hello.kind === 'knock' && !hasSeat) await voting.hearKnock(hello, isAuthentic);
  }

  consider(certificate: Certificate, mayCheck: () => boolean): Promise<void> {
    const { joining, leaving, switching } = this.#parts;
    const { seatedAt, record } = this.#context.store;
    if (seatedAt !== undefined) return switching.consider(seatedAt, certificate, mayCheck);
    return (record.isLeaving ? leaving : joining).consider(certificate, mayCheck);
  }

  #greet(): Promise<void> {
    const { record, latest, seatedAt, typedName } = this.#context.store;
    const held = record.isLeaving ? latest : seatedAt;
    if (held !== undefined) return this.#say({ kind: 'progress', number: held.number });
    return this.#say(typedName === '' ? { kind: 'request' } : { kind: 'knock', name: typedName });
  }

  #say(greeting: Greeting): Promise<void> {
    this.#isProgressWanted = false;
    return this.#parts.door.greet(this.#context.store.seat.key, greeting);
  }
}
