// The board, in each step of a hand. The screens of quorumcast surround it.
import type { ReactNode } from 'react';
import { PLAYERS_MAX } from '../game.ts';
import { Fan } from './card.tsx';
import { type CardsBoard, nameIn, Prose, STOPPED } from './prose.tsx';
import { Showdown } from './showdown.tsx';
import { Turn } from './turn.tsx';

export function Stage({ board }: { board: CardsBoard }): ReactNode {
  const { hand, caught } = board.view ?? {};
  if (caught !== undefined)
    return (
      <section id="cheat" role="alert">
        <h2>
          <Prose text={`The player ${nameIn(board, caught.cheat)} has sent an invalid ${caught.kind}`} />
        </h2>
        <p>This page has refused it, and has ended the game. A correct page never sends one.</p>
      </section>
    );
  if (hand?.scores !== undefined) return <Showdown board={board} hand={hand} />;
  if (!board.isPlaying) return null;
  return hand?.player === undefined ? <Shuffling board={board} /> : <Turn board={board} game={hand} />;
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
        For 2 to {PLAYERS_MAX} players. Every seat's page must stay open. The cryptography has had no audit:
        play for no stakes.
      </small>
    </div>
  );
}

function Shuffling({ board }: { board: CardsBoard }): ReactNode {
  const { shuffler, hand, members = [] } = board.view ?? {};
  const { isStopped } = board;
  let doneCount = hand === undefined ? 0 : members.length;
  let heading = hand === undefined ? 'Exchanging keys…' : 'Dealing…';
  if (shuffler !== undefined) {
    doneCount = members.indexOf(shuffler);
    heading = shuffler === board.member ? 'You are shuffling…' : `${nameIn(board, shuffler)} is shuffling…`;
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
            <bdi>{board.nameOf(member)}</bdi>
          </span>
        ))}
      </div>
      <small>Each player shuffles, and proves that no card has changed.</small>
    </section>
  );
}
