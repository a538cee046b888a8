// What people without a seat see. It is made only from `open`, the cards that all players have seen, and never from `dealt`.
import type { ReactNode } from 'react';
import * as v from 'valibot';
import { DECK } from '../game.ts';
import { Card, scoreText } from './card.tsx';
import { type CardsBoard, nameIn, Prose, STOPPED } from './prose.tsx';

const TEXT = v.pipe(v.string(), v.maxLength(1_000));
const CARDS = v.pipe(v.array(v.picklist(DECK)), v.maxLength(3));
const ROW = v.object({ name: TEXT, wins: v.number(), cards: CARDS, score: v.optional(v.number()) });
export const SCENE = v.object({ headline: TEXT, middle: CARDS, rows: v.pipe(v.array(ROW), v.maxLength(32)) });
type Scene = v.InferOutput<typeof SCENE>;

function headlineOf(board: CardsBoard): string {
  const { isPlaying, isStopped, view, standings } = board;
  if (isStopped) return STOPPED;
  if (view?.hand?.scores !== undefined && isPlaying) return 'The hand is over';
  if (isPlaying) return view?.hand?.player ? `${nameIn(board, view.hand.player)} is playing` : 'Shuffling…';
  const winners = standings.filter(({ last }) => last?.hasWon).map(({ name }) => `\u2068${name}\u2069`);
  return winners.length === 0 ? 'Waiting for the next hand' : `Last win: ${winners.join(', ')}`;
}

export function sceneOf(board: CardsBoard): Scene {
  const { hand } = board.view ?? {};
  const faceUp = (backs: readonly string[] = []): number[] =>
    backs.flatMap((back) => hand?.open.get(back) ?? []);
  const rows = board.standings.map(({ name, member = '', wins }) => {
    const score = hand?.scores?.get(member);
    return { name, wins, score, cards: score === undefined ? [] : faceUp(hand?.hands.get(member)) };
  });
  return { headline: headlineOf(board), middle: hand?.scores ? [] : faceUp(hand?.middle), rows };
}

export function Watching({ scene, isLive }: { scene: Scene; isLive: boolean }): ReactNode {
  const cardsOf = (values: readonly number[]): ReactNode =>
    [...new Set(values)].map((value) => <Card key={value} value={value} />);
  return (
    <div id="screen">
      <section className={isLive ? 'felt' : 'felt stopped'}>
        <h2 aria-live="polite">
          <Prose text={isLive ? scene.headline : 'No signal'} />
        </h2>
        <fieldset id="middle" aria-label="The middle">
          {cardsOf(scene.middle)}
        </fieldset>
        <ul id="showdown" aria-label="The players">
          {[...scene.rows.entries()].map(([at, { name, wins, cards, score }]) => (
            <li key={at}>
              <bdi translate="no">{name}</bdi>
              {cardsOf(cards)}
              <b>{score === undefined ? '' : scoreText(score)}</b>
              <small>{`${wins} ${wins === 1 ? 'win' : 'wins'}`}</small>
            </li>
          ))}
        </ul>
      </section>
    </div>
  );
}
