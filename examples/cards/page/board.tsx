// The page from the first shuffle on.
import type { ReactNode } from 'react';
import { type GoTo, Stall } from '../../../template-group/page/notices.tsx';
import { delayOf, Fingerprint, listOf, Prose, useHasLasted } from '../../../template-group/page/parts.tsx';
import { TERMS } from '../game.ts';
import type { Table } from '../table.ts';
import { Fan } from './card.tsx';
import { Showdown, tallyOf } from './showdown.tsx';
import { Turn } from './turn.tsx';

export function Board({ table, goTo, notices }: { table: Table; goTo: GoTo; notices: ReactNode }): ReactNode {
  const { game, caught, isClosed } = table.state;
  const isOpen = !isClosed && !table.missing().isDeserted;
  function scene(): ReactNode {
    if (game?.result)
      return <Showdown table={table} game={game} result={game.result} isOpen={isOpen} goTo={goTo} />;
    // Also if a player has left: it could return.
    if (game?.player) return <Turn table={table} game={game} isOpen={!isClosed} />;
    return isOpen && (game ? <Shuffling table={table} /> : <Gathering table={table} />);
  }
  return (
    <>
      {caught && (
        <section id="cheat" role="alert">
          <h2>
            The player <Prose text={listOf(table, [caught.cheat])} /> has sent an invalid {caught.kind}
          </h2>
          <p>This page has refused it, and has ended the game. A correct page never sends one.</p>
        </section>
      )}
      {scene()}
      {notices}
      {isOpen && <Stall seat={table} goTo={goTo} />}
      <details>
        <summary>The rules, and this table's code</summary>
        <Rules />
        <Fingerprint seat={table} />
      </details>
    </>
  );
}

export function Welcome(): ReactNode {
  return (
    <div className="felt stage">
      <Fan values={[19, 22, 23]} />
      <h2>Cards without a dealer</h2>
      <p>Everybody shuffles. Not even all other players together can look into your hand.</p>
    </div>
  );
}

export function Rules(): ReactNode {
  return (
    <div className="rules">
      <p>Collect the most points in one suit. An ace counts 11, a picture 10, and three of a kind 30½.</p>
      <p>
        On your turn, swap one card or all three with the middle, pass, or knock. If all pass, the middle gets
        new cards. After a knock the others move once more.
      </p>
      <small>
        For {TERMS.playersMin} to {TERMS.playersMax} players, who must all stay. The cryptography has had no
        audit: play for no stakes.
      </small>
    </div>
  );
}

function Gathering({ table }: { table: Table }): ReactNode {
  const { away } = table.missing();
  return (
    <section>
      <h2>
        {away.length > 0 ? `Waiting for ${listOf(table, away)}` : (delayOf(table) ?? 'Exchanging keys…')}
      </h2>
      <p>The game begins when everybody has checked this code.</p>
      <Fingerprint seat={table} />
    </section>
  );
}

function Shuffling({ table }: { table: Table }): ReactNode {
  const { lobby, state } = table;
  const { shuffler, decision, group } = state;
  const members = group?.members ?? [];
  const doneCount = shuffler === undefined ? members.length : members.indexOf(shuffler);
  const delay = delayOf(table);
  const isSlow = useHasLasted(delay !== undefined, 3_000);
  let heading = shuffler === undefined ? 'Dealing' : `${listOf(table, [shuffler])} is shuffling`;
  if (shuffler === lobby.member) heading = 'You are shuffling';
  return (
    <section className="felt stage" id="shuffling">
      <Fan />
      <h2 aria-live="polite">
        <Prose text={heading} />…
      </h2>
      <div className="chips">
        {members.map((member, at) => (
          <span key={member} aria-current={member === shuffler}>
            {at < doneCount && '✓ '}
            <bdi>{lobby.nameOf(member)}</bdi>
          </span>
        ))}
      </div>
      <small>{isSlow ? delay : 'Each player shuffles, and proves that no card has changed.'}</small>
      {decision && <small>{tallyOf(table, decision)}</small>}
    </section>
  );
}
