// The page before the start: the name, and who has come.
import type { ComponentChild } from 'preact';
import { useState } from 'preact/hooks';
import { Action, Chip, Fold, Problem, type SeatProps } from './parts.tsx';
import { Settled } from './settled.tsx';
import { Link } from './share.tsx';
import { isolated, sentence } from './words.ts';

export function Lobby({ seat }: SeatProps): ComponentChild {
  const { state, seats, member, reason, waitingFor } = seat.status();
  const missing = seat.terms.playersMin - seats.length;
  const isNamed = state !== 'unnamed';
  let progress = seat.isHost ? 'Start when everybody is here.' : 'Waiting for the host to start.';
  if (missing > 0) progress = `Waiting for at least ${missing} more.`;
  if (state === 'joining') progress = 'Asking the host for a seat…';
  if (!isNamed) progress = '';
  return (
    <>
      {!isNamed && <NameForm seat={seat} />}
      <section className="felt" hidden={seats.length === 0 && progress === '' && waitingFor === undefined}>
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
        <p role="status">{waitingFor === undefined ? progress : sentence(reason)}</p>
        {waitingFor === 'host' && <small>Ask the host to return to this page, and to keep it open.</small>}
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
  const { seats } = seat.status();
  function submit(event: Event): void {
    event.preventDefault();
    setError(undefined);
    seat.setName(name).catch(setError);
  }
  return (
    <form onSubmit={submit}>
      <label htmlFor="name">Your name</label>
      <input
        id="name"
        value={name}
        onInput={(event) => setName(event.currentTarget.value)}
        autoComplete="nickname"
        required
      />
      <button type="submit" className="main">
        Sit down
      </button>
      <Problem error={error ?? seat.status().error} />
      {!seat.isHost && seats.length === 0 && (
        <small>Have you played here? The same name keeps your wins.</small>
      )}
    </form>
  );
}
