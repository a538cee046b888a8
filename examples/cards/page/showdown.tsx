// The end of a hand: everybody's cards. The screens name the winners, and list wins and chips.
import type { ReactNode } from 'react';
import { shownBy, type View, winnersOf } from '../game.ts';
import { Card, scoreText } from './card.tsx';
import { useTexts } from './language.ts';
import type { CardsBoard } from './prose.tsx';

export function Showdown({ board, hand }: { board: CardsBoard; hand: View }): ReactNode {
  const texts = useTexts();
  const winners = winnersOf(hand.scores ?? new Map());
  const rows = [...hand.hands.keys()].map((player) => ({
    player,
    score: hand.scores?.get(player),
    values: shownBy(player, hand).sort((one, other) => one - other),
  }));
  return (
    <ul className="felt" id="showdown" aria-label={texts.showdown}>
      {rows
        .sort((one, other) => (other.score ?? 0) - (one.score ?? 0))
        .map(({ player, score, values }) => (
          <li key={player} className={winners.includes(player) ? 'winner' : undefined}>
            <bdi translate="no">{board.nameOf(player)}</bdi>
            {values.map((value) => (
              <Card key={value} value={value} />
            ))}
            {score === undefined ? <small>{texts.notes.gaveUp}</small> : <b>{scoreText(score)}</b>}
          </li>
        ))}
      {hand.isStockOut && <li id="stock-out">{texts.stockOut}</li>}
    </ul>
  );
}
