// The page before the start: the name, and who has come.
import type { ComponentChild } from 'preact';
import { useState } from 'preact/hooks';
import { checksOf } from '../table/checks.ts';
import { hasSeenList } from '../table/naming.ts';
import type { Seat } from '../table/seat.ts';
import { Action, Chip, Fold, Problem, type SeatProps, Submit } from './parts.tsx';
import { Settled } from './settled.tsx';
import { Link } from './share.tsx';
import { isolated, winsAt } from './words.ts';

const NOBODY_ANSWERS = 'Nobody answers. Ask the players to open this link again, and to keep it open.';
const OBSTACLES = {
  declined:
    'You have said no to a list with a seat for you, so the others may be waiting. Reload this page to be asked again, or tap Leave.',
  ended: 'This table seems to have ended: everybody has left. Ask for a new link.',
  unanswered: NOBODY_ANSWERS,
};

/** Why a person without a seat seems to get none at present. */
export function obstacleAt(seat: Seat): string | undefined {
  const status = seat.status();
  const { obstacle } = checksOf(status).door;
  if (status.waitingFor === 'relay') return 'Connecting to the relay…';
  // Without a list, this page cannot tell whether the table has started.
  if (status.waitingFor === 'host') return hasSeenList(status) ? 'The host does not answer.' : NOBODY_ANSWERS;
  return status.seatsMax === undefined && obstacle !== undefined ? OBSTACLES[obstacle] : undefined;
}

export function Lobby({ seat }: SeatProps): ComponentChild {
  const { state, seats, member, waitingFor } = seat.status();
  const missing = seat.terms.playersMin - seats.length;
  const isNamed = state !== 'unnamed';
  const wins = seats.length > 0 ? winsAt(seat) : '';
  let progress = seat.isHost ? 'Start when everybody is here.' : 'Waiting for the host to start.';
  if (missing > 0) progress = `Waiting for at least ${missing} more.`;
  if (state === 'joining') progress = 'Asking the host for a seat…';
  if (!isNamed) progress = '';
  progress = obstacleAt(seat) ?? progress;
  return (
    <>
      {!isNamed && !seat.isHost && <slot name="welcome" />}
      {!isNamed && <NameForm seat={seat} />}
      <section className="felt" hidden={seats.length === 0 && progress === ''}>
        <h2>At the table</h2>
        <ul className="seats">
          {seats.map((one, at) => (
            <Chip
              key={one.member}
              name={one.name}
              notes={[at === 0 && 'host', one.member === member && 'you', !one.isPresent && 'away']}
            />
          ))}
        </ul>
        <p role="status">{progress}</p>
        {waitingFor === 'host' && seats.length > 0 && (
          <small>Ask the host to return to this page, and to keep it open.</small>
        )}
        {isNamed && wins !== '' && (
          <small>{`Wins from an earlier table: ${wins}. The same name keeps them.`}</small>
        )}
        {seat.isHost && isNamed && <small>Keep this page open, or nobody can sit down.</small>}
      </section>
      {seat.isHost && isNamed && (
        <Action look="main" disabled={missing > 0} run={() => seat.start()}>
          Start
        </Action>
      )}
      {isNamed && <Link seat={seat} />}
      {seat.isHost && seats.length > 1 && (
        <Fold title="Remove somebody">
          <section>
            {seats.slice(1).map((guest) => (
              <Settled key={guest.member} run={() => seat.remove(guest.member)}>
                {`Remove ${isolated(guest.name)}`}
              </Settled>
            ))}
          </section>
        </Fold>
      )}
    </>
  );
}

export function NameForm({ seat }: SeatProps): ComponentChild {
  const [name, setName] = useState('');
  const [error, setError] = useState<Error>();
  const [isWaiting, setWaiting] = useState(false);
  const { seats } = seat.status();
  const wins = seats.length > 0 || seat.isHost ? winsAt(seat) : '';
  function submit(event: Event): void {
    event.preventDefault();
    setError(undefined);
    setWaiting(true);
    seat
      .setName(name)
      .catch(setError)
      .finally(() => setWaiting(false));
  }
  return (
    <form onSubmit={submit}>
      <label htmlFor="name">Your name</label>
      <input
        id="name"
        value={name}
        onInput={(event) => setName(event.currentTarget.value)}
        autoComplete="nickname"
        dir="auto"
        required
      />
      <Submit look="main" run={submit}>
        Sit down
      </Submit>
      <Problem error={error ?? seat.status().error} />
      <small role="status" className="aside">
        {isWaiting && !hasSeenList(seat.status()) ? 'Looking for the table…' : ''}
      </small>
      {wins !== '' && <small>{`The same name keeps your wins: ${wins}.`}</small>}
      {!seat.isHost && seats.length === 0 && (
        <small>Have you played here? The same name keeps your wins.</small>
      )}
    </form>
  );
}
