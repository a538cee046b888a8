// The end of a hand: everybody's cards. The screens name the winners, and count their wins.
import type { ReactNode } from 'react';
import { type Hand, resultOf } from '../game.ts';
import { Card, scoreText } from './card.tsx';
import type { CardsBoard } from './prose.tsx';

export function Showdown({ board, hand }: { board: CardsBoard; hand: Hand }): ReactNode {
  const { winners = [] } = resultOf(hand);
  const rows = [...hand.hands].map(([player, backs]) => {
    const score = hand.scores?.get(player);
    const values = score === undefined ? [] : backs.flatMap((back) => hand.open.get(back) ?? []);
    return { player, score, values: values.sort((one, other) => one - other) };
  });
  return (
    <ul className="felt" id="showdown" aria-label="The cards">
      {rows
        .sort((one, other) => (other.score ?? 0) - (one.score ?? 0))
        .map(({ player, score, values }) => (
          <li key={player} className={winners.includes(player) ? 'winner' : undefined}>
            <bdi translate="no">{board.nameOf(player)}</bdi>
            {values.map((value) => (
              <Card key={value} value={value} />
            ))}
            {score === undefined ? <small>gave up</small> : <b>{scoreText(score)}</b>}
          </li>
        ))}
    </ul>
  );
}
