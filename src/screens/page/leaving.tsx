// The ways out of a game and of a table.
import type { Seat } from '../seat.ts';
import { removableAt, Settled } from './break.tsx';
import { Action, useHasLasted } from './parts.tsx';
import { presenceAt } from './presence.ts';
import { listOf, sentence } from './words.ts';

/** An ordinary farewell takes less than this. */
const FAREWELL_MS = 4_000;

function warningAt(seat: Seat): string | undefined {
  const { state, unanimous } = seat.status();
  const isPlayer = state === 'playing' && seat.state.giveUp?.answer !== undefined;
  if (unanimous && isPlayer) return 'Give up this game, and leave the table?';
  if (seat.state.hasSat) return 'Leave this table? To come back, you must ask the others to let you in.';
  return seat.isHost && state === 'seated' ? 'Leave, and close this table for everybody?' : undefined;
}

export function Exits({ seat }: { seat: Seat }) {
  const { giveUp, error } = seat.state;
  const mayGiveUp = seat.status().state === 'playing' && giveUp?.answer !== undefined && !error;
  function leave(): Promise<void> | undefined {
    const warning = warningAt(seat);
    return warning === undefined || confirm(warning) ? seat.leave() : undefined;
  }
  return (
    <div className="row exits">
      {mayGiveUp && (
        <Action
          look="quiet"
          run={() => confirm('Give up this game? You keep your seat.') && giveUp.answer?.(true)}
        >
          Give up
        </Action>
      )}
      <Action look="quiet" run={leave}>
        Leave
      </Action>
    </div>
  );
}

/** A player who is connected can hold up every game and every farewell too. Enough votes of the others free that seat. */
export function VoteOut({ seat }: { seat: Seat }) {
  const { state, seats, member = '' } = seat.status();
  const { away, spare } = presenceAt(seat);
  const connected = seats.filter(
    (one) => one.member !== member && (one.isConfirming || !away.includes(one.member)),
  );
  if ((state !== 'break' && state !== 'leaving') || spare === 0 || away.length > spare) return null;
  return (
    <details>
      <summary>Vote somebody out</summary>
      <section>
        <small>{`It takes the votes of ${seats.length - spare} players. You cannot take yours back.`}</small>
        {connected.map((one) => (
          <Settled
            key={`${one.member} of ${connected.length}`}
            disabled={one.against.includes(member)}
            run={() => seat.remove(one.member)}
          >
            {`Vote out ${listOf(seat, [one.member])}`}
          </Settled>
        ))}
      </section>
    </details>
  );
}

/** A seat becomes free only in a break in which enough others answer. */
export function Leaving({ seat }: { seat: Seat }) {
  const { reason, unanimous } = seat.status();
  const absent = removableAt(seat);
  const isSlow = useHasLasted(true, FAREWELL_MS);
  async function freeSeats(): Promise<void> {
    for (const member of absent) await seat.remove(member);
  }
  return (
    <section id="leaving">
      <h2>Leaving the table…</h2>
      <p>Keep this page open until your seat is free. The others need it until then.</p>
      {isSlow && (
        <>
          <p role="status" className="note">
            {sentence(reason || 'the others have not yet answered')}
          </p>
          {absent.length > 0 && (
            <Action look="main" run={freeSeats}>
              {`Leave, and free the ${absent.length === 1 ? 'seat' : 'seats'} of ${listOf(seat, absent)}`}
            </Action>
          )}
          <Action run={() => seat.leave({ force: true })}>Leave anyway</Action>
          <small>{`Leaving anyway deletes your key at once, which ${unanimous ? 'ends' : 'can stop'} this table for the others.`}</small>
          <VoteOut seat={seat} />
        </>
      )}
    </section>
  );
}
