/**
 * Makes digits with the other pages: all commit to a nonce, the leader names the commitments of the *round*, and all reveal.
 *
 * Invariants:
 * - A page has only digits into which its own nonce has gone.
 * - A nonce reaches the disk only together with its one round, and is revealed only after that write.
 * - Subjects take turns, and all messages are paced. A page sends nothing about a subject that is not on its agenda.
 */

import { toHex } from '../../../../base/bytes.ts';
import { encodeUtf8 } from '../../../../base/utf8.ts';
import type { ClientKey } from '../../../../keys/key.ts';
import { derive, type Invitation } from '../../invitation.ts';
import { pauseMsAfter } from '../../role.ts';
import type { ShortCode } from '../checks.ts';
import { encodeSitting } from '../sitting.ts';
import type { Attempt, Attempts } from './attempts.ts';
import { Gathering, type Topic } from './gathering.ts';
import {
  type CodeMessage,
  commitmentOf,
  encodeCodeMessage,
  isCodeMessageSignedBy,
  type SignedCodeMessage,
  signCodeMessage,
} from './messages.ts';
import { Opening } from './opening.ts';

/** The pauses after a page's messages may add up to this much before it waits. */
const BURST_MS = 1_000;

export const NO_CODE: ShortCode = { digits: undefined, isComing: false, missing: [] };

/** What this person needs now. */
export interface Agenda {
  readonly era: string;
  /** How many attempts the era may have. */
  readonly attemptsMax: number;
  /** The topics for which it would join a round. */
  readonly topics: readonly Topic[];
  /** The subjects of the attempts whose missing nonces it requests. */
  readonly awaited: readonly string[];
  /** The subjects of further attempts for which it only answers requests. */
  readonly served: readonly string[];
}

/** Asked before any costly check. Returns false if the bound for this purpose is reached. */
export type CodeCheck = (purpose: 'signature' | 'nonces') => boolean;

export interface ExchangeParts {
  readonly invitation: Invitation;
  readonly key: ClientKey;
  readonly attempts: Attempts;
  /** Secret, and never stored, so a reload cannot bring back a nonce without its round. */
  readonly seed: Uint8Array;
  agenda(): Agenda;
  nowMs(): number;
  /** Returns the length of the packet. */
  send(bytes: Uint8Array): number;
}

export class Exchange {
  readonly #parts: ExchangeParts;
  /** As of the last update, so that a flood does not compute one for each packet. */
  #agenda: Agenda = { era: '', attemptsMax: 0, topics: [], awaited: [], served: [] };
  /** By subject. */
  readonly #gatherings = new Map<string, Gathering>();
  readonly #openings = new WeakMap<Attempt, Opening>();
  /** The subjects about which this page has something to say, the oldest first. */
  readonly #due = new Set<string>();
  #freeAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: ExchangeParts) {
    this.#parts = parts;
  }

  /** How far the digits for this subject are. */
  codeAt(subject: string): ShortCode {
    const attempt = this.#parts.attempts.at(subject);
    if (attempt?.digits !== undefined) return { ...NO_CODE, digits: attempt.digits };
    const gathering = this.#gatherings.get(subject);
    const step = attempt ? this.#openingOf(attempt) : gathering;
    if (step === undefined || (attempt === undefined && gathering?.isMissed)) return NO_CODE;
    return { digits: undefined, isComing: true, missing: step.missing };
  }

  /** Follows the agenda, and commits to what is new on it. */
  async update(): Promise<void> {
    this.#readAgenda();
    await this.#sendDue();
  }

  /** Repeats what is unanswered. Called about once a second. */
  async tick(): Promise<void> {
    this.#readAgenda();
    for (const gathering of [...this.#gatherings.values()]) await this.#leadIfDue(gathering);
    for (const subject of this.#gatherings.keys()) this.#due.add(subject);
    for (const subject of this.#agenda.awaited) if (this.codeAt(subject).isComing) this.#due.add(subject);
    await this.#sendDue();
  }

  async hear(message: CodeMessage, bytes: Uint8Array, mayCheck: CodeCheck): Promise<void> {
    const attempt = this.#parts.attempts.at(message.subject);
    if (attempt !== undefined) return this.#hearAfterRound(attempt, message, mayCheck);
    const gathering = this.#gatherings.get(message.subject);
    if (gathering === undefined || gathering.isMissed) return;
    const isSignedAt = async (place: number): Promise<boolean> => {
      const signer = gathering.holders[place]?.publicKey;
      if (signer === undefined || !mayCheck('signature')) return false;
      return isCodeMessageSignedBy(this.#parts.invitation, signer, bytes);
    };
    if (message.kind === 'commit') {
      const { place, commitment } = message;
      if (place === gathering.ownPlace || gathering.commitments.get(place) === commitment) return;
      if (gathering.isLeader ? !(await isSignedAt(place)) : place >= gathering.holders.length) return;
      gathering.commitments.set(place, commitment);
      await this.#leadIfDue(gathering);
    } else if (message.kind === 'round' && !gathering.isLeader && (await isSignedAt(gathering.leaderPlace))) {
      if (gathering.isIn(message.commitments)) await this.#join(gathering, message.commitments);
      else gathering.isMissed = true;
    }
  }

  async #hearAfterRound(attempt: Attempt, message: CodeMessage, mayCheck: CodeCheck): Promise<void> {
    if (!this.#isOnAgenda(attempt) || message.kind === 'round') return;
    // Whoever still commits has missed the round.
    if (message.kind === 'commit' ? this.#hasLed(attempt) : message.kind === 'request')
      this.#due.add(attempt.subject);
    if (message.kind === 'commit' || attempt.digits !== undefined) return;
    this.#openingOf(attempt).add(message.nonces, () => mayCheck('nonces'));
    await this.#completeIfDue(attempt);
  }

  #readAgenda(): void {
    const { attempts, key } = this.#parts;
    const agenda = this.#parts.agenda();
    if (agenda.era !== this.#agenda.era) this.#gatherings.clear();
    this.#agenda = agenda;
    const isSpent = attempts.countIn(agenda.era) >= agenda.attemptsMax;
    const topics = isSpent ? [] : agenda.topics.filter(({ subject }) => attempts.at(subject) === undefined);
    for (const subject of this.#gatherings.keys())
      if (!topics.some((topic) => topic.subject === subject)) this.#gatherings.delete(subject);
    for (const subject of this.#due)
      if (!this.#gatherings.has(subject) && attempts.at(subject) === undefined) this.#due.delete(subject);
    for (const topic of topics.filter(({ subject }) => !this.#gatherings.has(subject))) {
      const commitment = commitmentOf(topic.subject, this.#nonceFor(topic.subject));
      this.#gatherings.set(topic.subject, new Gathering(topic, key.publicKey, commitment));
      this.#due.add(topic.subject);
    }
  }

  async #leadIfDue(gathering: Gathering): Promise<void> {
    const commitments = gathering.isLeader ? gathering.roundAt(this.#parts.nowMs()) : undefined;
    if (commitments !== undefined) await this.#join(gathering, commitments);
  }

  /** The only place that makes an attempt. It reads the agenda again, since the caller's may be old. */
  async #join(gathering: Gathering, commitments: readonly string[]): Promise<void> {
    const { subject, list, knock } = gathering.topic;
    this.#readAgenda();
    if (this.#gatherings.get(subject) !== gathering) return;
    const attempt: Attempt = {
      era: this.#agenda.era,
      subject,
      names: gathering.holders.map(({ name }) => name),
      commitments,
      nonces: [this.#nonceFor(subject)],
      ...(knock && { knock: { name: knock.name, publicKey: knock.publicKey } }),
      ...(knock && gathering.isLeader && { list: toHex(encodeSitting(list)) }),
    };
    await this.#parts.attempts.add(attempt);
    await this.#completeIfDue(attempt);
    this.#due.add(subject);
    await this.update();
  }

  async #completeIfDue(attempt: Attempt): Promise<void> {
    const { completed } = this.#openingOf(attempt);
    if (completed !== undefined) await this.#parts.attempts.replace(completed);
  }

  async #sendDue(): Promise<void> {
    const { attempts, nowMs } = this.#parts;
    for (const subject of this.#due) {
      if (this.#freeAtMs >= nowMs() + BURST_MS) return;
      this.#due.delete(subject);
      const [attempt, gathering] = [attempts.at(subject), this.#gatherings.get(subject)];
      if (attempt !== undefined && this.#isOnAgenda(attempt)) await this.#reveal(attempt);
      else if (gathering !== undefined && !gathering.isLeader && !gathering.isMissed) {
        const commitment = commitmentOf(subject, this.#nonceFor(subject));
        await this.#sendSigned({ kind: 'commit', subject, place: gathering.ownPlace, commitment });
      }
    }
  }

  async #reveal(attempt: Attempt): Promise<void> {
    const { subject, commitments, digits } = attempt;
    if (this.#hasLed(attempt)) await this.#sendSigned({ kind: 'round', subject, commitments });
    const kind = digits === undefined && this.#agenda.awaited.includes(subject) ? 'request' : 'reveal';
    this.#send(encodeCodeMessage({ kind, subject, nonces: this.#openingOf(attempt).nonces }));
  }

  async #sendSigned(message: SignedCodeMessage): Promise<void> {
    this.#send(await signCodeMessage(this.#parts.invitation, this.#parts.key, message));
  }

  #send(bytes: Uint8Array): void {
    const { nowMs, send } = this.#parts;
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs()) + pauseMsAfter(send(bytes));
  }

  #isOnAgenda({ subject }: Attempt): boolean {
    return this.#agenda.awaited.includes(subject) || this.#agenda.served.includes(subject);
  }

  #hasLed({ knock }: Attempt): boolean {
    return (knock?.publicKey ?? this.#parts.invitation.host) === this.#parts.key.publicKey;
  }

  #openingOf(attempt: Attempt): Opening {
    const opening = this.#openings.get(attempt) ?? new Opening(attempt);
    this.#openings.set(attempt, opening);
    return opening;
  }

  /** An attempt of an earlier era may be dropped, and its subject come again. So the era goes into the nonce. */
  #nonceFor(subject: string): string {
    return toHex(derive('table-code-nonce', this.#parts.seed, encodeUtf8(subject + this.#agenda.era)));
  }
}
