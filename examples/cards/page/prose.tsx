// Texts with names in them.
import type { Board } from 'quorumcast/screens';
import type { ReactNode } from 'react';
import type { Move, View } from '../game.ts';

export type CardsBoard = Board<View, Move>;

/** A typed name, marked for `Prose`. No name can contain these marks. */
export const marked = (name: string): string => `\u2068${name}\u2069`;

/**
 * Sets the marked names apart, so that none can pose as the page's own words. Each new text gets a new element: a browser that
 * translates the page replaces the text nodes that React would update.
 */
export function Prose({ text }: { text: string }): ReactNode {
  const parts = [...text.split(/[\u2068\u2069]/).entries()];
  const nameOf = (at: number, name: string): ReactNode => (
    <bdi key={at} className="name" translate="no">
      {name}
    </bdi>
  );
  return <span key={text}>{parts.map(([at, part]) => (at % 2 === 0 ? part : nameOf(at, part)))}</span>;
}
