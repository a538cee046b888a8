// The page before the game: who has come, and the check of the final list.
import { useState } from 'react';
import type { Seat } from '../seat.ts';
import { Action, Fingerprint, Problem, sentence } from './parts.tsx';
import { Link } from './share.tsx';

export function Waiting({ seat, phonesCommand }: { seat: Seat; phonesCommand: string }) {
  const { lobby } = seat;
  const { state, seats, reason, waitingFor } = lobby.status();
  const missing = seat.terms.playersMin - seats.length;
  let progress = lobby.isHost ? 'Start when everybody is here.' : 'Waiting for the host to start.';
  if (missing > 0) progress = `Waiting for at least ${missing} more.`;
  if (state === 'joining') progress = 'Asking the host for a seat…';
  if (state === 'unnamed') progress = '';
  return (
    <>
      {state === 'unnamed' ? <NameForm seat={seat} /> : <Link lobby={lobby} phonesCommand={phonesCommand} />}
      <section hidden={seats.length === 0 && progress === '' && waitingFor === undefined}>
        <h2>At the table</h2>
        <ul>
          {seats.map(({ member, name, isPresent }, at) => (
            <li key={member}>
              <bdi>{name}</bdi>
              <small>
                {[at === 0 && 'host', member === lobby.member && 'you', !isPresent && 'away']
                  .filter(Boolean)
                  .join(', ')}
              </small>
              {lobby.isHost && at > 0 && (
                <Action look="quiet" run={() => lobby.remove(member)}>
                  Remove
                </Action>
              )}
            </li>
          ))}
        </ul>
        <p role="status">{waitingFor === undefined ? progress : sentence(reason)}</p>
        {waitingFor === 'host' && <small>Ask the host to return to this page, and to keep it open.</small>}
        {lobby.isHost && (
          <Action look="main" disabled={missing > 0} run={() => lobby.start()}>
            Start
          </Action>
        )}
      </section>
    </>
  );
}

function NameForm({ seat: { lobby } }: { seat: Seat }) {
  const [name, setName] = useState('');
  const [error, setError] = useState<Error>();
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        lobby.setName(name).catch(setError);
      }}
    >
      <label htmlFor="name">Your name</label>
      <input
        id="name"
        value={name}
        onChange={(event) => setName(event.target.value)}
        autoComplete="nickname"
        required
      />
      <button type="submit" className="main">
        Sit down
      </button>
      <Problem error={error ?? lobby.status().error} />
    </form>
  );
}

/** What this table withstands. A host who invents guests changes that, so everybody reads it before the game. */
function safetyOf({ lobby }: Seat): string {
  const { unanimous, seats } = lobby.status();
  if (unanimous)
    return 'Nobody can cheat you at this table, however many try, but any one player can stop the game.';
  const liars = Math.floor((seats.length - 1) / 3);
  const who = liars === 1 ? '1 player who cheats or leaves' : `${liars} players who cheat or leave`;
  return `This table withstands ${who}, but ${liars + 1} together could rig or stop the game.`;
}

export function Checking({ seat }: { seat: Seat }) {
  const { lobby } = seat;
  const objection = seat.objection();
  const { accept } = seat.state;
  return (
    <section>
      <h2>Check before you play</h2>
      <p className="note">{safetyOf(seat)}</p>
      <p>Is each of these a different person whom you know?</p>
      <ul>
        {lobby.status().seats.map(({ member, name }) => (
          <li key={member}>
            <bdi>{name}</bdi>
            <small>{member === lobby.member && 'you'}</small>
          </li>
        ))}
      </ul>
      <p>Ask them: do they all read this code?</p>
      <Fingerprint seat={seat} />
      {objection !== undefined && <p role="alert">{objection}</p>}
      <Action look="main" disabled={accept === undefined || objection !== undefined} run={() => accept?.()}>
        Yes to both: play
      </Action>
    </section>
  );
}
