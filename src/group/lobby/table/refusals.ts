/**
 * Who has said no to a knock or to a list. A *refusal* names its *subject*: the code of the knock, or the id of the list.
 *
 * Invariants:
 * - A refusal only informs. Anybody can replay one, and a person without a seat cannot tell who is a member. So none ends a knock,
 *   takes back another member's vote, or changes a seat.
 * - A refusal is repeated while it holds, and is forgotten soon afterwards.
 */

import type { TableContext } from './context.ts';
import { codeOf, type Hello, type HelloCheck } from './hello.ts';
import type { Joining } from './joining.ts';
import type { Knocks } from './knocks.ts';
import { type Holder, listIdOf, type Sitting, seatOf, thresholdsAt } from './sitting.ts';
import type { Switching } from './switching.ts';

const EVERY_MS = 3_000;
const BELIEVED_MS = 10_000;
/** How many refusals a person sends at one tick. */
const DUE_MAX = 4;

export interface RefusalParts {
  readonly knocks: Knocks;
  readonly joining: Joining;
  readonly switching: Switching;
}

export class Refusals {
  readonly #context: TableContext;
  readonly #parts: RefusalParts;
  /** By subject and key. The door's bound on checks limits the entries. */
  readonly #heardAtMs = new Map<string, number>();
  /** By subject. */
  #saidAtMs = new Map<string, number>();

  constructor(context: TableContext, parts: RefusalParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** Returns the subjects that this person must refuse now, the longest due first. Called about once a second. */
  tick(): string[] {
    const nowMs = this.#context.clock.nowMs();
    for (const [entry, atMs] of this.#heardAtMs)
      if (nowMs - atMs >= BELIEVED_MS) this.#heardAtMs.delete(entry);
    const said = this.#ownSubjects.map(
      (one) => [one, this.#saidAtMs.get(one) ?? nowMs - BELIEVED_MS] as const,
    );
    const due = said.filter(([, atMs]) => nowMs - atMs >= EVERY_MS).sort(([, one], [, other]) => one - other);
    const subjects = due.slice(0, DUE_MAX).map(([subject]) => subject);
    this.#saidAtMs = new Map([...said, ...subjects.map((subject) => [subject, nowMs] as const)]);
    return subjects;
  }

  async hear({ publicKey, subject }: Hello & { kind: 'refusal' }, isAuthentic: HelloCheck): Promise<void> {
    const nowMs = this.#context.clock.nowMs();
    const entry = `${subject} ${publicKey}`;
    const isKnown = nowMs - (this.#heardAtMs.get(entry) ?? Number.NEGATIVE_INFINITY) < EVERY_MS / 2;
    if (!isKnown && this.#concerns(subject, publicKey) && (await isAuthentic('refusal')))
      this.#heardAtMs.set(entry, nowMs);
  }

  /** The other seats of `list` that have lately refused this subject. */
  seatsAgainst(subject: string, list: Sitting): Holder[] {
    return list.seats.filter(({ publicKey }) => this.#heardAtMs.has(`${subject} ${publicKey}`));
  }

  /** The seats whose people have declined the list of this member, and have not been seen to accept it since. */
  get decliners(): Holder[] {
    const { group } = this.#parts.switching;
    if (group === undefined || this.#heardAtMs.size === 0) return [];
    const { sitting, tally } = group;
    // A member of a unanimous list connects before its person has answered, but no game begins without that answer.
    const hasAccepted = ({ name }: Holder): boolean =>
      thresholdsAt(sitting).isUnanimous
        ? !sitting.isChange || tally.choices.has(name)
        : group.connected().has(name);
    const against = this.seatsAgainst(listIdOf(this.#context.invitation, sitting), sitting);
    return against.filter((seat) => !hasAccepted(seat));
  }

  /** How many seats of the door's list seem to refuse this person's knock. */
  get againstOwnKnock(): number {
    const { shown } = this.#parts.joining;
    return shown === undefined ? 0 : this.seatsAgainst(this.#ownCode, shown).length;
  }

  /** Whether too few seats seem to be left to approve this person's knock. */
  get isOwnKnockRefused(): boolean {
    const { shown } = this.#parts.joining;
    return shown !== undefined && shown.seats.length - this.againstOwnKnock < thresholdsAt(shown).quorum;
  }

  #concerns(subject: string, publicKey: string): boolean {
    const { invitation, store } = this.#context;
    const { knocks, joining } = this.#parts;
    const list = store.seatedAt ?? joining.shown;
    if (list === undefined || seatOf(list, publicKey) === undefined) return false;
    if (store.seatedAt === undefined) return subject === this.#ownCode;
    return knocks.open.has(subject) || subject === listIdOf(invitation, list);
  }

  get #ownSubjects(): string[] {
    const { invitation, store } = this.#context;
    const { knocks, joining, switching } = this.#parts;
    const list = switching.hasDeclined ? store.seatedAt : joining.declined;
    const ofList = list === undefined || store.record.isLeaving ? [] : [listIdOf(invitation, list)];
    return [...ofList, ...[...knocks.all.keys()].filter((code) => knocks.refused.has(code))];
  }

  get #ownCode(): string {
    const { invitation, store } = this.#context;
    return codeOf(invitation, { name: store.typedName, publicKey: store.publicKey });
  }
}
