/**
 * Decides for what a table makes digits, and beside what it shows them.
 *
 * Invariants:
 * - Digits show only beside the list or the knock that is their subject, or beside a list that `OwnKnock` vouches for.
 * - A member makes digits for a knock only under a list that its person has accepted, since the newcomer then trusts its signatures.
 * - A member keeps showing a newcomer's digits until that has taken part. Being let in proves nothing, so the newcomer must ask.
 * - Nothing else at the table waits for digits.
 */

import { admissionTo } from '../admission.ts';
import type { Approvals } from '../approvals.ts';
import type { Certificate } from '../certificate.ts';
import type { Admission, Comparisons, ShortCode } from '../checks.ts';
import type { Confirmation } from '../confirmation.ts';
import { consentAt } from '../consent.ts';
import type { TableContext } from '../context.ts';
import type { Door } from '../door.ts';
import type { Joining } from '../joining.ts';
import { type Holder, listIdOf, type Sitting, seatOf } from '../sitting.ts';
import type { Switching } from '../switching.ts';
import { ATTEMPTS_PER_ERA, type Attempt, Attempts } from './attempts.ts';
import { type Agenda, type CodeCheck, Exchange, NO_CODE } from './exchange.ts';
import { decodeCodeMessage, subjectOf } from './messages.ts';
import { OwnKnock } from './own-knock.ts';

const SEED_BYTES = 32;
/** Liars may have signed a member's list that it has not accepted. If it vouched for that, a newcomer could leave out an invented seat. */
const OF_MEMBER: Admission = { isStart: false, unheardMax: 0 };

export interface ShortCodeParts {
  readonly door: Door;
  readonly approvals: Approvals;
  readonly confirmation: Confirmation;
  readonly joining: Joining;
  readonly switching: Switching;
}

export class ShortCodes {
  readonly #context: TableContext;
  readonly #parts: ShortCodeParts;
  readonly #attempts: Attempts;
  readonly #exchange: Exchange;
  /** The agenda is computed often, and a sitting never changes. */
  readonly #listIds = new WeakMap<Sitting, string>();
  #knock: OwnKnock | undefined;

  constructor(context: TableContext, parts: ShortCodeParts) {
    const { invitation, store, platform, clock } = context;
    this.#context = context;
    this.#parts = parts;
    this.#attempts = new Attempts(store);
    this.#exchange = new Exchange({
      invitation,
      key: store.seat.key,
      attempts: this.#attempts,
      seed: platform.random(SEED_BYTES),
      agenda: () => this.#agenda(),
      nowMs: () => clock.nowMs(),
      send: (bytes) => parts.door.send(bytes),
    });
  }

  /** Valid after `update`. */
  get checks(): Comparisons {
    const { invitation, store } = this.#context;
    const knocks = [...this.#parts.approvals.knocks.all];
    const offered = this.#parts.confirmation.offer?.sitting;
    return {
      own: this.#ownCode(),
      ...this.#admission,
      canRenew: this.#isKnocking && this.#ownKnock.canRenew,
      isRenewed: store.ownSeat === undefined && this.#attempts.countIn(this.#era) > 1,
      knocks: Object.fromEntries(knocks.map(([code, knock]) => [code, this.#codeOfKnock(knock)])),
      arrivals: this.#arrivals.map((seat) => ({ name: seat.name, digits: this.#attemptOf(seat)?.digits })),
      isUnconfirmed: store.ownSeat === undefined ? offered !== undefined : !store.record.isConfirmed,
      consent: consentAt(invitation, store),
    };
  }

  async update(): Promise<void> {
    const { seatedAt } = this.#context.store;
    // A person that loses its seat and knocks again would otherwise be listed with its old digits.
    const hasArrived = ({ knock }: Attempt): boolean => {
      const seat = knock && seatOf(seatedAt, knock.publicKey);
      return seat !== undefined && !this.#arrivals.includes(seat);
    };
    await this.#attempts.prune(this.#era, hasArrived);
    await this.#exchange.update();
  }

  tick(): Promise<void> {
    return this.#exchange.tick();
  }

  /** Hears a packet of the door that is neither a hello nor a certificate. */
  async hear(bytes: Uint8Array, mayCheck: CodeCheck): Promise<void> {
    const message = decodeCodeMessage(bytes);
    if (message !== undefined) await this.#exchange.hear(message, bytes, mayCheck);
  }

  async consider(certificate: Certificate, mayCheck: () => boolean): Promise<void> {
    const { ownSeat, record } = this.#context.store;
    if (ownSeat === undefined && !record.isLeaving) await this.#ownKnock.consider(certificate, mayCheck);
  }

  renew(): void {
    if (this.#isKnocking) this.#ownKnock.renew();
  }

  #agenda(): Agenda {
    const { seatedAt, record } = this.#context.store;
    const era = this.#era;
    if (record.isLeaving) return { era, attemptsMax: 0, topics: [], awaited: [], served: [] };
    if (seatedAt === undefined) return this.#agendaWithoutSeat();
    const knocks = [...this.#parts.approvals.knocks.all.values()];
    const topics = knocks.map((knock) => ({ subject: subjectOf(era, knock), list: seatedAt, knock }));
    return {
      era,
      attemptsMax: ATTEMPTS_PER_ERA,
      topics: record.isConfirmed ? topics : [],
      awaited: knocks.flatMap((knock) => this.#attemptAtKnock(knock)?.subject ?? []),
      served: this.#arrivals.flatMap((seat) => this.#attemptOf(seat)?.subject ?? []),
    };
  }

  #agendaWithoutSeat(): Agenda {
    const { era, attemptsMax, attempt, topics } = this.#ownKnock;
    const list = this.#parts.confirmation.offer?.sitting;
    if (list !== undefined && this.#admission.isStart) {
      const subject = subjectOf(this.#idOf(list));
      return { era, attemptsMax: 1, topics: [{ subject, list }], awaited: [subject], served: [] };
    }
    const awaited = attempt !== undefined && (this.#isKnocking || list) ? [attempt.subject] : [];
    return { era, attemptsMax, topics: this.#isKnocking ? topics : [], awaited, served: [] };
  }

  #ownCode(): ShortCode {
    if (this.#context.store.ownSeat !== undefined) return NO_CODE;
    const list = this.#parts.confirmation.offer?.sitting;
    if (list !== undefined) return this.#codeOfList(list);
    if (!this.#isKnocking) return NO_CODE;
    const { attempt, hasAttemptLeft, topics } = this.#ownKnock;
    const subject = (hasAttemptLeft ? topics.at(-1) : attempt)?.subject;
    return subject === undefined ? { ...NO_CODE, isComing: hasAttemptLeft } : this.#exchange.codeAt(subject);
  }

  #codeOfList(list: Sitting): ShortCode {
    if (this.#admission.isStart) return this.#exchange.codeAt(subjectOf(this.#idOf(list)));
    const knock = this.#ownKnock;
    if (knock.attempt === undefined || !knock.vouchesFor(list)) return NO_CODE;
    const code = this.#exchange.codeAt(knock.attempt.subject);
    return code.digits === undefined ? code : { ...code, missing: knock.outsidersOf(list) };
  }

  #codeOfKnock(knock: Holder): ShortCode {
    return this.#exchange.codeAt(this.#attemptAtKnock(knock)?.subject ?? subjectOf(this.#era, knock));
  }

  /** The latest, which may be of an earlier era. */
  #attemptAtKnock({ name, publicKey }: Holder): Attempt | undefined {
    return this.#attempts.all.findLast(({ knock }) => knock?.publicKey === publicKey && knock.name === name);
  }

  /** The attempt by which an awaited seat checks the list: that of its knock, or that of the start. */
  #attemptOf({ publicKey }: Holder): Attempt | undefined {
    const ofKnock = this.#attempts.all.findLast(({ knock }) => knock?.publicKey === publicKey);
    return ofKnock ?? this.#attempts.at(subjectOf(this.#era));
  }

  /** Of the list about which this person is asked. */
  get #admission(): Admission {
    const { invitation, store } = this.#context;
    const list = store.ownSeat === undefined ? this.#parts.confirmation.offer?.sitting : undefined;
    return (list && admissionTo(invitation, list, store.publicKey)) ?? OF_MEMBER;
  }

  get #arrivals(): readonly Holder[] {
    const { seatedAt, publicKey } = this.#context.store;
    const speakers = this.#parts.switching.group?.tally.speakers;
    const awaited = seatedAt?.seats.filter((seat) => seat.isAwaited && seat.publicKey !== publicKey) ?? [];
    return awaited.filter(({ name }) => speakers?.has(name) !== true);
  }

  get #isKnocking(): boolean {
    const { ownSeat, record, typedName } = this.#context.store;
    const { confirmation, joining } = this.#parts;
    return typedName !== '' && !record.isLeaving && !(ownSeat ?? confirmation.offer ?? joining.inLobby);
  }

  get #ownKnock(): OwnKnock {
    const { invitation, store } = this.#context;
    const holder = (): Holder => ({ name: store.typedName, publicKey: store.publicKey });
    const era = this.#era;
    if (this.#knock?.era !== era) this.#knock = new OwnKnock(invitation, this.#attempts, era, holder);
    return this.#knock;
  }

  get #era(): string {
    const { latest } = this.#context.store;
    return latest === undefined ? '' : this.#idOf(latest);
  }

  #idOf(list: Sitting): string {
    const id = this.#listIds.get(list) ?? listIdOf(this.#context.invitation, list);
    this.#listIds.set(list, id);
    return id;
  }
}
