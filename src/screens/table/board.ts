// What a game's board learns of its table.
import { isGameOn, presenceAt } from './presence.ts';
import type { Seat } from './seat.ts';
import { type Row, readStandings, type Standings, standingsBefore } from './standings.ts';
import type { Board } from './types.ts';

/** The standings from which the next game would go on, or the running one has. */
export function standingsAt({ status, terms }: Seat): Standings | undefined {
  const { games, data, result } = status();
  return standingsBefore(terms.version, { number: games + 1, data }, result);
}

/** The standings as the table has agreed on them, with a row for each seat. A former player has no `member`. */
export function rowsAt(seat: Seat): (Row & { readonly member: string | undefined })[] {
  const { data, result, seats } = seat.status();
  const rows = readStandings(seat.terms.version, data, result)?.rows ?? [];
  const newcomers = seats.filter(({ name }) => !rows.some((row) => row.name === name));
  return [...rows, ...newcomers.map(({ name }) => ({ name, wins: 0 }))]
    .map((row: Row) => ({ ...row, member: seats.find(({ name }) => name === row.name)?.member }))
    .filter(({ member, wins, last }) => member !== undefined || wins > 0 || last !== undefined);
}

export function boardOf(seat: Seat): Board {
  const { games, member } = seat.status();
  const { about, view, move, standings, isDoubtful } = seat.state;
  const { away, spare, halt } = presenceAt(seat);
  const isOn = isGameOn(seat);
  const isCurrent = about?.number === (isOn ? games + 1 : games);
  const isPlaying = isOn && !(isCurrent && standings);
  const open = isCurrent && isPlaying ? move : undefined;
  return {
    // In a break, a view of a game whose end this page has missed would mislead.
    view: isCurrent && (isPlaying || standings) ? view : undefined,
    // Without enough players, nobody's time runs out.
    move: open && away.length > spare ? { ...open, dueAt: undefined } : open,
    member,
    isPlaying,
    isStopped: halt !== undefined,
    standings: (isDoubtful ? [] : rowsAt(seat)).map(({ name, member, wins, last }) => {
      return { name, member, isAway: member !== undefined && away.includes(member), wins, last };
    }),
    nameOf: (member) => about?.seats.find((one) => one.member === member)?.name ?? seat.nameOf(member),
  };
}

/** The board from which the scene for watchers is made. A player's own move may still be sealed. */
export function publicBoardOf(seat: Seat): Board {
  const board = boardOf(seat);
  return {
    ...board,
    member: undefined,
    move: board.move && { ...board.move, answer: undefined, own: undefined },
  };
}
