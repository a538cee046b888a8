// The page before the start: the name, and who has come.

import type { ComponentChild } from 'preact';
import { useState } from 'preact/hooks';
import { checksOf } from '../table/checks.ts';
import { hasSeenList } from '../table/naming.ts';
import type { Seat } from '../table/seat.ts';
import { Slot } from './frame.tsx';
import { NewTable } from './notices.tsx';
import { Action, Chip, Fold, Problem, type SeatProps, Submit } from './parts.tsx';
import { Settled } from './settled.tsx';
import { Link } from './share.tsx';
import { lookalikeAt } from './values.tsx';
import { isolated, sentences, winsAt } from './words.ts';

const OBSTACLES = { declined: 'declinedSeat', ended: 'seemsEnded', unanswered: 'nobodyAnswers' } as const;

/** Why a person without a seat seems to get none at present. */
export function obstacleAt(seat: Seat): string | undefined {
  const t = seat.texts;
  const status = seat.status();
  const { obstacle } = checksOf(status).door;
  if (status.waitingFor === 'relay') return t.connecting;
  // Without a list, this page cannot tell whether the table has started.
  if (status.waitingFor === 'host') return hasSeenList(status) ? t.hostIsSilent : t.nobodyAnswers;
  return status.seatsMax === undefined && obstacle !== undefined ? t[OBSTACLES[obstacle]] : undefined;
}

export function Lobby({ seat }: SeatProps): ComponentChild {
  const t = seat.texts;
  const { state, seats, member, waitingFor } = seat.status();
  const missing = seat.terms.playersMin - seats.length;
  const isNamed = state !== 'unnamed';
  const wins = seats.length > 0 ? winsAt(seat) : '';
  const lookalike = seat.isHost ? lookalikeAt(seat) : undefined;
  let progress = seat.isHost ? t.startWhenAll : t.waitingForStart;
  if (missing > 0) progress = t.waitingForMore(missing);
  if (state === 'joining') progress = t.askingHost;
  if (!isNamed) progress = '';
  progress = obstacleAt(seat) ?? lookalike ?? progress;
  return (
    <>
      {!isNamed && !seat.isHost && <Slot name="welcome" />}
      {!isNamed && <NameForm seat={seat} />}
      <section className="felt" hidden={seats.length === 0 && progress === ''}>
        <h2>{t.atTable}</h2>
        <ul className="seats">
          {seats.map((one, at) => (
            <Chip
              key={one.member}
              name={one.name}
              notes={[
                at === 0 && t.noteHost,
                one.member === member && t.noteYou,
                !one.isPresent && t.noteAway,
              ]}
            />
          ))}
        </ul>
        <p role="status">{progress}</p>
        {waitingFor === 'host' && seats.length > 0 && <small>{t.askHostToReturn}</small>}
        {isNamed && wins !== '' && <small>{sentences(t, t.earlierWins(wins), t.nameKeepsThem)}</small>}
        {seat.isHost && isNamed && <small>{t.hostMustStay}</small>}
      </section>
      {seat.isHost && isNamed && (
        <Action look="main" disabled={missing > 0 || lookalike !== undefined} run={() => seat.start()}>
          {t.start}
        </Action>
      )}
      {isNamed && <Link seat={seat} />}
      {seat.isHost && seats.length > 1 && (
        <Fold title={t.removeSomebody}>
          <section>
            {seats.slice(1).map((guest) => (
              <Settled key={guest.member} run={() => seat.remove(guest.member)}>
                {t.remove(isolated(guest.name))}
              </Settled>
            ))}
          </section>
        </Fold>
      )}
    </>
  );
}

/** Whoever has filled the room knows the link, so only a new one helps. */
export function FullRoom({ seat }: SeatProps): ComponentChild {
  const t = seat.texts;
  return (
    <section id="full-room">
      <p role="alert">{sentences(t, t.roomIsFull, seat.isHost ? t.sendNewLink : t.askForNewLink)}</p>
      {seat.isHost && <NewTable seat={seat} />}
    </section>
  );
}

export function NameForm({
  seat,
  onNamed,
}: SeatProps & { readonly onNamed?: () => Promise<void> }): ComponentChild {
  const t = seat.texts;
  const [name, setName] = useState('');
  const [error, setError] = useState<Error>();
  const [isWaiting, setWaiting] = useState(false);
  const { seats } = seat.status();
  const wins = seats.length > 0 || seat.isHost ? winsAt(seat) : '';
  let delay = hasSeenList(seat.status()) ? '' : t.looking;
  if (seat.state.download === 'pending') delay = t.loading;
  function submit(event: Event): void {
    event.preventDefault();
    setError(undefined);
    setWaiting(true);
    seat
      .setName(name)
      .then(onNamed)
      .catch(setError)
      .finally(() => setWaiting(false));
  }
  return (
    <form onSubmit={submit}>
      <label htmlFor="name">{t.yourName}</label>
      <input
        id="name"
        value={name}
        onInput={(event) => setName(event.currentTarget.value)}
        autoComplete="nickname"
        dir="auto"
        required
      />
      <Submit look="main" run={submit}>
        {t.sitDown}
      </Submit>
      <Problem error={error ?? seat.status().error} />
      <small role="status" className="aside">
        {isWaiting ? delay : ''}
      </small>
      {wins !== '' && <small>{t.nameKeeps(wins)}</small>}
      {!seat.isHost && seats.length === 0 && <small>{t.playedHere}</small>}
    </form>
  );
}
