// The last carry that this device has counted or accepted. Whoever offers a list chooses its carry, so the check compares the two.
// See `docs/design/guarantees.md#the-carry`.
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { standingsAt } from '../table/board.ts';
import type { Seat } from '../table/seat.ts';

const itemOf = ({ terms, place }: Seat): string => `quorumcast/carry/1 ${terms.version} ${place.profile}`;

/** It is synchronous, so that no Yes is offered before the comparison. */
const hashOf = (text: string): string => bytesToHex(sha256(utf8ToBytes(text)));

/** The carry with the names of its owners, whatever their wins; empty if the table has none. */
export function carryTextAt(seat: Seat): string {
  const { rows = [], carry } = standingsAt(seat) ?? {};
  if (carry === undefined) return '';
  const owners = rows.filter((row) => row.carry !== undefined);
  owners.sort((one, other) => (one.name < other.name ? -1 : 1));
  return JSON.stringify([carry, owners.map((row) => [row.name, row.carry])]);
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

/** Notes the carry of a list that this person has accepted, and each later one. */
export function useWitnessedCarry(seat: Seat): void {
  const { state } = seat.status();
  const isSeated = state === 'break' || state === 'playing';
  // A leaver still counts the game that it gives up. But it may hold a list that it has never accepted.
  const isCounted = isSeated || (state === 'leaving' && seat.state.hasSat && !seat.state.isDoubtful);
  const text = isCounted ? carryTextAt(seat) : undefined;
  const isReopened = useRef(state !== 'unnamed' && state !== 'knocking');
  if (seat.state.check !== undefined) isReopened.current = false;
  useLayoutEffect(() => {
    if (text === undefined) return;
    const table = hashOf(seat.invitation);
    const [last, lastTable = table] = readItem(seat);
    // A look at an abandoned table must not make its old values the last ones.
    const isOld = isReopened.current && lastTable !== table;
    isReopened.current = false;
    if (isOld || (text === '' && last === undefined)) return;
    try {
      localStorage.setItem(itemOf(seat), `${hashOf(text)} ${table}`);
    } catch (error) {
      console.warn(error);
    }
  }, [seat, text]);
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
