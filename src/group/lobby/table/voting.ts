/**
 * What this member says in a sitting: its votes, its farewell, its answers to roll calls, and when a game should begin.
 *
 * Invariants:
 * - A vote or a choice is stored before it is sent, and is sent again in each group. So it outlasts a reload and a change of seats.
 * - Silence never frees a seat, since a relay can silence anybody. Only people vote.
 * - A member has one vote for all names that read alike, so no list gets two such names.
 * - Only the order decides. So clocks and `seatsMin` may differ between members.
 */

import { LobbyError } from '../error.ts';
import { lookalikeOf, readsAlike } from '../names.ts';
import { type TableContext, usage } from './context.ts';
import type { HelloCheck } from './hello.ts';
import { Knocks } from './knocks.ts';
import { VOTES_MAX } from './messages.ts';
import type { Presence } from './presence.ts';
import { type Holder, keyAt, NOBODY, type Sitting, thresholdsAt } from './sitting.ts';
import type { SittingGroup } from './sitting-group.ts';
import type { StoredVote } from './table-store.ts';

/** How long a game waits for the rest, once n−f have chosen. */
const GRACE_MS = 20_000;
/** For how long after the sitting in which it was cast a vote is taken along to further ones. */
const VOTE_MS = 600_000;
/** More than the knocks that can be listed at once. */
const SEAT_NAMES_MAX = 256;

/** By typed name. Each status asks for each knock, and a stranger can choose a name whose comparison takes milliseconds. */
const seatNames = new WeakMap<Sitting, Map<string, string>>();

/** What this member has sent since it has opened a group. */
interface Sent {
  readonly group: SittingGroup;
  /** As JSON. */
  votes?: string;
  hasLeft?: boolean;
  rollCall?: number;
  plays?: boolean;
  hasBegun?: boolean;
  /** When it stops waiting for the choices of the others. */
  beginAtMs?: number;
}

/** The votes that a member takes along from one sitting to the next. */
export function votesAfter(
  votes: readonly StoredVote[],
  last: Sitting,
  next: Sitting,
  nowMs: number,
): StoredVote[] {
  const isOpen = ({ name }: Holder): boolean =>
    keyAt(last, name) === keyAt(next, name) && seatNameFor(next, name) === name;
  return votes
    .map((vote) => ({ atMs: nowMs, ...vote }))
    .filter((vote) => Math.abs(nowMs - vote.atMs) < VOTE_MS && isOpen(vote));
}

/** The seat for which somebody with this name asks: the one whose name reads like it, or else a new one. */
export function seatNameFor(sitting: Sitting, typed: string): string {
  const known = seatNames.get(sitting) ?? new Map<string, string>();
  seatNames.set(sitting, known);
  if (known.size >= SEAT_NAMES_MAX) known.clear();
  const name = known.get(typed) ?? findSeatName(sitting, typed);
  known.set(typed, name);
  return name;
}

function findSeatName(sitting: Sitting, typed: string): string {
  return keyAt(sitting, typed) === NOBODY ? (lookalikeOf(typed, NOBODY, sitting.seats) ?? typed) : typed;
}

export class Voting {
  readonly knocks: Knocks;
  readonly #context: TableContext;
  readonly #presence: Presence;
  readonly #currentGroup: () => SittingGroup | undefined;
  /** The codes that this person has approved before their knock was heard. */
  #expected: readonly string[] = [];
  #sent: Sent | undefined;

  constructor(context: TableContext, presence: Presence, currentGroup: () => SittingGroup | undefined) {
    this.#context = context;
    this.#presence = presence;
    this.#currentGroup = currentGroup;
    this.knocks = new Knocks(context, (code, knock) => this.#isWanted(code, knock));
  }

  async ready(plays: boolean): Promise<void> {
    const { store } = this.#context;
    if (typeof plays !== 'boolean') throw usage('`ready` takes true, or false to sit out');
    const games = this.#seated('be ready').games + Number(this.#currentGroup()?.tally.players !== undefined);
    const { choice = { games: -1, plays: false } } = store.record;
    const isNew = games > choice.games || (games === choice.games && plays && !choice.plays);
    if (isNew) await store.save({ choice: { games, plays } });
  }

  async approve(typed: string): Promise<void> {
    const sitting = this.#seated('approve');
    const code = checkedCode(typed);
    const knock = this.knocks.all.get(code);
    if (knock === undefined) {
      this.#expected = [...new Set([...this.#expected, code])].slice(-VOTES_MAX);
      return;
    }
    const name = seatNameFor(sitting, knock.name);
    const tally = this.#currentGroup()?.tally;
    const staying = sitting.seats.filter((seat) => tally?.isGoing(seat.name) !== true);
    if (keyAt(sitting, name) === NOBODY && staying.length >= sitting.seatsMax)
      throw new LobbyError(
        'full',
        `all ${sitting.seatsMax} seats are taken`,
        'try again once somebody has left',
      );
    await this.#vote({ name, publicKey: knock.publicKey, isForAbsence: false });
  }

  async remove(seat: Holder): Promise<void> {
    this.#seated('vote');
    await this.#vote({ name: seat.name, publicKey: NOBODY, isForAbsence: !this.#presence.isPresent(seat) });
  }

  async hearKnock(knock: Holder, isAuthentic: HelloCheck): Promise<void> {
    const code = await this.knocks.hear(knock, isAuthentic);
    if (code === undefined || !this.#expected.includes(code)) return;
    this.#expected = this.#expected.filter((one) => one !== code);
    const name = seatNameFor(this.#seated('approve'), knock.name);
    await this.#vote({ name, publicKey: knock.publicKey, isForAbsence: false });
  }

  /** Drops the votes against absent seats that have returned, and says what is due. */
  async update(): Promise<void> {
    const { store } = this.#context;
    this.knocks.prune();
    const group = this.#currentGroup();
    if (group === undefined || group.tally.isOver) return;
    const connected = group.connected();
    const votes = store.record.votes.filter(
      ({ name, isForAbsence }) => !(isForAbsence && connected.has(name)),
    );
    if (votes.length < store.record.votes.length) await store.save({ votes });
    if (this.#sent?.group !== group) this.#sent = { group };
    this.#sendVotes(this.#sent);
    if (!group.tally.isBreak) return;
    this.#answerRollCall(this.#sent, connected);
    if (!store.record.isConfirmed) return;
    this.#sendChoice(this.#sent);
    this.#beginIfDue(this.#sent);
  }

  #seated(what: string): Sitting {
    const { seatedAt } = this.#context.store;
    if (seatedAt === undefined)
      throw usage(`only a person with a seat at a table that has started can ${what}`);
    return seatedAt;
  }

  #isWanted(code: string, { publicKey }: Holder): boolean {
    const ofOthers = [...(this.#currentGroup()?.tally.votes.values() ?? [])];
    return (
      this.#expected.includes(code) ||
      this.#context.store.record.votes.some((vote) => vote.publicKey === publicKey) ||
      ofOthers.some((votes) => [...votes.values()].includes(publicKey))
    );
  }

  #vote(vote: StoredVote): Promise<void> {
    const { store } = this.#context;
    const others = store.record.votes.filter(({ name }) => !readsAlike(name, vote.name));
    return store.save({ votes: [...others, vote].slice(-VOTES_MAX) });
  }

  /** Also without votes, since that replaces those from before a reload, and shows that a new key takes part. */
  #sendVotes(sent: Sent): void {
    const { record, ownSeat } = this.#context.store;
    const votes = record.votes.map(({ name, publicKey }) => ({ name, publicKey }));
    if (sent.votes !== JSON.stringify(votes)) sent.group.say({ kind: 'votes', votes });
    sent.votes = JSON.stringify(votes);
    if (!record.isLeaving || sent.hasLeft || ownSeat?.isLeaving) return;
    sent.hasLeft = true;
    sent.group.say({ kind: 'farewell' });
  }

  /** Whoever answers late may find that a seat has gone since its own answer. It then asks for another roll call. */
  #answerRollCall(sent: Sent, connected: ReadonlySet<string>): void {
    const { tally } = sent.group;
    const { rollCall, answered } = tally;
    if (!tally.isAnyGoing || sent.rollCall === rollCall) return;
    sent.rollCall = rollCall;
    if (answered.has(this.#context.store.ownSeat?.name ?? '')) return;
    const isOutdated = [...answered].some((name) => !connected.has(name) && !tally.isGoing(name));
    sent.group.say({ kind: 'answer', rollCall: rollCall + Number(isOutdated) });
  }

  #sendChoice(sent: Sent): void {
    const { choice, isLeaving } = this.#context.store.record;
    const chosen = choice?.games === sent.group.sitting.games ? choice.plays : undefined;
    const plays = isLeaving ? false : chosen;
    if (plays === undefined || plays === sent.plays) return;
    sent.plays = plays;
    sent.group.say({ kind: 'choice', plays });
  }

  #beginIfDue(sent: Sent): void {
    const { clock, options } = this.#context;
    const { tally, sitting } = sent.group;
    const choices = [...tally.choices.values()];
    const hasEnough =
      choices.length >= thresholdsAt(sitting).quorum && choices.filter(Boolean).length >= options.seatsMin;
    if (sent.hasBegun || !hasEnough) return;
    sent.beginAtMs ??= clock.nowMs() + GRACE_MS;
    // Without the wait for a roll call, a leaver would have to stay for each game that overtakes a slow phone's answer.
    const isComplete = choices.length === sitting.seats.length && !tally.isAnyGoing;
    if (!isComplete && clock.nowMs() < sent.beginAtMs) return;
    sent.hasBegun = true;
    sent.group.say({ kind: 'begin' });
  }
}

/** Reads a code as people type it: in either case, with any separators, and with letters for the digits that look like them. */
function checkedCode(typed: string): string {
  const plain = typeof typed === 'string' ? typed.toUpperCase().replace(/[\s\p{Pd}]/gu, '') : '';
  const code = plain.replaceAll('O', '0').replace(/[IL]/g, '1');
  if (/^[0-9A-TV-Z]{16}$/.test(code)) return code.replace(/.{4}(?!$)/g, '$&-');
  throw usage(
    'a code has 16 letters and digits',
    "pass the `code` of a knock, or what the newcomer's screen shows",
  );
}
