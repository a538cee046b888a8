// The page during a hand, and between two.
import type { ReactNode } from 'react';
import { Break } from '../../../template-group/page/break.tsx';
import { Notices } from '../../../template-group/page/notices.tsx';
import { Prose, useHasLasted } from '../../../template-group/page/parts.tsx';
import { presenceAt } from '../../../template-group/page/presence.ts';
import { delayOf, listOf, STOPPED } from '../../../template-group/page/words.ts';
import { TERMS } from '../game.ts';
import { CheatError } from '../lib/cards.ts';
import type { Table } from '../table.ts';
import { Fan } from './card.tsx';
import { FormerPlayers, Showdown } from './showdown.tsx';
import { Turn } from './turn.tsx';

/** The table usually agrees on a result in less than this. */
const AGREEMENT_MS = 5_000;

export function Board({ table }: { table: Table }): ReactNode {
  const { state, games } = table.status();
  const { error } = table.state;
  const isPlaying = state === 'playing';
  const game = table.state.game?.number === games + 1 ? table.state.game : undefined;
  const isOverdue = useHasLasted(isPlaying && game?.scores !== undefined, AGREEMENT_MS);
  const isCaught = isPlaying && error instanceof CheatError;
  function scene(): ReactNode {
    if (isCaught) return <Cheat table={table} error={error} />;
    if (!isPlaying || game?.scores) return <Showdown table={table} />;
    return game?.player ? <Turn table={table} game={game} /> : <Shuffling table={table} />;
  }
  return (
    <>
      {scene()}
      {isOverdue && <small className="aside">Not all pages have confirmed this hand.</small>}
      {!isPlaying && (
        <div className="turn" id="break">
          <Break seat={table} />
          <FormerPlayers table={table} />
        </div>
      )}
      <Notices seat={table} hasReason={isCaught} />
    </>
  );
}

function Cheat({ table, error: { cheat, kind } }: { table: Table; error: CheatError }): ReactNode {
  return (
    <section id="cheat" role="alert">
      <h2>
        <Prose text={`The player ${listOf(table, [cheat])} has sent an invalid ${kind}`} />
      </h2>
      <p>This page has refused it, and has ended the game. A correct page never sends one.</p>
    </section>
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
        For {TERMS.playersMin} to {TERMS.playersMax} players. Every seat's page must stay open. The
        cryptography has had no audit: play for no stakes.
      </small>
    </div>
  );
}

function Shuffling({ table }: { table: Table }): ReactNode {
  const { shuffler, game, group } = table.state;
  const members = group?.members ?? [];
  const isStopped = presenceAt(table).halt !== undefined;
  let doneCount = game === undefined ? 0 : members.length;
  let heading = game === undefined ? 'Exchanging keys…' : 'Dealing…';
  if (shuffler !== undefined) {
    doneCount = members.indexOf(shuffler);
    heading = shuffler === group?.name ? 'You are shuffling…' : `${listOf(table, [shuffler])} is shuffling…`;
  }
  return (
    <section className={isStopped ? 'felt stage stopped' : 'felt stage'} id="shuffling">
      <Fan />
      <h2 aria-live="polite">
        <Prose text={isStopped ? STOPPED : heading} />
      </h2>
      <div className="chips">
        {members.map((member, at) => (
          <span key={member} aria-current={member === shuffler} translate="no">
            {at < doneCount && '✓ '}
            <bdi>{table.nameOf(member)}</bdi>
          </span>
        ))}
      </div>
      <small>
        <Prose text={delayOf(table) ?? 'Each player shuffles, and proves that no card has changed.'} />
      </small>
    </section>
  );
}
