// The last carries that this device has counted or accepted. Whoever offers a list chooses its carry, so the check compares them.
// See `docs/design/guarantees.md#the-carry`.
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { widerReadingsOf } from '../../group/lobby/names.ts';
import { standingsAt } from '../table/board.ts';
import type { Seat } from '../table/seat.ts';
import { holdingsOf } from '../table/standings.ts';
import {
  afterChoosing,
  afterCounting,
  currentOf,
  itemWith,
  type KnownTable,
  parseTables,
  sharePeople,
} from './known-tables.ts';

/** Of a name's hash. Two that agree by chance cause only a warning. */
const PERSON_DIGITS = 6;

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

/** A name counts by all that it resembles, or a loser could part two tables by one letter. */
function knownAt(seat: Seat, text: string): KnownTable {
  const { seats, member } = seat.status();
  const own = seats.find((one) => one.member === member)?.name;
  const names = new Set([...seats, ...(standingsAt(seat)?.rows ?? [])].map(({ name }) => name));
  const readings = new Set([...names].filter((name) => name !== own).flatMap(widerReadingsOf));
  const people = [...readings].map((reading) => hashOf(reading).slice(0, PERSON_DIGITS));
  return { carry: hashOf(text), invitation: hashOf(seat.invitation), people };
}

function readItem(seat: Seat): string | null {
  try {
    return localStorage.getItem(itemOf(seat));
  } catch {
    // The person is then asked about every carry.
    return null;
  }
}

/**
 * Notes the carry of a list that this person has accepted, and each later one. If the device has moved on from this table, it returns
 * the function by which the person comes back to it.
 */
export function useWitnessedCarry(seat: Seat): (() => void) | undefined {
  const { state, fingerprint, games } = seat.status();
  const isSeated = state === 'break' || state === 'playing';
  // A leaver still counts the game that it gives up. But it may hold a list that it has never accepted.
  const isCounted = isSeated || (state === 'leaving' && seat.state.hasSat && !seat.state.isDoubtful);
  const text = isCounted ? carryTextAt(seat) : undefined;
  // The names change only with the list or a game.
  const here = useMemo(
    () => (text === undefined ? undefined : knownAt(seat, text)),
    [seat, text, fingerprint, games],
  );
  const { choice } = seat.state;
  const choiceBefore = useRef(choice);
  const hasFailed = useRef(false);
  const [, setTaps] = useState(0);
  const stored = parseTables(readItem(seat));
  let tables = here ? afterCounting(stored, here) : stored;
  // A seat outlasts a move to a new table. So a loser could bring the others back to old values, without any check of a list.
  const isCurrent = currentOf(tables).some(({ invitation }) => invitation === here?.invitation);
  const isChosen = seat.state.isCarryAccepted === true || (isCurrent && choice !== choiceBefore.current);
  if (here && isChosen)
    tables = afterChoosing(
      stored,
      here,
      text === '' ? [] : stored.filter(({ carry }) => carry === here.carry),
    );
  useLayoutEffect(() => {
    choiceBefore.current = choice;
    if (here === undefined) return;
    try {
      if (itemWith(tables) !== itemWith(stored)) localStorage.setItem(itemOf(seat), itemWith(tables));
      seat.state.isCarryAccepted = false;
    } catch (error) {
      if (!hasFailed.current) console.warn(error);
      hasFailed.current = true;
    }
  });
  if (here === undefined || isCurrent || isChosen) return undefined;
  return () => {
    seat.state.isCarryAccepted = true;
    setTaps((taps) => taps + 1);
  };
}

/** `none` says that this table has no carry, and `dropped` that the last one had, or the last with any of these people. */
export type CarryVerdict = 'none' | 'dropped' | 'same' | 'different' | 'unknown';

export function verdictOnCarry(seat: Seat): CarryVerdict {
  const text = carryTextAt(seat);
  const here = knownAt(seat, text);
  const current = currentOf(parseTables(readItem(seat)));
  const hasCounted = current.some(
    (one, at) => one.carry !== hashOf('') && (at === 0 || sharePeople(one, here)),
  );
  if (text === '') return hasCounted ? 'dropped' : 'none';
  const last = current.find((one) => one.carry === here.carry || sharePeople(one, here));
  if (last?.carry === here.carry) return 'same';
  return hasCounted ? 'different' : 'unknown';
}
