/**
 * Computes the next sitting from what the seats have said.
 *
 * Invariants:
 * - No seat goes until a quorum of the rest has answered the latest roll call. Otherwise four could become a unanimous three with a
 *   closed tab.
 * - A list depends on at most one key that has never taken part, since newcomers may walk away.
 * - Nothing here differs between engines. So the test for names that read alike is left to the voters.
 */

import type { Invitation } from '../invitation.ts';
import { type Holder, keyAt, listIdOf, NOBODY, type Sitting, seatOf, thresholdsAt } from './sitting.ts';

/** What the seats of a sitting have said, by their names. */
export interface Said {
  /** The seats that have sent anything. */
  readonly speakers: ReadonlySet<string>;
  readonly leavers: ReadonlySet<string>;
  /** For each name that has n−f equal votes, the key for which they are. */
  readonly winners: ReadonlyMap<string, string>;
  /** The seats that have answered the latest roll call. */
  readonly answered: ReadonlySet<string>;
}

/** Returns the seats with which the break ends; undefined if they are still the same. */
export function changedSeats(
  last: Sitting,
  said: Said,
  memberOf: (name: string) => string,
): readonly Holder[] | undefined {
  let seats = remainingSeats(last, said);
  for (const [name, publicKey] of [...said.winners].sort(([one], [other]) => (one < other ? -1 : 1))) {
    const hasSeat = [...last.seats, ...seats].some((seat) => seat.publicKey === publicKey);
    if (publicKey === NOBODY || hasSeat) continue;
    const at = seats.findIndex((seat) => seat.name === name);
    // Two liars can search for names with one hash, and such a list would define no group.
    if (at < 0 && seats.some((seat) => memberOf(seat.name) === memberOf(name))) continue;
    const more =
      at < 0
        ? [...seats, { name, publicKey }]
        : seats.map((seat, index) => (index === at ? { name, publicKey } : seat));
    if (more.length <= last.seatsMax && canDoWithoutNewcomers(last, said, more)) seats = more;
  }
  const isSame = seats.length === last.seats.length && seats.every((seat, at) => seat === last.seats[at]);
  return isSame ? undefined : seats;
}

/** If the rest cannot go on without the leavers, these stay, and can help to free the seats of the silent. */
function remainingSeats(last: Sitting, { winners, leavers, answered }: Said): readonly Holder[] {
  const kept = last.seats.filter(({ name }) => winners.get(name) !== NOBODY);
  const staying = kept.filter(({ name }) => !leavers.has(name));
  const canGoOn = (seats: readonly Holder[]): boolean =>
    seats.filter(({ name }) => answered.has(name)).length >= thresholdsAt(last, seats.length).quorum;
  return [staying, kept].find(canGoOn) ?? last.seats;
}

function canDoWithoutNewcomers(last: Sitting, said: Said, seats: readonly Holder[]): boolean {
  return seats.filter((seat) => hasTakenPart(last, said, seat)).length >= provenMin(last, seats.length);
}

/** How many of `n` keys have taken part before, at least, in any list but the first. */
export function provenMin(sitting: Sitting, n: number): number {
  return Math.min(n - 1, thresholdsAt(sitting, n).quorum);
}

function hasTakenPart(last: Sitting, { speakers }: Said, { publicKey }: Holder): boolean {
  const seat = seatOf(last, publicKey);
  return seat !== undefined && (!seat.isAwaited || speakers.has(seat.name));
}

/** A sitting ends either with other seats, or with the result of a game. */
export function successorOf(
  invitation: Invitation,
  last: Sitting,
  said: Said,
  end: { readonly seats: readonly Holder[] } | { readonly result: string },
): Sitting {
  const isChange = 'seats' in end;
  return {
    ...last,
    number: last.number + 1,
    games: last.games + Number(!isChange),
    isChange,
    origin: listIdOf(invitation, last),
    seats: (isChange ? end.seats : last.seats).map(({ name, publicKey }) => ({
      publicKey,
      name,
      isAwaited: !hasTakenPart(last, said, { name, publicKey }),
      isLeaving: said.leavers.has(name) && keyAt(last, name) === publicKey,
    })),
    result: isChange ? last.result : end.result,
  };
}
