import type { ReactNode } from 'react';
import { faceOf, type Suit } from '../game.ts';
import { useTexts } from './language.ts';
import type { Texts } from './texts/en.ts';

/** Drawn in a square of 20, since phones turn the characters for suits into emoji. */
const SHAPES: Record<Suit, string> = {
  clubs: 'M7 8A4.4 4.4 0 1 1 13 8A4.4 4.4 0 1 1 10.8 13.6Q11 18 13.5 20H6.5Q9 18 9.2 13.6A4.4 4.4 0 1 1 7 8Z',
  spades:
    'M10 0C13 5 19 8 19 12.5C19 17 13 17.5 10.8 14Q11 18 13.5 20H6.5Q9 18 9.2 14C7 17.5 1 17 1 12.5C1 8 7 5 10 0Z',
  hearts: 'M10 20C7 14.5 0.5 11 0.5 6C0.5 0 8.5 -1 10 5C11.5 -1 19.5 0 19.5 6C19.5 11 13 14.5 10 20Z',
  diamonds: 'M10 0Q13.5 5.5 18 10Q13.5 14.5 10 20Q6.5 14.5 2 10Q6.5 5.5 10 0Z',
};

export const scoreText = (score: number): string => `${score}`.replace('.5', '½');

export function cardName(texts: Texts, value: number): string {
  const { rank, suit } = faceOf(value);
  return texts.card(rank, suit);
}

/** Without a value it lies face down. */
export function Card({ value }: { value?: number }): ReactNode {
  const texts = useTexts();
  if (value === undefined) return <span className="card back" />;
  const { rank, suit } = faceOf(value);
  return (
    // A translator would take the "A" of an ace for a word. SVG has no attribute that forbids it.
    <svg
      className={`card notranslate ${suit}`}
      viewBox="0 0 50 70"
      role="img"
      aria-label={cardName(texts, value)}
    >
      <text x="5" y="19">
        {texts.letters[rank]}
      </text>
      <path d={SHAPES[suit]} transform="translate(6 23) scale(.5)" />
      <path d={SHAPES[suit]} transform="translate(17 36) scale(1.4)" />
    </svg>
  );
}

/** Three cards as a player holds them. */
export function Fan({ values = [] }: { values?: readonly number[] }): ReactNode {
  return (
    <div className="fan">
      <Card value={values[0]} />
      <Card value={values[1]} />
      <Card value={values[2]} />
    </div>
  );
}
