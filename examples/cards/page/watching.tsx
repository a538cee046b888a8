// What people without a seat see: the middle and the showdown. A scene has no sentences, so each watcher reads its own language.
import type { ReactNode } from 'react';
import * as v from 'valibot';
import { DECK, shownBy } from '../game.ts';
import { Card, scoreText } from './card.tsx';
import { useTexts } from './language.ts';
import { type CardsBoard, marked, Prose } from './prose.tsx';
import type { Texts } from './texts/en.ts';

const NAME = v.pipe(v.string(), v.maxLength(200), v.regex(/^[^\u2068\u2069]*$/));
const CARDS = v.pipe(v.array(v.picklist(DECK)), v.maxLength(3));
const ROW = v.object({ name: NAME, wins: v.number(), cards: CARDS, score: v.optional(v.number()) });
export const SCENE = v.object({
  step: v.picklist(['stopped', 'shuffling', 'playing', 'over', 'waiting']),
  /** Who is playing, or in a break who has won. */
  names: v.pipe(v.array(NAME), v.maxLength(32)),
  middle: CARDS,
  rows: v.pipe(v.array(ROW), v.maxLength(32)),
});
type Scene = v.InferOutput<typeof SCENE>;

function stepOf({
  isPlaying,
  isStopped,
  view,
  standings,
  nameOf,
}: CardsBoard): Pick<Scene, 'step' | 'names'> {
  if (isStopped) return { step: 'stopped', names: [] };
  if (!isPlaying)
    return { step: 'waiting', names: standings.filter(({ last }) => last?.hasWon).map(({ name }) => name) };
  if (view?.player !== undefined) return { step: 'playing', names: [nameOf(view.player)] };
  return { step: view === undefined ? 'shuffling' : 'over', names: [] };
}

export function sceneOf(board: CardsBoard): Scene {
  const { view } = board;
  const rows = board.standings.map(({ name, member = '', wins }) => ({
    name,
    wins,
    score: view?.scores?.get(member),
    cards: shownBy(member, view),
  }));
  return { ...stepOf(board), middle: view === undefined || view.scores ? [] : view.middle, rows };
}

function headlineOf(texts: Texts, { step, names }: Scene): string {
  const named = names.map(marked).join(', ');
  if (step === 'playing') return texts.playing(named);
  return step === 'waiting' && names.length > 0 ? texts.lastWin(named) : texts[step];
}

export function Watching({ scene, isLive }: { scene: Scene; isLive: boolean }): ReactNode {
  const texts = useTexts();
  const cardsOf = (values: readonly number[]): ReactNode =>
    [...new Set(values)].map((value) => <Card key={value} value={value} />);
  return (
    <div id="screen">
      <section className={isLive ? 'felt' : 'felt stopped'}>
        <h2 aria-live="polite">
          <Prose text={isLive ? headlineOf(texts, scene) : texts.noSignal} />
        </h2>
        <fieldset id="middle" aria-label={texts.middle}>
          {cardsOf(scene.middle)}
        </fieldset>
        <ul id="showdown" aria-label={texts.players}>
          {[...scene.rows.entries()].map(([at, { name, wins, cards, score }]) => (
            <li key={at}>
              <span className="who">
                <bdi translate="no">{name}</bdi>
                <small>{texts.wins(wins)}</small>
              </span>
              {cardsOf(cards)}
              <b>{score === undefined ? '' : scoreText(score)}</b>
            </li>
          ))}
        </ul>
      </section>
    </div>
  );
}
