/**
 * The way of a person without a seat: through the lobby before the start, and by a knock at the door after it.
 *
 * Invariants:
 * - Such a person has no list against which to check a sitting, and old keys can sign anything. So it takes one only from `confirm`.
 * - While the host is heard in the lobby, nobody else can offer a list to a seated guest. The host's list replaces a stranger's.
 * - A person is offered only a change of seats, whose fingerprint covers all of it, and only with the terms of its own page.
 * - A person is never offered a sitting which claims that it has taken part.
 */

import { utf8Bytes } from '../../../base/utf8.ts';
import { PAYLOAD_BYTES_DEFAULT } from '../../member/definition.ts';
import { LobbyError } from '../error.ts';
import { NAMES_MAX } from '../guest.ts';
import type { Invitation } from '../invitation.ts';
import { checkedName, readsAlike } from '../names.ts';
import { flawOf } from '../roster.ts';
import { RunningLobby } from '../running-lobby.ts';
import type { Lobby, LobbyStatus, Roster } from '../types.ts';
import { type Certificate, follows } from './certificate.ts';
import type { Confirmation } from './confirmation.ts';
import { type TableContext, usage } from './context.ts';
import { decodeResult, RESULT_BYTES_MAX } from './result.ts';
import { couldAdmit } from './seating.ts';
import {
  firstSitting,
  hasTerms,
  listIdOf,
  NOBODY,
  type Sitting,
  seatOf,
  TABLE_SEATS_MAX,
  type Terms,
} from './sitting.ts';

const DECLINED_MAX = 64;

export class Joining {
  /** Whether the last sitting at the door had other terms than this page. Anybody with the link can show one. */
  hasSeenOtherTerms = false;
  readonly #context: TableContext;
  readonly #confirmation: Confirmation;
  readonly #onAccepted: (certificate: Certificate) => Promise<void>;
  readonly #terms: Terms;
  /** The ids of the lists that this person has declined. */
  readonly #declined = new Set<string>();
  #lastDeclined: Certificate | undefined;
  #lobby: Lobby | undefined;
  /** The lobby's final list. */
  #first: Certificate | undefined;
  #hasSeenSitting = false;
  /** When the lobby has said that it has started without this person. */
  #refusedAtMs: number | undefined;

  constructor(
    context: TableContext,
    confirmation: Confirmation,
    onAccepted: (certificate: Certificate) => Promise<void>,
  ) {
    const { unanimousUpTo, group } = context.options;
    this.#context = context;
    this.#confirmation = confirmation;
    this.#onAccepted = onAccepted;
    this.#terms = { unanimousUpTo, payloadBytes: group?.payloadBytes ?? PAYLOAD_BYTES_DEFAULT };
  }

  /** The status of the lobby, unless the table seems to have started. A word of the host counts for more than one at the door. */
  get inLobby(): LobbyStatus | undefined {
    const status = this.#lobby?.status();
    const hasStarted = this.#hasSeenSitting || this.#refusedAtMs !== undefined || this.#first !== undefined;
    return this.isWithHost || !hasStarted ? status : undefined;
  }

  /** Whether the lobby is open, and this person is its host or a seated guest who hears the host. */
  get isWithHost(): boolean {
    const { state, waitingFor } = this.#lobby?.status() ?? {};
    if (this.#lobby?.isHost) return state === 'unnamed' || state === 'seated';
    return state === 'seated' && waitingFor !== 'host';
  }

  /** For how long the lobby has been known to have started, while nobody has shown a sitting at the door. */
  get unansweredMs(): number {
    const nowMs = this.#context.clock.nowMs();
    return this.#hasSeenSitting ? 0 : nowMs - (this.#refusedAtMs ?? nowMs);
  }

  /** The sitting that seems to hold a seat for this person, which it has not accepted. */
  get unaccepted(): Certificate | undefined {
    return this.#confirmation.offer ?? this.#lastDeclined;
  }

  async open(name: string | undefined): Promise<void> {
    const { store } = this.#context;
    if (store.latest === undefined) await this.#openLobby(name);
    const hasAsked = this.#lobby !== undefined && store.typedName === name;
    if (name !== undefined && !hasAsked && store.ownSeat === undefined && this.inLobby === undefined)
      await this.setName(name);
  }

  /** The lobby shares the table's storage, and never starts a group. */
  async #openLobby(name: string | undefined): Promise<void> {
    const { options, invitation, store, platform, clock, enqueue } = this.#context;
    const confirm = (roster: Roster): Promise<boolean> => {
      enqueue(() => this.#offerFirst(roster));
      return new Promise(() => undefined);
    };
    const onClosing = (): void => undefined;
    const lobby = new RunningLobby(
      { ...options, confirm },
      invitation,
      store.forLobby(),
      platform,
      onClosing,
    );
    this.#lobby = await lobby.open(name);
    this.#lobby.subscribe(({ state, error }) => {
      const isLate = error instanceof LobbyError && error.reason === 'started';
      if (isLate) this.#refusedAtMs ??= clock.nowMs();
      const refusal = state === 'ended' && !isLate ? error : undefined;
      // Each task is followed by a new status.
      enqueue(() => this.#lobby && refusal && Promise.reject(refusal));
    });
  }

  #offerFirst(roster: Roster): void {
    const { invitation } = this.#context;
    // A sitting from the door may have been confirmed meanwhile.
    const seatsMax = this.#lobby?.status().seatsMax;
    if (seatsMax === undefined) return;
    checkSize(roster.seats.length);
    this.#first = { sitting: firstSitting(roster, seatsMax, this.#terms), signatures: [] };
    const offered = this.#confirmation.offer?.sitting;
    if (!offered || listIdOf(invitation, offered) !== listIdOf(invitation, this.#first.sitting))
      this.#offer(this.#first);
  }

  /** Weighs a sitting from the door. */
  async consider(certificate: Certificate, mayCheck: () => boolean): Promise<void> {
    const { invitation, store } = this.#context;
    const { sitting } = certificate;
    // The lobby's final list is on its way to `#offerFirst`.
    const isFirstDue = this.#lobby?.status().state === 'started' && this.#first === undefined;
    if (this.isWithHost || isFirstDue) return;
    this.#hasSeenSitting = true;
    this.hasSeenOtherTerms = !hasTerms(sitting, this.#terms);
    if (!sitting.isChange || this.hasSeenOtherTerms) return;
    const offered = this.#confirmation.offer?.sitting;
    if (offered !== undefined) {
      // If the seats change while this person reads a list, the others no longer show its fingerprint.
      if (!(await follows(invitation, offered, certificate, mayCheck))) return;
      this.#confirmation.withdraw();
    }
    const name = seatOf(sitting, store.publicKey)?.name;
    if (name === undefined || sitting.number <= (store.latest?.number ?? 0)) return;
    if (this.#declined.has(listIdOf(invitation, sitting)) || !mayCheck()) return;
    const hasAsked = store.seat.record.names.some((typed) => typed !== '' && readsAlike(typed, name));
    if (hasAsked && couldAdmit(sitting, store.publicKey) && isPlausible(invitation, sitting))
      this.#offer(certificate);
  }

  #offer(certificate: Certificate): void {
    const id = listIdOf(this.#context.invitation, certificate.sitting);
    if (this.#declined.has(id)) return;
    this.#confirmation.ask(certificate, (isAccepted) => {
      if (isAccepted) return this.#onAccepted(certificate);
      if (this.#declined.size >= DECLINED_MAX) this.#declined.clear();
      this.#declined.add(id);
      this.#lastDeclined = certificate;
      return this.#first && this.#offer(this.#first);
    });
  }

  async setName(typed: string): Promise<void> {
    const { store } = this.#context;
    if (this.inLobby !== undefined) return this.#lobby?.setName(typed);
    const name = checkedName(typed);
    if (store.ownSeat !== undefined) throw new LobbyError('started', 'a seat keeps its name');
    await store.saveSeat({ names: [...new Set([name, ...store.seat.record.names])].slice(0, NAMES_MAX) });
    // The person may have declined the true list by mistake.
    this.#declined.clear();
    this.#lastDeclined = undefined;
    if (this.#first && this.#confirmation.offer === undefined) this.#offer(this.#first);
  }

  async start(options: Parameters<Lobby['start']>[0]): Promise<void> {
    const { store, invitation } = this.#context;
    if (store.publicKey !== invitation.host) throw usage('only the host can call `start`');
    checkSize(this.#lobby?.status().seats.length ?? 0);
    if (this.#lobby !== undefined) return this.#lobby.start(options);
    if ((options?.data ?? store.latest?.data) !== store.latest?.data)
      throw new LobbyError('started', 'this table has started, and its data is final');
  }

  /** Before the start, the host turns a guest away. */
  async remove(publicKey: string): Promise<void> {
    const guest = this.#lobby?.status().seats.find((seat) => seat.publicKey === publicKey);
    if (guest !== undefined) await this.#lobby?.remove(guest.member);
  }

  /** Frees a guest's seat in the lobby, or cancels the host's lobby. */
  async leave(): Promise<void> {
    if (this.inLobby !== undefined) await this.#lobby?.leave();
  }

  /** Ends this way. It begins again if the person loses its seat. */
  async close(): Promise<void> {
    const lobby = this.#lobby;
    this.#lobby = undefined;
    this.#first = undefined;
    this.#lastDeclined = undefined;
    this.#refusedAtMs = undefined;
    await lobby?.close();
  }
}

function checkSize(seats: number): void {
  if (seats > TABLE_SEATS_MAX)
    throw new LobbyError('full', `a table has at most ${TABLE_SEATS_MAX} seats, and this lobby has ${seats}`);
}

/** Whether a list that nobody vouches for is fit to be shown to a person, and to define a group. */
function isPlausible(invitation: Invitation, sitting: Sitting): boolean {
  const { seats, seatsMax, result } = sitting;
  if (seatsMax > TABLE_SEATS_MAX || utf8Bytes(result) > RESULT_BYTES_MAX) return false;
  if (result !== '' && decodeResult(result) === undefined) return false;
  const list = { ...sitting, kind: 'list', phase: 'final', removed: [] } as const;
  return flawOf({ ...invitation, host: seats[0]?.publicKey ?? NOBODY }, list) === undefined;
}
