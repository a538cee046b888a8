// The page during the game, and at its end.
import { type Game, TERMS, TURNS } from '../game.ts';
import type { Table } from '../table.ts';
import { Die } from './die.tsx';
import { type GoTo, NewTables, Stall } from './notices.tsx';
import { Action, delayOf, Fingerprint, listOf, timeLeft, useHasLasted } from './parts.tsx';

/** How long the page waits for the last comparison, before it names the winner without it. */
const COMPARISON_MS = 3_000;

interface Props {
  readonly table: Table;
  readonly game: Game;
}

const isOpen = (table: Table): boolean => !table.state.isClosed && !table.missing().isDeserted;

export function Board({ table, goTo }: { table: Table; goTo: GoTo }) {
  const { game } = table.state;
  const stall = isOpen(table) && <Stall seat={table} goTo={goTo} />;
  if (game === undefined)
    return (
      <>
        {isOpen(table) && <Gathering table={table} />}
        {stall}
        <Rules />
      </>
    );
  return (
    <>
      {game.turn ? (
        // Also if too many have left: a liar could return once this player's time is up.
        !table.state.isClosed && <Turn table={table} game={game} />
      ) : (
        <Ending table={table} game={game} goTo={goTo} />
      )}
      {game.turn && stall}
      <Scores table={table} game={game} />
    </>
  );
}

export function Rules() {
  return (
    <p className="rules">
      Roll as often as you dare, then hold to keep the points. A one loses them. The highest score after{' '}
      {TURNS} turns wins. For {TERMS.playersMin} to {TERMS.playersMax} players.
    </p>
  );
}

function newsOf({ table, game: { last } }: Props): string {
  if (last === undefined) return 'Nobody has rolled yet.';
  const name = listOf(table, [last.player]);
  if (last.move === undefined) return `${name} ran out of time, and keeps ${last.pot}.`;
  if (last.move === 'hold') return `${name} held ${last.pot}.`;
  return last.die === 1 ? `${name} rolled a 1, and lost ${last.pot}.` : `${name} rolled a ${last.die}.`;
}

/** Shown from this player's yes until the first turn. */
function Gathering({ table }: { table: Table }) {
  const { rollCall } = table.state;
  const awaited = rollCall?.awaited.filter((member) => member !== table.lobby.member) ?? [];
  return (
    <section>
      <h2>Waiting for {awaited.length > 0 ? listOf(table, awaited) : 'the others'}</h2>
      <p>The game begins when everybody has checked this code.</p>
      <Fingerprint seat={table} />
      {rollCall?.dueAt !== undefined && <small>{timeLeft(rollCall)}, then it begins without them.</small>}
    </section>
  );
}

function Turn({ table, game }: Props) {
  const { lobby, state } = table;
  const { move } = state;
  const { player = '', pot = 0, lap } = game.turn ?? {};
  // Once the question has closed, the rules wait for the die.
  const isRolling = move !== undefined && (move.own === 'roll' || move.awaited.length === 0);
  const facts = [
    `Turn ${lap} of ${TURNS}`,
    `${pot} at stake`,
    isRolling ? 'rolling…' : move && timeLeft(move),
  ];
  return (
    <section className="turn">
      <h2 aria-live="polite">
        {player === lobby.member ? 'Your turn' : `${listOf(table, [player])} is playing`}
      </h2>
      <Die value={game.last?.die} isRolling={isRolling} />
      <p role="status">{newsOf({ table, game })}</p>
      <small>{delayOf(table) ?? facts.filter(Boolean).join(' · ')}</small>
      <div className="row">
        <Action look="main" disabled={!move?.answer} run={() => move?.answer?.('roll')}>
          Roll
        </Action>
        <Action disabled={!move?.answer || pot === 0} run={() => move?.answer?.('hold')}>
          Hold
        </Action>
      </div>
    </section>
  );
}

function Ending({ table, game, goTo }: Props & { goTo: GoTo }) {
  const isOverdue = useHasLasted(!game.isCompared, COMPARISON_MS);
  if (!game.isCompared && !isOverdue)
    return (
      <section className="turn">
        <h2 aria-live="polite">Comparing the scores…</h2>
        <p role="status">{newsOf({ table, game })}</p>
      </section>
    );
  const best = Math.max(...game.scores.values());
  const winners = [...game.scores.keys()].filter((member) => game.scores.get(member) === best);
  return (
    <section className="turn" id="ending">
      <h2 aria-live="polite">
        {listOf(table, winners)} {winners.length === 1 ? 'wins' : 'win'}
      </h2>
      <p role="status">{newsOf({ table, game })}</p>
      {isOverdue && <small>Not all pages have confirmed these scores.</small>}
      {isOpen(table) ? <Offer table={table} /> : <small>There is no further game at this table.</small>}
      {table.state.isQuotaLow && <p>This table is nearly out of storage. Go on at a new one.</p>}
      <NewTables seat={table} goTo={goTo} />
    </section>
  );
}

function Offer({ table }: { table: Table }) {
  const { offer, wantsAgain, isChoiceFinal } = table.state;
  const wish = isChoiceFinal ? 'You want another game.' : 'Sending your choice…';
  let progress = 'Seeing who is still here…';
  if (offer?.awaited.length) progress = `Waiting for ${listOf(table, offer.awaited)}. ${timeLeft(offer)}`;
  return (
    <>
      {wantsAgain === undefined ? (
        <div className="row">
          <Action look="main" run={() => table.playAgain(true)}>
            Play again
          </Action>
          <Action run={() => table.playAgain(false)}>Not me</Action>
        </div>
      ) : (
        <p>{wantsAgain ? wish : 'Keep this page open: the others may need it to play on.'}</p>
      )}
      <small>{delayOf(table) ?? progress}</small>
    </>
  );
}

function Scores({ table, game }: Props) {
  const { lobby, state } = table;
  const { away, left } = table.missing();
  const notesOn = (member: string) => [
    member === lobby.member && 'you',
    away.includes(member) && (left.includes(member) ? 'has left' : 'away'),
    !game.scores.has(member) && 'not playing',
  ];
  return (
    <section>
      <ul id="scores">
        {state.group?.members.map((member) => (
          <li key={member} aria-current={member === game.turn?.player}>
            <bdi>{lobby.nameOf(member)}</bdi>
            <small>{notesOn(member).filter(Boolean).join(', ')}</small>
            <b>{game.scores.get(member)}</b>
          </li>
        ))}
      </ul>
      <details>
        <summary>The rules, and this table's code</summary>
        <Rules />
        <Fingerprint seat={table} />
      </details>
    </section>
  );
}
