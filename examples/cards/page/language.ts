// Chooses the texts by the browser's languages, and loads only those.
import { createContext, useContext } from 'react';
import { texts as english, type Texts } from './texts/en.ts';

const LOADERS = new Map<string, () => Promise<{ texts: Texts }>>([
  ['en', async () => ({ texts: english })],
  ['de', () => import('./texts/de.ts')],
  ['es', () => import('./texts/es.ts')],
  ['fr', () => import('./texts/fr.ts')],
  ['ja', () => import('./texts/ja.ts')],
]);

/** The first of these languages that the page has. English stands in for all others, and for one that does not load. */
export async function textsFor(tags: readonly string[]): Promise<Texts> {
  const [load] = tags.flatMap((tag) => LOADERS.get(tag.split('-')[0].toLowerCase()) ?? []);
  return (await load?.().catch(() => undefined))?.texts ?? english;
}

export const TextsContext = createContext(english);
export const useTexts = (): Texts => useContext(TextsContext);
