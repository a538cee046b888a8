/**
 * Decides which lists a person without a seat is offered, and whom that person must hear before it accepts one.
 *
 * Invariants:
 * - Nobody has accepted a first list, so any of its seats may be invented. Everybody on it must be heard.
 * - A later list is offered to at most f of its seats, or to one. So a person who leaves out f seats, and hears f liars, still hears a
 *   correct member who was not offered the list, but holds it.
 */

import { bytesEqual } from '../../../base/bytes.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import type { Invitation } from '../invitation.ts';
import { flawOf } from '../roster.ts';
import type { Admission } from './checks.ts';
import { decodeResult, RESULT_BYTES_MAX } from './result.ts';
import { provenMin } from './seating.ts';
import {
  encodeSitting,
  firstSitting,
  NOBODY,
  type Sitting,
  seatOf,
  TABLE_SEATS_MAX,
  thresholdsAt,
} from './sitting.ts';

/**
 * Undefined unless a true table could bring in this key like that. A list with a past needs seats that have taken part, and their
 * people know whether they have. So a liar cannot get everybody to accept one invented result, with equal fingerprints.
 */
export function admissionTo(
  { host }: Pick<Invitation, 'host'>,
  sitting: Sitting,
  publicKey: string,
): Admission | undefined {
  const { seats, seatsMax, number } = sitting;
  const own = seatOf(sitting, publicKey);
  if (own === undefined || !own.isAwaited || own.isLeaving) return undefined;
  if (number === 1) {
    const isFirst = bytesEqual(
      encodeSitting(sitting),
      encodeSitting(firstSitting(sitting, seatsMax, sitting)),
    );
    return isFirst && seats[0]?.publicKey === host ? { isStart: true, unheardMax: 0 } : undefined;
  }
  if (seats.filter(({ isAwaited }) => !isAwaited).length < provenMin(sitting, seats.length)) return undefined;
  return { isStart: false, unheardMax: seats.length - thresholdsAt(sitting).quorum };
}

/** Whether a list that nobody vouches for is fit to be shown to a person, and to define a group. This takes milliseconds for each seat. */
export function isPlausible(invitation: Invitation, sitting: Sitting): boolean {
  const { seats, seatsMax, result } = sitting;
  if (seatsMax > TABLE_SEATS_MAX || utf8Bytes(result) > RESULT_BYTES_MAX) return false;
  if (result !== '' && decodeResult(result) === undefined) return false;
  const list = { ...sitting, kind: 'list', phase: 'final', removed: [] } as const;
  return flawOf({ ...invitation, host: seats[0]?.publicKey ?? NOBODY }, list) === undefined;
}
