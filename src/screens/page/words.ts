// What any game's page says about people and standings, as plain text for `Prose`.
import type { Seat } from '../seat.ts';
import { type Row, readStandings } from '../standings.ts';
import { presenceAt } from './presence.ts';

export const STOPPED = 'The game has stopped';

/** Isolates a name, so that one in a right-to-left script does not reorder the sentence. */
export const isolated = (name: string): string => `\u2068${name}\u2069`;

export const joined = (parts: readonly string[]): string => new Intl.ListFormat('en').format(parts);

/** `viewer` is called "you". */
export const listOf = (seat: Seat, members: readonly string[], viewer?: string): string =>
  joined(members.map((member) => (member === viewer ? 'you' : isolated(seat.nameOf(member)))));

export const winsText = (wins: number): string => `${wins} ${wins === 1 ? 'win' : 'wins'}`;

export function sentence(text: string): string {
  return text.replace(/^./, (first) => first.toUpperCase()).replace(/[^.]$/, '$&.');
}

/** Says why the game does not move, if the group knows. */
export function delayOf(seat: Seat): string | undefined {
  const { awaited, halt } = presenceAt(seat);
  return awaited.length > 0 && halt === undefined ? `Waiting for ${listOf(seat, awaited)}` : undefined;
}

/** What stands beside a member's name. */
export function noteOn(seat: Seat, member: string | undefined, viewer?: string): string {
  const { state, seats } = seat.status();
  const own = seats.find((one) => one.member === member);
  if (own === undefined) return 'has left';
  const notes = [
    own.isConfirming && 'checking the code',
    presenceAt(seat).away.includes(own.member) && 'away',
    own.isLeaving && 'leaving',
    (state === 'playing' ? own.plays !== true : own.plays === false) && 'sits out',
    state === 'break' && own.plays && 'ready',
  ];
  return [member === viewer && 'you', notes.find(Boolean)].filter(Boolean).join(', ');
}

/** The standings as the table has agreed on them, with a row for each seat. A former player has no `member`. */
export function rowsAt(seat: Seat): (Row & { readonly member?: string })[] {
  const { data, result, seats } = seat.status();
  const rows = readStandings(seat.terms.rules, data, result)?.rows ?? [];
  const newcomers = seats.filter(({ name }) => !rows.some((row) => row.name === name));
  return [...rows, ...newcomers.map(({ name }) => ({ name, wins: 0 }))]
    .map((row: Row) => ({ ...row, member: seats.find(({ name }) => name === row.name)?.member }))
    .filter(({ member, wins }) => member !== undefined || wins > 0);
}

export function winnersText(winners: readonly { name: string; member?: string }[], viewer?: string): string {
  if (winners.length === 0) return 'Before the first game';
  if (viewer !== undefined && winners.every(({ member }) => member === viewer)) return 'You win!';
  return `${joined(winners.map(({ name }) => isolated(name)))} ${winners.length === 1 ? 'wins' : 'win'}`;
}
