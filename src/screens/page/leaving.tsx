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
import { isolated, peopleOf, sentences, winsAt } from './words.ts';

/** An ordinary farewell takes less than this. */
const FAREWELL_MS = 4_000;

function warningAt(seat: Seat): string | undefined {
  const t = seat.texts;
  const { state } = seat.status();
  if (presenceAt(seat).halt === 'absence' && seat.state.hasSat)
    return sentences(t, t.leaveStopped, t.wayBack);
  if (state === 'playing')
    return sentences(t, seat.state.giveUp ? t.leaveGivingUp : t.leaveAfterGame, t.wayBack);
  if (seat.state.hasSat || state === 'confirming') return t.wayBack;
  return seat.isHost && state === 'seated' ? t.closesTable : undefined;
}

/** These ask in the page. The browser's own dialog would stop the page, which the others need, and is not translated. */
export function Exits({ seat }: SeatProps): ComponentChild {
  const t = seat.texts;
  const { giveUp, error } = seat.state;
  const warning = warningAt(seat);
  return (
    <>
      {seat.status().state === 'playing' && giveUp !== undefined && !error && (
        <Fold title={t.giveUp}>
          <section>
            <p>{t.giveUpWarning}</p>
            <Action run={giveUp}>{t.yesGiveUp}</Action>
          </section>
        </Fold>
      )}
      {warning === undefined ? (
        <Action look="quiet" run={() => seat.leave()}>
          {t.leave}
        </Action>
      ) : (
        <Fold title={t.leave}>
          <section>
            <p>{warning}</p>
            <Action run={() => seat.leave()}>{t.yesLeave}</Action>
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
  const t = seat.texts;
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
    <Fold title={t.voteSomebodyOut} onToggle={onToggle}>
      <section>
        <small>{t.votesNeeded(seats.length - spare)}</small>
        {countWithout(seat, []) <= playersMin && <p className="note">{t.wouldLeaveFewer(playersMin)}</p>}
        {others.map((one, at) => (
          <Settled
            key={`${one.member} is ${at} of ${others.length}`}
            disabled={one.against.includes(member)}
            run={() => seat.remove(one.member)}
          >
            {t.voteOut(isolated(one.name))}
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
  const t = seat.texts;
  if (seat.status().member === undefined && !seat.state.hasSat) return t.stayUntilSure;
  return hasStopped(seat) ? t.leavingStopped : t.stayUntilFree;
}

function delayOfLeaving(seat: Seat): string {
  const t = seat.texts;
  const { away } = presenceAt(seat);
  if (isGameOn(seat) && !hasStopped(seat) && seat.status().waitingFor !== 'relay') return t.freeAfterGame;
  if (seat.status().waitingFor === 'relay') return t.relayIsGone;
  return away.length > 0 ? t.noConnectionToFew(peopleOf(seat, away)) : t.notYetAnswered;
}

/** A seat becomes free only in a break in which enough others answer. */
export function Leaving({ seat }: SeatProps): ComponentChild {
  const t = seat.texts;
  const absent = isGameOn(seat) ? [] : removableAt(seat);
  const isSlow = useHasLasted(true, FAREWELL_MS);
  const { member, unanimous } = seat.status();
  let harm = unanimous ? t.endsTable : t.mayStopTable;
  if (member === undefined) harm = t.mayStopIfSeated;
  async function freeSeats(): Promise<void> {
    for (const other of absent) await seat.remove(other);
  }
  return (
    <section id="leaving">
      <h2>{t.leaving}</h2>
      <p>{planOf(seat)}</p>
      <p role="status" className="note">
        {isSlow || isGameOn(seat) ? delayOfLeaving(seat) : ''}
      </p>
      {isSlow && absent.length > 0 && <small>{shortageWithout(seat, absent)}</small>}
      {isSlow && absent.length > 0 && (
        <Settled key={absent.join()} run={freeSeats}>
          {t.leaveAndFree(peopleOf(seat, absent))}
        </Settled>
      )}
      {hasStopped(seat) && presenceAt(seat).halt === 'absence' && <NewTable seat={seat} />}
      {isSlow && (
        <Fold title={t.leaveAnyway}>
          <section>
            <p>{sentences(t, t.deletesKey, harm)}</p>
            <Action run={() => seat.leave({ force: true })}>{t.yesLeaveAnyway}</Action>
          </section>
        </Fold>
      )}
    </section>
  );
}

/** What somebody who has left still knows of the evening. */
export function Farewell({ seat }: SeatProps): ComponentChild {
  const t = seat.texts;
  const wins = seat.state.hasSat && !seat.state.isDoubtful ? winsAt(seat) : '';
  return (
    <>
      {seat.state.hasSat && <LastWinners seat={seat} />}
      <section id="farewell">
        <h2>{t.farewell}</h2>
        {wins !== '' && <p>{t.wins(wins)}</p>}
      </section>
    </>
  );
}
