/**
 * Moves a member from one sitting to the next, and deletes the old groups.
 *
 * Invariants:
 * - One write moves a member. It comes before the new group starts, and before the old one is deleted. The stored number only grows,
 *   so a member never returns to a group whose storage it has deleted.
 * - A seated member takes a sitting only with the signatures of a quorum of the list that it has.
 * - Nobody plays under a weaker list before its person has confirmed it.
 */

import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { HOLD_MS_MAX } from '../../transports/markers.ts';
import type { CatchUp } from './catch-up.ts';
import { type Certificate, follows } from './certificate.ts';
import { CHECKS } from './checks.ts';
import type { Confirmation } from './confirmation.ts';
import { certifiedAfter } from './consent.ts';
import { errorOf, type TableContext } from './context.ts';
import { isWeaker, listIdOf, type Sitting, seatOf, thresholdsAt } from './sitting.ts';
import { SittingGroup, storageIdOf } from './sitting-group.ts';
import type { TableChange } from './table-store.ts';
import { votesAfter } from './voting.ts';

/** For how long a group may be connecting, on a narrow line beside junk. */
const CONNECTING_MS = 12_000;
/** A knock lapses, with its votes, if a member hears nothing of it for 10 s. */
const PLAYING_HOLD_MS = 4_000;

/** A member that has missed more changes of seats than this must leave, and knock. */
export const CHANGES_MAX = 8;

/** The certificates that a member keeps once it has stored `next`. */
export function keptAfter(kept: readonly Certificate[], next: Certificate): Certificate[] {
  const changes = [...kept, next].filter(({ sitting }) => sitting.isChange).slice(-CHANGES_MAX);
  return next.sitting.isChange ? changes : [...changes, next];
}

export interface SwitchingParts {
  readonly confirmation: Confirmation;
  readonly catchUp: CatchUp;
  /** Called when a sitting is stored, before its group starts. `last` is the one in which this member had a seat until then. */
  onMoved(last: Sitting | undefined): Promise<void>;
  onGroup(group: SittingGroup): void;
}

export class Switching {
  /** The group of the current sitting, unless this person must confirm first, or its storage is damaged. */
  group: SittingGroup | undefined;
  /** Set if the storage of the current sitting's group is damaged. */
  damage: QuorumcastError | undefined;
  /** Whether this person has declined the current list. A reload or other seats bring the question back. */
  hasDeclined = false;
  /** Whether the door has shown a later sitting of a list that this member does not know. Anybody with the link can. */
  hasSeenOtherList = false;
  readonly #context: TableContext;
  readonly #parts: SwitchingParts;
  /** The closing of old groups. */
  #closing: Promise<unknown> = Promise.resolve();
  /** The same, and their deletion. */
  #retiring: Promise<unknown> = Promise.resolve();
  /** Set once `close` has stopped waiting for a deletion. */
  #hasLetGo = false;

  constructor(context: TableContext, parts: SwitchingParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** Whether this member is in the group in which the table is. Once a quorum has moved on, the old group has none. */
  get isCurrent(): boolean {
    const { group } = this;
    if (group === undefined || group.tally.isOver || group.error !== undefined) return false;
    return group.connected().size >= thresholdsAt(group.sitting).quorum;
  }

  /** How far the door yields to the group. A seat whose group the others have left needs the door to follow them. */
  get doorHoldMs(): number {
    const { group } = this;
    if (group === undefined) return 0;
    if (!this.isCurrent)
      return this.#context.clock.nowMs() - group.startedAtMs < CONNECTING_MS ? HOLD_MS_MAX : 0;
    return group.lags ? HOLD_MS_MAX : group.tally.isBreak ? 0 : PLAYING_HOLD_MS;
  }

  /** Continues from what is stored. */
  async open(): Promise<void> {
    this.#retire();
    await this.sit();
  }

  /** Weighs a sitting from the door, for a member with a seat. */
  async consider(known: Sitting, certificate: Certificate, mayCheck: () => boolean): Promise<void> {
    const { invitation } = this.#context;
    const { number, origin } = certificate.sitting;
    if (await follows(invitation, known, certificate, mayCheck)) return this.#move(certificate);
    this.hasSeenOtherList ||= number > known.number && origin !== listIdOf(invitation, known);
  }

  /** Takes the first sitting that seats this person. One who takes it only to give up the seat has not confirmed it. */
  enter(certificate: Certificate): Promise<void> {
    const isConfirmed = !this.#context.store.record.isLeaving;
    const fresh = {
      isConfirmed,
      isWithdrawing: undefined,
      isRelieved: undefined,
      votes: [],
      choice: undefined,
    };
    return this.#store(certificate.sitting, { ...fresh, kept: [certificate] });
  }

  #move(next: Certificate): Promise<void> {
    const { invitation, options, store, clock } = this.#context;
    const last = store.seatedAt as Sitting;
    const { votes, stale } = store.record;
    const isConfirmed = store.record.isConfirmed && !isWeaker(last, next.sitting);
    return this.#store(next.sitting, {
      kept: keptAfter(store.kept, next),
      isConfirmed,
      certified:
        options[CHECKS] && !isConfirmed ? certifiedAfter(invitation, store, next.sitting) : undefined,
      votes: votesAfter(votes, last, next.sitting, clock.wallMs()),
      stale: [...stale, storageIdOf(this.#context, last)],
    });
  }

  async #store(sitting: Sitting, change: TableChange): Promise<void> {
    const { store } = this.#context;
    const { confirmation, catchUp, onMoved } = this.#parts;
    // Whoever has lost its seat does not knock by itself.
    const name = seatOf(sitting, store.publicKey)?.name;
    const last = store.seatedAt;
    await store.save(change, { names: name === undefined ? [] : [name], isAnswered: undefined });
    this.hasSeenOtherList = false;
    this.damage = undefined;
    this.#retire();
    if (sitting.isChange) {
      this.hasDeclined = false;
      confirmation.withdraw();
      catchUp.announce(store.kept.at(-1) as Certificate);
    }
    await onMoved(last);
    await this.sit();
  }

  /** Starts the group of the stored sitting, if this person may take part in it. */
  async sit(): Promise<void> {
    const { store } = this.#context;
    const current = store.kept.at(-1);
    if (current === undefined || store.ownSeat === undefined) return;
    const { isConfirmed, isLeaving } = store.record;
    // Helping with a break risks nothing in a unanimous list, and a leaver has nothing at stake.
    const mayHelp = isConfirmed || isLeaving || thresholdsAt(current.sitting).isUnanimous;
    if (mayHelp && this.group === undefined && this.damage === undefined) await this.#start(current.sitting);
    this.group?.notify();
  }

  /** If damage ended the table, each reload would meet it again. The next sitting comes by the door, and has storage of its own. */
  async #start(sitting: Sitting): Promise<void> {
    try {
      this.group = await SittingGroup.start(this.#context, sitting);
    } catch (error) {
      if (!(error instanceof QuorumcastError && error.code === 'ERR_STORAGE_CORRUPT')) throw error;
      this.damage = errorOf(error);
      return this.#context.log('this member of the table is out until the next break', error);
    }
    this.#parts.onGroup(this.group);
    this.group.run((next) => this.#move(next));
  }

  /** Opens or withdraws the question about a weaker list. A leaver is asked only if a game has begun, which may need it. */
  askIfDue(): void {
    const { kept, ownSeat, record } = this.#context.store;
    const { confirmation } = this.#parts;
    if (ownSeat === undefined || record.isConfirmed || this.hasDeclined) return;
    if (record.isLeaving && this.group?.tally.players === undefined) confirmation.withdraw();
    else if (confirmation.offer === undefined)
      confirmation.ask(kept.at(-1) as Certificate, (isAccepted) => this.#takeAnswer(isAccepted));
  }

  async #takeAnswer(isAccepted: boolean): Promise<void> {
    this.hasDeclined = !isAccepted;
    if (isAccepted) await this.#context.store.save({ isConfirmed: true });
    await this.sit();
  }

  /** Closing serves slow peers, so the next sitting does not wait for it. What cannot be deleted is tried again after the next. */
  #retire(): void {
    const { store, enqueue, log } = this.#context;
    const { stale } = store.record;
    const closing = this.group?.close();
    this.#closing = Promise.allSettled([closing, this.#closing]);
    this.group = undefined;
    if (stale.length === 0) return;
    const forget = (): Promise<void> =>
      store.save({ stale: store.record.stale.filter((id) => !stale.includes(id)) });
    this.#retiring = Promise.all([closing, this.#retiring])
      .then(() => this.#delete(stale))
      .then(() => enqueue(forget))
      .catch((error: unknown) => log('an old group of the table could not be deleted', error));
  }

  async #delete(ids: readonly string[]): Promise<void> {
    const { platform, options } = this.#context;
    for (const id of ids) if (!this.#hasLetGo) await platform.deleteStorage({ storage: options.storage, id });
  }

  /** Closes all groups. Their deletion may go on. */
  async close(): Promise<void> {
    await Promise.all([this.group?.close(), this.#closing]);
  }

  /** Resolves once the old groups are deleted, or that has failed. */
  async whenRetired(): Promise<void> {
    await this.#retiring;
  }

  /** Begins no further deletion. The next page that opens this seat deletes the rest. */
  letGo(): void {
    this.#hasLetGo = true;
  }

  /** Deletes all groups, after `whenRetired`. With its seat and without its log a member could contradict itself, so the seat goes first. */
  async erase(): Promise<void> {
    const { store } = this.#context;
    const { seatedAt, latest, record } = store;
    const stale = seatedAt ? [...record.stale, storageIdOf(this.#context, seatedAt)] : record.stale;
    if (latest !== undefined || record.isLeaving)
      await store.save({ kept: [], stale, isLeaving: true, isWithdrawing: undefined });
    await this.#delete(stale);
  }
}
