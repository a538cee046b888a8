// What the page says when a table cannot go on as usual, and the ways to a new one.
import { useState } from 'react';
import type { Seat } from '../seat.ts';
import { Action, delayOf, listOf, useHasLasted } from './parts.tsx';

/** Leaves this table for another one, or without an invitation for a new one. */
export type GoTo = (invitation?: string) => Promise<void>;

interface Props {
  readonly seat: Seat;
  readonly goTo: GoTo;
}

/** A reload or a change of network takes less than this. */
const PAUSE_MS = 15_000;
/** Players connect only once they have checked the list, which takes longer. */
const ARRIVAL_MS = 90_000;
/** Far longer than a page computes for one step. The time to think does not count. */
const STALL_MS = 30_000;

/** `isOver` says that the latest game has a result. */
export function Notices({ seat, isOver, goTo }: Props & { isOver: boolean }) {
  const { isDisputed, isClosed } = seat.state;
  const { away, left, isPaused, isDeserted } = seat.missing();
  const [haveArrived, setArrived] = useState(false);
  if (!isPaused && !haveArrived) setArrived(true);
  const isLongPause = useHasLasted(isPaused, haveArrived ? PAUSE_MS : ARRIVAL_MS);
  let halt: string | undefined;
  if (isDeserted) {
    const outcome = isOver ? 'for another game' : 'to finish this game, unless somebody returns';
    halt = `${listOf(seat, left)} ${left.length === 1 ? 'has' : 'have'} left. Too few players remain ${outcome}.`;
  } else if (isClosed) halt = isOver ? undefined : 'This table cannot go on.';
  else if (isLongPause)
    halt = `No connection to ${listOf(seat, away)}. The table waits until enough players are here, with their screens on.`;
  if (halt === undefined && !isDisputed) return null;
  return (
    <section id="notices">
      {isDisputed && (
        <p role="alert">
          The pages disagree, and cannot tell which is right. This page shows what it has counted.
        </p>
      )}
      {halt && <p role="alert">{halt}</p>}
      {!isOver && <NewTables seat={seat} goTo={goTo} />}
    </section>
  );
}

/** Offers a way out of a unanimous table if a player stays connected, but withholds its part. `Notices` covers players who are away. */
export function Stall({ seat, goTo }: Props) {
  const needsAll = seat.state.group?.status().unanimous === true;
  const isWaiting = needsAll && !seat.missing().isPaused && delayOf(seat) !== undefined;
  if (!useHasLasted(isWaiting, STALL_MS)) return null;
  return (
    <section>
      <p role="alert">
        The game needs every player's page, and one does not answer. You can wait, or begin again.
      </p>
      <NewTables seat={seat} goTo={goTo} />
    </section>
  );
}

export function NewTables({ seat, goTo }: Props) {
  const moved = [...(seat.state.farewells ?? [])].filter(([, invitation]) => invitation !== undefined);
  return (
    <>
      {moved.map(([member, invitation]) => (
        <Action key={member} run={() => goTo(invitation)}>
          Follow {listOf(seat, [member])} to a new table
        </Action>
      ))}
      <Action run={() => goTo()}>Open a new table</Action>
      {seat.missing().isPaused && <small>Send its link to the others: this table cannot pass it on.</small>}
    </>
  );
}
