/** Tells the screens what a person without a seat has learnt at the door. Anybody with the link can forge all of it. */

import type { DoorList, DoorView } from './checks.ts';
import type { Joining } from './joining.ts';
import { keyAt, NOBODY, type Sitting, seatOf, thresholdsAt } from './sitting.ts';
import type { TableStore } from './table-store.ts';
import { seatNameFor } from './voting.ts';

export function doorViewOf(joining: Joining, store: TableStore, refusals: number): DoorView {
  const { shown, obstacle } = joining;
  return { obstacle, list: shown && { ...doorListOf(shown, joining, store), refusals } };
}

function doorListOf(
  sitting: Sitting,
  joining: Joining,
  { typedName, publicKey }: TableStore,
): Omit<DoorList, 'refusals'> {
  const { data, result, seats, seatsMax } = sitting;
  const name = seatNameFor(sitting, typedName);
  const { isUnanimous, quorum } = thresholdsAt(sitting);
  return {
    latest: result || data,
    seatsMax,
    hasOtherTerms: !joining.hasOwnTerms(sitting),
    isUnanimous,
    size: seats.length,
    spare: seats.length - quorum,
    isFull: seats.filter(({ isLeaving }) => !isLeaving).length >= seatsMax,
    replaces: keyAt(sitting, name) === NOBODY ? undefined : name,
    isSeated: seatOf(sitting, publicKey) !== undefined,
  };
}
