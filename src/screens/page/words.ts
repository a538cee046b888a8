// What the screens say about people and standings, as plain text.

import { rowsAt } from '../table/board.ts';
import { isGameOn, presenceAt } from '../table/presence.ts';
import type { Seat } from '../table/seat.ts';
import { readWins } from '../table/standings.ts';

/** Marks a name, so that one in a right-to-left script does not reorder the sentence. See `text.ts`. */
export const isolated = (name: string): string => `\u2068${name}\u2069`;

export const joined = (parts: readonly string[]): string => new Intl.ListFormat('en').format(parts);

/** `viewer` is called "you". */
export const listOf = (seat: Seat, members: readonly string[], viewer?: string): string =>
  joined(members.map((member) => (member === viewer ? 'you' : isolated(seat.nameOf(member)))));

/** As `listOf`, where more than three names would push something else off the screen. */
export const fewOf = (seat: Seat, members: readonly string[]): string =>
  members.length > 3 ? `${members.length} players` : listOf(seat, members, seat.status().member);

export const countOf = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

export function sentence(text: string): string {
  return text.replace(/^./, (first) => first.toUpperCase()).replace(/[^.!?]$/, '$&.');
}

/** Such as "Anna 2 and Ben 1"; empty if nobody has won. */
export function winsAt(seat: Seat): string {
  const { data, result } = seat.status();
  return joined(readWins(data, result).map(({ name, wins }) => `${isolated(name)} ${wins}`));
}

/** Says why the game does not move, if the group knows. */
export function delayOf(seat: Seat): string | undefined {
  const { awaited, halt } = presenceAt(seat);
  if (seat.status().waitingFor === 'relay') return undefined;
  return awaited.length > 0 && halt === undefined ? `Waiting for ${fewOf(seat, awaited)}` : undefined;
}

/** Who has given up the running game or the last; empty if nobody has. After the last move it no longer counts. */
export function resignationsAt(seat: Seat): string {
  const { games, member } = seat.status();
  const { about, gaveUp = [], standings } = seat.state;
  const isOn = isGameOn(seat);
  if (about?.number !== (isOn ? games + 1 : games)) return '';
  const rows = isOn ? (standings?.rows ?? []) : rowsAt(seat);
  const quitters = about.seats
    .filter((one) => gaveUp.includes(one.member))
    .filter(({ name }) => !rows.some((row) => row.name === name && row.last?.hasWon));
  const names = quitters.map((one) => (one.member === member ? 'you' : isolated(one.name)));
  if (names.length === 0) return '';
  const isNeeded = isOn && names.includes('you') && !seat.state.isLeaving;
  const stay = isNeeded ? ' Keep this page open: the others need it.' : '';
  return (
    sentence(`${joined(names)} ${names.length > 1 || names[0] === 'you' ? 'have' : 'has'} given up`) + stay
  );
}

/** What stands beside a member's name. */
export function noteOn(seat: Seat, member: string | undefined): string {
  const { seats, member: viewer } = seat.status();
  const own = seats.find((one) => one.member === member);
  if (own === undefined) return 'has left';
  const isPlaying = isGameOn(seat);
  const notes = [
    own.isConfirming && 'checking the code',
    own.hasDeclined && 'seems to have said no',
    presenceAt(seat).away.includes(own.member) && 'away',
    own.isLeaving && 'leaving',
    (isPlaying ? own.plays !== true : own.plays === false) && 'sits out',
    !isPlaying && own.plays && 'ready',
  ];
  return [member === viewer && 'you', notes.find(Boolean)].filter(Boolean).join(', ');
}

/** Who has gone or come since the last game; empty if nobody has. After a reload, the standings still tell which players are gone. */
export function changeOf(seat: Seat): string {
  const { seats } = seat.status();
  const before = seat.state.seatsBefore ?? seats;
  const seatOf = (list: typeof before, name: string): string | undefined =>
    list.find((one) => one.name === name)?.publicKey;
  const former = [...before, ...rowsAt(seat).filter(({ last }) => last !== undefined)];
  const come = seats.filter(({ name, publicKey }) => seatOf(before, name) !== publicKey);
  const gone = former.filter(({ name }) => seatOf(seats, name) === undefined);
  const moved = come.filter(({ name }) => seatOf(before, name) !== undefined);
  const namesIn = (people: readonly { readonly name: string }[]): string[] => people.map(({ name }) => name);
  return changeText(namesIn([...gone, ...moved]), namesIn(come));
}

/** A name in both lists has changed devices. */
export function changeText(gone: readonly string[], come: readonly string[]): string {
  function say(people: readonly string[], what: string): string[] {
    const names = [...new Set(people.map(isolated))];
    return names.length === 0 ? [] : [`${joined(names)} ${names.length === 1 ? 'has' : 'have'} ${what}.`];
  }
  const moved = come.filter((name) => gone.includes(name));
  const left = gone.filter((name) => !moved.includes(name));
  const fresh = come.filter((name) => !moved.includes(name));
  return [...say(left, 'left'), ...say(fresh, 'joined'), ...say(moved, 'changed devices')].join(' ');
}
