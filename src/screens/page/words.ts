// What the screens say about people and standings, as plain text.

import { rowsAt } from '../table/board.ts';
import { isGameOn, presenceAt } from '../table/presence.ts';
import type { Seat } from '../table/seat.ts';
import { readWins } from '../table/standings.ts';
import type { Texts } from '../texts/english.ts';
import { type People, YOU } from '../texts/grammar.ts';

/** Marks a name, so that one in a right-to-left script does not reorder the sentence. See `text.ts`. */
export const isolated = (name: string): string => `\u2068${name}\u2069`;

/** The names of members. This person is `YOU`. */
export const peopleOf = (seat: Seat, members: readonly string[]): People =>
  members.map((member) => (member === seat.status().member ? YOU : isolated(seat.nameOf(member))));

/** Joins those that are there. */
export const sentences = (t: Texts, ...parts: readonly (string | false | undefined)[]): string =>
  parts.filter(Boolean).join(t.space);

/** Such as "Anna 2 and Ben 1"; empty if nobody has won. */
export function winsAt(seat: Seat): string {
  const t = seat.texts;
  const { data, result } = seat.status();
  return t.list(readWins(data, result).map(({ name, wins }) => t.winsOf(isolated(name), wins)));
}

/** Says why the game does not move, if the group knows. */
export function delayOf(seat: Seat): string | undefined {
  const { awaited, halt } = presenceAt(seat);
  if (seat.status().waitingFor === 'relay') return undefined;
  return awaited.length > 0 && halt === undefined ? seat.texts.delayedBy(peopleOf(seat, awaited)) : undefined;
}

/** Who has given up the running game or the last; empty if nobody has. After the last move it no longer counts. */
export function resignationsAt(seat: Seat): string {
  const t = seat.texts;
  const { games, member } = seat.status();
  const { about, gaveUp = [], standings } = seat.state;
  const isOn = isGameOn(seat);
  if (about?.number !== (isOn ? games + 1 : games)) return '';
  const rows = isOn ? (standings?.rows ?? []) : rowsAt(seat);
  const quitters = about.seats
    .filter((one) => gaveUp.includes(one.member))
    .filter(({ name }) => !rows.some((row) => row.name === name && row.last?.hasWon));
  const names = quitters.map((one) => (one.member === member ? YOU : isolated(one.name)));
  if (names.length === 0) return '';
  const isNeeded = isOn && names.includes(YOU) && !seat.state.isLeaving;
  return sentences(t, t.gaveUp(names), isNeeded && t.stay);
}

/** Who has left during the running game; empty if nobody has. Their pages help until its end. */
export function departuresAt(seat: Seat): string {
  const { seats, member } = seat.status();
  const leavers = seats.filter((one) => one.isLeaving && one.member !== member).map((one) => one.member);
  return isGameOn(seat) && leavers.length > 0 ? seat.texts.left(peopleOf(seat, leavers)) : '';
}

/** What stands beside a member's name. */
export function noteOn(seat: Seat, member: string | undefined): string {
  const t = seat.texts;
  const { seats, member: viewer } = seat.status();
  const own = seats.find((one) => one.member === member);
  if (own === undefined) return t.noteLeft;
  const isPlaying = isGameOn(seat);
  const notes = [
    own.isConfirming && t.noteChecking,
    own.hasDeclined && t.noteDeclined,
    presenceAt(seat).away.includes(own.member) && t.noteAway,
    own.isLeaving && t.noteLeaving,
    (isPlaying ? own.plays !== true : own.plays === false) && t.noteSitsOut,
    !isPlaying && own.plays && t.noteReady,
  ];
  return [member === viewer && t.noteYou, notes.find(Boolean)].filter(Boolean).join(t.comma);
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
  return changeText(seat.texts, namesIn([...gone, ...moved]), namesIn(come), seat.state.leavers);
}

/** A name in both lists has changed devices, unless it is one of the `leavers`. */
export function changeText(
  t: Texts,
  gone: readonly string[],
  come: readonly string[],
  leavers: readonly string[] = [],
): string {
  const say = (names: readonly string[], text: (people: People) => string): string | false =>
    names.length > 0 && text([...new Set(names.map(isolated))]);
  const back = come.filter((name) => leavers.includes(name));
  const moved = come.filter((name) => gone.includes(name) && !back.includes(name));
  const left = gone.filter((name) => !come.includes(name));
  const fresh = come.filter((name) => !moved.includes(name) && !back.includes(name));
  return sentences(
    t,
    say(left, t.left),
    say(fresh, t.joined),
    say(back, t.back),
    say(moved, t.changedDevices),
  );
}
