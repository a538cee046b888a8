// The page before the game: who has come, and the check of the final list.
import { useState } from 'react';
import type { Seat } from '../seat.ts';
import { Action, Avatar, Fingerprint, Problem, sentence } from './parts.tsx';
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
      {state === 'unnamed' && <NameForm seat={seat} />}
      <section className="felt" hidden={seats.length === 0 && progress === '' && waitingFor === undefined}>
        <h2>At the table</h2>
        <ul className="seats">
          {seats.map(({ member, name, isPresent }, at) => (
            <li key={member}>
              <Avatar name={name} />
              <bdi>{name}</bdi>
              <small>
                {[at === 0 && 'host', member === lobby.member && 'you', !isPresent && 'away']
                  .filter(Boolean)
                  .join(', ')}
              </small>
              {lobby.isHost && at > 0 && (
                <Action look="quiet" run={() => lobby.remove(member)}>
                  <span aria-hidden>✕</span>
                  <span className="spoken">Remove {name}</span>
                </Action>
              )}
            </li>
          ))}
        </ul>
        <p role="status">{waitingFor === undefined ? progress : sentence(reason)}</p>
        {waitingFor === 'host' && <small>Ask the host to return to this page, and to keep it open.</small>}
      </section>
      {state !== 'unnamed' && <Link lobby={lobby} phonesCommand={phonesCommand} />}
      {lobby.isHost && state !== 'unnamed' && (
        <Action look="main" disabled={missing > 0} run={() => lobby.start()}>
          Start
        </Action>
      )}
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
    return 'Nobody can rig this table, but any one player can stop the game: a loser can withhold the result, or never move. Turns have no time limit.';
  const liars = Math.floor((seats.length - 1) / 3);
  const who = liars === 1 ? '1 player who cheats or leaves' : `${liars} players who cheat or leave`;
  return `This table withstands ${who}, but ${liars + 1} together could rig or stop the game.`;
}

export function Checking({ seat }: { seat: Seat }) {
  const { lobby } = seat;
  const objection = seat.objection();
  const { accept } = seat.state;
  return (
    <>
      <section id="check">
        <h2>Check before you play</h2>
        <p className="note">{safetyOf(seat)}</p>
        <p>Is each of these {lobby.status().seats.length} a different person whom you know?</p>
        <ul className="seats">
          {lobby.status().seats.map(({ member, name }) => (
            <li key={member}>
              <Avatar name={name} />
              <bdi>{name}</bdi>
              <small>{member === lobby.member && 'you'}</small>
            </li>
          ))}
        </ul>
        <p>Ask them: do they all read this code?</p>
        <Fingerprint seat={seat} />
        {objection !== undefined && <p role="alert">{objection}</p>}
      </section>
      <Action look="main" disabled={accept === undefined || objection !== undefined} run={() => accept?.()}>
        Yes to both: play
      </Action>
    </>
  );
}
