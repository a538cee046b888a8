// Draws React elements in jsdom twice: as they are, and on a page that the browser translates.
import { JSDOM } from 'jsdom';
import { act } from 'react';
import { createRoot } from 'react-dom/client';
import { expect, onTestFinished, vi } from 'vitest';
import { translate } from './translator.ts';

const textOf = (element): string => element.textContent.replace(/[\u2068\u2069]/g, '');

/** `draw` replaces what is shown. It fails if the translated page then reads differently, and returns the text. */
export function openScreen() {
  const [plain, translated] = [0, 1].map(
    () => new JSDOM('<main></main>', { url: 'https://dice.example/' }).window,
  );
  for (const name of ['window', 'document', 'location', 'localStorage', 'sessionStorage'])
    vi.stubGlobal(name, plain[name]);
  vi.stubGlobal('IS_REACT_ACT_ENVIRONMENT', true);
  const mains = [plain, translated].map(({ document }) => document.querySelector('main'));
  const roots = mains.map((main) => createRoot(main));
  onTestFinished(async () => {
    for (const root of roots) await act(async () => root.unmount());
    vi.unstubAllGlobals();
  });
  const [main] = mains;
  return {
    main,
    async draw(element): Promise<string> {
      for (const root of roots) await act(async () => root.render(element));
      translate(translated.document);
      expect(textOf(mains[1]), 'the translated page').toBe(textOf(main));
      return textOf(main);
    },
    /** What a translator would change. */
    translatable: (): string => Array.from(mains[1].querySelectorAll('font'), textOf).join(' '),
  };
}
