// The last carry that this device has counted or accepted. Whoever offers a list chooses its carry, so the check compares the two.
// See `docs/design/guarantees.md#the-carry`.
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { standingsAt } from '../table/board.ts';
import type { Seat } from '../table/seat.ts';
import { holdingsOf } from '../table/standings.ts';

const itemOf = ({ terms, place }: Seat): string => `quorumcast/carry/1 ${terms.version} ${place.profile}`;

/** It is synchronous, so that no Yes is offered before the comparison. */
const hashOf = (text: string): string => bytesToHex(sha256(utf8ToBytes(text)));

/** The carry with the names that the standings keep beside it; empty if the table has none. */
export function carryTextAt(seat: Seat): string {
  const { rows = [], carry } = standingsAt(seat) ?? {};
  if (carry === undefined) return '';
  // A name that has only wins counts too, since it can take the room of an absent owner.
  const kept = carry.hasMembers ? holdingsOf(rows) : [];
  kept.sort((one, other) => (one.name < other.name ? -1 : 1));
  return JSON.stringify([
    carry,
    kept.map((row) => (row.carry === undefined ? [row.name] : [row.name, row.carry])),
  ]);
}

/** The hashes of a carry and of its table's invitation; empty if there are none. */
function readItem(seat: Seat): readonly string[] {
  try {
    return localStorage.getItem(itemOf(seat))?.split(' ') ?? [];
  } catch {
    // The person is then asked about every carry.
    return [];
  }
}

/**
 * Notes the carry of a list that this person has accepted, and each later one. If the device's last carry is another table's and
 * differs, it notes nothing, and returns the function by which the person accepts this one.
 */
export function useWitnessedCarry(seat: Seat): (() => void) | undefined {
  const { state } = seat.status();
  const isSeated = state === 'break' || state === 'playing';
  // A leaver still counts the game that it gives up. But it may hold a list that it has never accepted.
  const isCounted = isSeated || (state === 'leaving' && seat.state.hasSat && !seat.state.isDoubtful);
  const text = isCounted ? carryTextAt(seat) : undefined;
  const hash = text === undefined ? undefined : hashOf(text);
  const table = hashOf(seat.invitation);
  const [last, lastTable = table] = readItem(seat);
  const { choice } = seat.state;
  const choiceBefore = useRef(choice);
  const [, setTaps] = useState(0);
  // A seat outlasts a move to a new table. So a loser could bring the others back to old values, without any check of a list.
  // Only a tap returns to such a table. A result would not do, since a liar can release it in a tab that has stayed open.
  const hasReturned = hash === last && choice !== choiceBefore.current;
  const isLatest = lastTable === table || hasReturned || seat.state.isCarryAccepted === true;
  useLayoutEffect(() => {
    choiceBefore.current = choice;
    if (hash === undefined || !isLatest) return;
    try {
      if (text !== '' || readItem(seat).length > 0) localStorage.setItem(itemOf(seat), `${hash} ${table}`);
      seat.state.isCarryAccepted = false;
    } catch (error) {
      console.warn(error);
    }
  }, [seat, text, hash, table, isLatest, choice]);
  if (hash === undefined || isLatest || hash === last) return undefined;
  return () => {
    seat.state.isCarryAccepted = true;
    setTaps((taps) => taps + 1);
  };
}

/** `none` says that neither this table nor the last has a carry, and `dropped` that only the last has. */
export type CarryVerdict = 'none' | 'dropped' | 'same' | 'different' | 'unknown';

export function verdictOnCarry(seat: Seat): CarryVerdict {
  const text = carryTextAt(seat);
  const [last = hashOf('')] = readItem(seat);
  if (last === hashOf(text)) return text === '' ? 'none' : 'same';
  if (text === '') return 'dropped';
  return last === hashOf('') ? 'unknown' : 'different';
}
