/** What follows from a list of seats: whether it is valid, the names of the members, and the fingerprint. */

import { toBase32 } from '../../base/base32.ts';
import { fromHex } from '../../base/bytes.ts';
import { isWeakKey } from '../../base/crypto/ed25519.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { compactBase32, derive, type Invitation } from './invitation.ts';
import { DATA_BYTES_MAX, encodeMessage, REMOVED_MAX, SEATS_MAX, type SeatList } from './messages.ts';
import { isName, readingsOf } from './names.ts';
import type { Roster, Seat } from './types.ts';

/** The name of a member in the group. The relay reads it, so it is derived from the key alone. */
export function memberOf(publicKey: string): string {
  return compactBase32(derive('member', fromHex(publicKey) as Uint8Array).subarray(0, 10));
}

/** The status is computed after every packet, and a list changes rarely. */
const seatsByList = new WeakMap<SeatList, readonly Seat[]>();

export function seatsOf(list: SeatList | undefined): readonly Seat[] {
  if (list === undefined) return [];
  const seats =
    seatsByList.get(list) ?? list.seats.map((seat) => ({ member: memberOf(seat.publicKey), ...seat }));
  seatsByList.set(list, seats);
  return seats;
}

export function rosterOf({ id }: Invitation, list: SeatList, unanimous = false): Roster {
  const label = unanimous ? 'fingerprint-unanimous' : 'fingerprint';
  // With 160 bits a host cannot find two lists that have one fingerprint.
  const fingerprint = toBase32(derive(label, id, encodeMessage(list)).subarray(0, 20));
  return {
    seats: seatsOf(list).map((seat) => ({ ...seat })),
    data: list.data,
    fingerprint,
    ...(unanimous && { unanimous }),
  };
}

/** Says what is wrong with a list that the host has signed; undefined if a correct host could have made it. */
export function flawOf({ host }: Invitation, list: SeatList): string | undefined {
  const { seats, seatsMax, removed, data } = list;
  if (
    seats.length > seatsMax ||
    seatsMax > SEATS_MAX ||
    removed.length > REMOVED_MAX ||
    utf8Bytes(data) > DATA_BYTES_MAX
  )
    return 'it is too long';
  if (seats[0]?.publicKey !== host) return 'the host has no seat';
  if (!seats.every(({ name }) => isName(name))) return 'a name is invalid';
  if (hasRepeats(seats.flatMap(({ name }) => [...new Set(readingsOf(name))]))) return 'two names read alike';
  if (hasRepeats(seatsOf(list).map(({ member }) => member))) return 'a key has two seats';
  // This check takes milliseconds for each key, and only the keys of the final list are used.
  if (list.phase === 'final' && seats.some(({ publicKey }) => isWeakKey(fromHex(publicKey) as Uint8Array)))
    return 'a key is invalid';
  return undefined;
}

function hasRepeats(texts: readonly string[]): boolean {
  return new Set(texts).size < texts.length;
}
