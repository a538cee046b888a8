// The ways out of a game and of a table.
import type { ComponentChild } from 'preact';
import { useEffect } from 'preact/hooks';
import { isGameOn, presenceAt } from '../table/presence.ts';
import type { Seat } from '../table/seat.ts';
import { removableAt } from './break.tsx';
import { NewTable } from './notices.tsx';
import { Action, Fold, type SeatProps, useHasLasted } from './parts.tsx';
import { LastWinners } from './result.tsx';
import { Settled } from './settled.tsx';
import { countWithout, shortageWithout } from './shortage.ts';
import { fewOf, listOf, winsAt } from './words.ts';

/** An ordinary farewell takes less than this. */
const FAREWELL_MS = 4_000;

const STOPPED =
  'The table has stopped, and your seat becomes free only if it goes on. If it will not, choose “Leave anyway”.';

function warningAt(seat: Seat): string | undefined {
  const { state } = seat.status();
  const back = 'To come back, you must ask the others to let you in.';
  if (presenceAt(seat).halt === 'absence' && seat.state.hasSat)
    return `The table has stopped, so your seat becomes free only if it goes on. ${back}`;
  if (state === 'playing')
    return `${seat.state.giveUp ? 'You give up this game, and' : 'You'} leave when the game has ended. ${back}`;
  if (seat.state.hasSat || state === 'confirming') return back;
  return seat.isHost && state === 'seated' ? 'This closes the table for everybody.' : undefined;
}

/** These ask in the page. The browser's own dialog would stop the page, which the others need, and is not translated. */
export function Exits({ seat }: SeatProps): ComponentChild {
  const { giveUp, error } = seat.state;
  const warning = warningAt(seat);
  return (
    <>
      {seat.status().state === 'playing' && giveUp !== undefined && !error && (
        <Fold title="Give up">
          <section>
            <p>You drop out of this game, and keep your seat. Keep this page open: the others need it.</p>
            <Action run={giveUp}>Yes, give up</Action>
          </section>
        </Fold>
      )}
      {warning === undefined ? (
        <Action look="quiet" run={() => seat.leave()}>
          Leave
        </Action>
      ) : (
        <Fold title="Leave">
          <section>
            <p>{warning}</p>
            <Action run={() => seat.leave()}>Yes, leave</Action>
          </section>
        </Fold>
      )}
    </>
  );
}

/** A player who is connected can hold up every game and every farewell too. Enough votes of the others free that seat. */
export function VoteOut({
  seat,
  onToggle,
}: SeatProps & { readonly onToggle: (isOpen: boolean) => void }): ComponentChild {
  const { state, seats, member } = seat.status();
  const { away, spare } = presenceAt(seat);
  const { playersMin } = seat.terms;
  const removable = removableAt(seat);
  const others = seats.filter((one) => one.member !== member && !removable.includes(one.member));
  const isBreak = state === 'break' || (state === 'leaving' && !isGameOn(seat));
  const isOffered = isBreak && member !== undefined && spare > 0 && away.length <= spare;
  useEffect(() => () => onToggle(false), [isOffered, onToggle]);
  if (!isOffered) return null;
  return (
    <Fold title="Vote somebody out" onToggle={onToggle}>
      <section>
        <small>{`It takes the votes of ${seats.length - spare} players. You cannot take yours back.`}</small>
        {countWithout(seat, []) <= playersMin && (
          <p className="note">{`A game needs ${playersMin} players, and that would leave fewer.`}</p>
        )}
        {others.map((one, at) => (
          <Settled
            key={`${one.member} is ${at} of ${others.length}`}
            disabled={one.against.includes(member)}
            run={() => seat.remove(one.member)}
          >
            {`Vote out ${listOf(seat, [one.member])}`}
          </Settled>
        ))}
      </section>
    </Fold>
  );
}

/** An ordinary table goes on without a page that has failed. Without a relay, this page cannot tell. */
function hasStopped(seat: Seat): boolean {
  const { halt } = presenceAt(seat);
  const { unanimous, waitingFor } = seat.status();
  return halt !== undefined && (halt !== 'error' || unanimous === true) && waitingFor !== 'relay';
}

function planOf(seat: Seat): string {
  if (seat.status().member === undefined && !seat.state.hasSat)
    return 'Keep this page open for a few seconds, until it is sure that you get no seat.';
  return hasStopped(seat)
    ? STOPPED
    : 'Keep this page open until your seat is free. The others need it until then.';
}

function delayOfLeaving(seat: Seat): string {
  const { away } = presenceAt(seat);
  if (isGameOn(seat) && !hasStopped(seat) && seat.status().waitingFor !== 'relay')
    return 'Your seat becomes free when this game has ended.';
  if (seat.status().waitingFor === 'relay') return 'There is no connection to the relay.';
  return away.length > 0 ? `No connection to ${fewOf(seat, away)}.` : 'The others have not yet answered.';
}

/** A seat becomes free only in a break in which enough others answer. */
export function Leaving({ seat }: SeatProps): ComponentChild {
  const absent = isGameOn(seat) ? [] : removableAt(seat);
  const isSlow = useHasLasted(true, FAREWELL_MS);
  const { member, unanimous } = seat.status();
  const harm =
    member === undefined
      ? 'If you have just been given a seat, that can stop'
      : `That ${unanimous ? 'ends' : 'can stop'}`;
  async function freeSeats(): Promise<void> {
    for (const other of absent) await seat.remove(other);
  }
  return (
    <section id="leaving">
      <h2>Leaving the table…</h2>
      <p>{planOf(seat)}</p>
      <p role="status" className="note">
        {isSlow || isGameOn(seat) ? delayOfLeaving(seat) : ''}
      </p>
      {isSlow && absent.length > 0 && <small>{shortageWithout(seat, absent)}</small>}
      {isSlow && absent.length > 0 && (
        <Settled key={absent.join()} run={freeSeats}>
          {`Leave, and free the ${absent.length === 1 ? 'seat' : 'seats'} of ${listOf(seat, absent)}`}
        </Settled>
      )}
      {hasStopped(seat) && presenceAt(seat).halt === 'absence' && <NewTable seat={seat} />}
      {isSlow && (
        <Fold title="Leave anyway">
          <section>
            <p>{`This deletes your key at once. ${harm} this table for the others.`}</p>
            <Action run={() => seat.leave({ force: true })}>Yes, leave anyway</Action>
          </section>
        </Fold>
      )}
    </section>
  );
}

/** What somebody who has left still knows of the evening. */
export function Farewell({ seat }: SeatProps): ComponentChild {
  const wins = seat.state.hasSat && !seat.state.isDoubtful ? winsAt(seat) : '';
  return (
    <>
      {seat.state.hasSat && <LastWinners seat={seat} />}
      <section id="farewell">
        <h2>You have left the table</h2>
        {wins !== '' && <p>{`Wins: ${wins}.`}</p>}
      </section>
    </>
  );
}
