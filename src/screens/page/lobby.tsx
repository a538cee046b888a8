// The page on the way to a seat: who has come, a latecomer's code, and the check of the list.
import { useState } from 'react';
import { objectionTo, type Seat } from '../seat.ts';
import { useIsCarriedTruly } from './carried.ts';
import { Action, Avatar, Code, Problem, Prose } from './parts.tsx';
import { Link } from './share.tsx';
import { isolated, joined, rowsAt, sentence } from './words.ts';

export function Waiting({ seat, phonesCommand }: { seat: Seat; phonesCommand: string }) {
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
      {isNamed && <Link seat={seat} phonesCommand={phonesCommand} />}
      {seat.isHost && seats.length > 1 && (
        <details>
          <summary>Remove somebody</summary>
          <section>
            {seats.slice(1).map((guest) => (
              <Action key={guest.member} run={() => seat.remove(guest.member)}>
                {`Remove ${isolated(guest.name)}`}
              </Action>
            ))}
          </section>
        </details>
      )}
    </>
  );
}

function Chip({ name, notes }: { name: string; notes: readonly (string | false)[] }) {
  return (
    <li>
      <Avatar name={name} />
      <bdi translate="no">{name}</bdi>
      <small>{notes.filter(Boolean).join(', ')}</small>
    </li>
  );
}

function NameForm({ seat }: { seat: Seat }) {
  const [name, setName] = useState('');
  const [error, setError] = useState<Error>();
  const { seats } = seat.status();
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        seat.setName(name).catch(setError);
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
      <Problem error={error ?? seat.status().error} />
      {!seat.isHost && seats.length === 0 && (
        <small>Have you played here? The same name keeps your wins.</small>
      )}
    </form>
  );
}

export function Knocking({ seat }: { seat: Seat }) {
  const { code, reason } = seat.status();
  return (
    <>
      <section id="knocking">
        <h2>Ask the players to let you in</h2>
        <p>This table has started. Between two games, their pages show your name. Read this code to them:</p>
        <Code value={code} />
        {reason !== '' && <p role="status">{sentence(reason)}</p>}
      </section>
      <details>
        <summary>Use another name</summary>
        <NameForm seat={seat} />
      </details>
    </>
  );
}

/** What a list withstands. Whoever invents guests changes that, so everybody reads it before playing. */
function safetyOf(count: number, isUnanimous: boolean): string {
  if (isUnanimous)
    return 'Nobody can rig this table, but any one player can stop the game: a loser can withhold the result, or never move. Turns have no time limit.';
  const liars = Math.floor((count - 1) / 3);
  const who = liars === 1 ? '1 player who cheats or is away' : `${liars} players who cheat or are away`;
  return `This table withstands ${who}, but ${liars + 1} together could rig or stop the game.`;
}

export function Checking({ seat, check }: { seat: Seat; check: NonNullable<Seat['state']['check']> }) {
  const { seats, unanimous = false, fingerprint } = check.roster;
  const { member, games } = seat.status();
  const objection = objectionTo(seat.status(), seat.terms);
  const question =
    seats.length === 2
      ? 'Is the other player a person whom you know?'
      : `Is each of the other ${seats.length - 1} a different person whom you know?`;
  return (
    <>
      <section id="check">
        <h2>{check.isFirst ? 'Check before you play' : 'The table has changed'}</h2>
        <p className="note">{safetyOf(seats.length, unanimous)}</p>
        <p>{question}</p>
        <ul className="seats">
          {seats.map((one) => (
            <Chip key={one.member} name={one.name} notes={[one.member === member && 'you']} />
          ))}
        </ul>
        <p>Ask them: do they all read this code?</p>
        <Code value={fingerprint} />
        {games === 0 && <Carried seat={seat} />}
        {games > 0 && check.isFirst && <Past seat={seat} />}
        {objection !== undefined && <p role="alert">{objection}</p>}
      </section>
      <Action look="main" disabled={objection !== undefined} run={() => check.answer(true)}>
        {check.isFirst ? 'Yes to both: play' : 'Yes to both: go on'}
      </Action>
      <Action run={() => check.answer(false)}>No</Action>
    </>
  );
}

function winsAt(seat: Seat): string {
  const rows = rowsAt(seat).filter(({ wins }) => wins > 0);
  return joined(rows.map(({ name, wins }) => `${isolated(name)} ${wins}`));
}

/** A latecomer cannot check this. So the host of a duel could treat its guest as one, and invent the wins. */
function Past({ seat }: { seat: Seat }) {
  const { games } = seat.status();
  const count = `${games} ${games === 1 ? 'game' : 'games'}`;
  const wins = winsAt(seat) || 'none';
  return (
    <p id="past" className="note">
      <Prose text={`This table has counted ${count}. Wins: ${wins}. If it has only just begun, say no.`} />
    </p>
  );
}

/** The wins that a new table takes over. */
function Carried({ seat }: { seat: Seat }) {
  const isTrue = useIsCarriedTruly(seat);
  const wins = winsAt(seat);
  if (wins === '') return null;
  let verdict = 'This device has not counted them.';
  if (isTrue !== undefined)
    verdict = `They ${isTrue ? 'match' : 'differ from'} the last standings on this device.`;
  return (
    <p id="carried" className="note" role={isTrue === false ? 'alert' : undefined}>
      <Prose text={`Wins from an earlier table: ${wins}. ${verdict}`} />
    </p>
  );
}
