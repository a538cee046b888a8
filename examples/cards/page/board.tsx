// The board, in each step of a hand. The screens of quorumcast surround it, and say who is awaited or has cheated.
import type { ReactNode } from 'react';
import { CHIPS_AT_FIRST } from '../chips.ts';
import { PLAYERS_MAX, ROUNDS_MAX } from '../game.ts';
import { Fan } from './card.tsx';
import { useTexts } from './language.ts';
import { type CardsBoard, Prose } from './prose.tsx';
import { Showdown } from './showdown.tsx';
import { Turn } from './turn.tsx';

export function Stage({ board }: { board: CardsBoard }): ReactNode {
  const { view } = board;
  if (view?.scores !== undefined) return <Showdown board={board} hand={view} />;
  if (!board.isPlaying) return null;
  return view === undefined ? <Shuffling isStopped={board.isStopped} /> : <Turn board={board} game={view} />;
}

export function Welcome(): ReactNode {
  const texts = useTexts();
  return (
    <div className="felt stage">
      <Fan values={[19, 22, 23]} />
      <h2>{texts.welcome}</h2>
      <p>{texts.promise}</p>
    </div>
  );
}

export function Rules(): ReactNode {
  const texts = useTexts();
  return (
    <div className="rules">
      {texts.rules(CHIPS_AT_FIRST, ROUNDS_MAX).map((rule) => (
        <p key={rule}>{rule}</p>
      ))}
      <small>{texts.smallPrint(PLAYERS_MAX)}</small>
    </div>
  );
}

function Shuffling({ isStopped }: { isStopped: boolean }): ReactNode {
  const texts = useTexts();
  return (
    <section className={isStopped ? 'felt stage stopped' : 'felt stage'} id="shuffling">
      <Fan />
      <h2>
        <Prose text={isStopped ? texts.stopped : texts.shuffling} />
      </h2>
    </section>
  );
}
