/**
 * The digits of a person without a seat, which serve both directions: members let it in by them, and it takes a list by them.
 *
 * Invariants:
 * - They show beside a list only if that is the end of their chain.
 * - Each attempt after the era's first takes a tap. A false table could otherwise have one for each list that it signs.
 */

import type { Invitation } from '../../invitation.ts';
import { isName } from '../../names.ts';
import type { Certificate } from '../certificate.ts';
import { type Holder, listIdOf, type Sitting, seatOf } from '../sitting.ts';
import { ATTEMPTS_PER_ERA, type Attempt, type Attempts } from './attempts.ts';
import { Chain } from './chain.ts';
import type { Topic } from './gathering.ts';
import { LEFT_OUT, subjectOf } from './messages.ts';

const LISTS_MAX = 4;

/** Lives for one era. */
export class OwnKnock {
  readonly era: string;
  /** How many attempts the era may have. A reload forgets the taps, and not the attempts. */
  attemptsMax = 1;
  readonly #invitation: Invitation;
  readonly #attempts: Attempts;
  readonly #holder: () => Holder;
  /** The latest lists that the door has shown, by id. Anybody with the link can show one. */
  readonly #lists = new Map<string, Sitting>();
  /** By the subject of the attempt. */
  readonly #chains = new Map<string, Chain>();

  constructor(invitation: Invitation, attempts: Attempts, era: string, holder: () => Holder) {
    this.era = era;
    this.#invitation = invitation;
    this.#attempts = attempts;
    this.#holder = holder;
  }

  /** The latest attempt for the name under which this person knocks. */
  get attempt(): Attempt | undefined {
    const { name } = this.#holder();
    return this.#attempts.all.findLast(
      ({ era, list, knock }) => era === this.era && list !== undefined && knock?.name === name,
    );
  }

  /** One for each list that is later than that of `attempt`, the last shown last. */
  get topics(): Topic[] {
    const [knock, after] = [this.#holder(), this.#chain?.first.number ?? 0];
    return [...this.#lists]
      .filter(([, list]) => list.number > after)
      .map(([id, list]) => ({ subject: subjectOf(id, knock), list, knock }))
      .filter(({ subject }) => this.#attempts.at(subject) === undefined);
  }

  /** Whether an attempt is allowed, and not made yet. */
  get hasAttemptLeft(): boolean {
    return this.#attempts.countIn(this.era) < this.attemptsMax;
  }

  get canRenew(): boolean {
    const isBelowLimit = this.#attempts.countIn(this.era) < ATTEMPTS_PER_ERA;
    return isBelowLimit && !this.hasAttemptLeft && this.topics.length > 0;
  }

  renew(): void {
    if (this.canRenew) this.attemptsMax = this.#attempts.countIn(this.era) + 1;
  }

  /** Weighs a sitting from the door. */
  async consider(certificate: Certificate, mayCheck: () => boolean): Promise<void> {
    const { sitting } = certificate;
    if (!sitting.isChange) return;
    await this.#chain?.consider(certificate, mayCheck);
    if (sitting.seats.length === 0 || seatOf(sitting, this.#holder().publicKey) !== undefined) return;
    const id = listIdOf(this.#invitation, sitting);
    // The screens may show these names.
    if (this.#lists.has(id) || !mayCheck() || !sitting.seats.every(({ name }) => isName(name))) return;
    if (this.#lists.set(id, sitting).size > LISTS_MAX)
      this.#lists.delete(this.#lists.keys().next().value as string);
  }

  vouchesFor(list: Sitting): boolean {
    return this.#chain?.endsWith(list) === true;
  }

  /** The names of the other seats of `list` that were not in the round of `attempt`. */
  outsidersOf(list: Sitting): string[] {
    const { commitments = [] } = this.attempt ?? {};
    const inRound = this.#chain?.first.seats.filter((_, place) => commitments[place] !== LEFT_OUT) ?? [];
    const keys = new Set([...inRound, this.#holder()].map(({ publicKey }) => publicKey));
    return list.seats.filter(({ publicKey }) => !keys.has(publicKey)).map(({ name }) => name);
  }

  get #chain(): Chain | undefined {
    const { subject, list } = this.attempt ?? {};
    if (subject === undefined || list === undefined) return undefined;
    const chain = this.#chains.get(subject) ?? new Chain(this.#invitation, list);
    this.#chains.set(subject, chain);
    return chain;
  }
}
