// Draws a table's screens and a React board in jsdom twice: as they are, and on a page that the browser translates.
import { createHash } from 'node:crypto';
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not find this package's entry
import { JSDOM } from 'jsdom';
import { h } from 'preact';
import { act as actInScreens } from 'preact/test-utils';
import { act, createElement } from 'react';
import { createRoot } from 'react-dom/client';
import { expect, onTestFinished, vi } from 'vitest';
import { App } from '../../src/screens/page/app.tsx';
import * as rest from '../../src/screens/page/rest.ts';
import { draw as drawScreens } from '../../src/screens/page/text.ts';
import { boardOf } from '../../src/screens/table/board.ts';
import { fakeSeat } from './fake-seat.ts';
import { translate } from './translator.ts';

const textOf = (element): string => element.textContent.replace(/[\u2068\u2069]/g, '');
const inBoth = (work) => act(() => actInScreens(async () => void work()));

/**
 * Draws the whole page of a game at a `fakeSeat`, with a clock that the test advances. `Board` is a React component with the property
 * `board`. jsdom has no slots, so the board's text takes the place of the slot. Drawing fails if the translated page reads differently.
 */
export function openPage({ version, Board = () => null }, names?: string[]) {
  vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] });
  const html = '<main><div id="screens"></div><div id="game"></div></main>';
  const windows = [0, 1].map(() => new JSDOM(html, { url: 'https://dice.example/' }).window);
  for (const name of [
    'window',
    'document',
    'location',
    'localStorage',
    'AbortController',
    'MutationObserver',
  ])
    vi.stubGlobal(name, windows[0][name]);
  for (const name of ['addEventListener', 'removeEventListener']) vi.stubGlobal(name, () => {});
  vi.stubGlobal(
    'ResizeObserver',
    class {
      observe() {}
      disconnect() {}
    },
  );
  vi.stubGlobal('IS_REACT_ACT_ENVIRONMENT', true);
  // Node's digest ends on another thread, so one page could have its result before the other.
  const digest = vi
    .spyOn(crypto.subtle, 'digest')
    .mockImplementation(async (name, data) => new Uint8Array(createHash(name).update(data).digest()).buffer);
  const mains = windows.map(({ document }) => document.querySelector('main'));
  const boards = mains.map((main) => createRoot(main.lastChild));
  for (const { Element } of windows) Element.prototype.scrollIntoView = () => {};
  onTestFinished(async () => {
    for (const main of mains) await inBoth(() => drawScreens(null, main.firstChild));
    for (const board of boards) await inBoth(() => board.unmount());
    digest.mockRestore();
    vi.unstubAllGlobals();
    vi.useRealTimers();
  });
  const seat = fakeSeat(version, names);
  const ways = { enter: (to) => seat.calls.push(['enter', to]), reload: () => seat.calls.push(['reload']) };
  const [main] = mains;

  function read({ firstChild: screens, lastChild: board }): string {
    const copy = screens.cloneNode(true);
    copy.querySelector('slot:not([name])')?.append(board.textContent);
    return textOf(copy);
  }
  async function draw(): Promise<string> {
    for (const [at, one] of mains.entries())
      await inBoth(() => {
        drawScreens(h(App, { setup: seat, seat, rest, ways }), one.firstChild);
        boards[at].render(createElement(Board, { board: boardOf(seat) }));
      });
    await inBoth(() => {});
    translate(windows[1].document);
    expect(read(mains[1]), 'the translated page').toBe(read(main));
    return read(main);
  }
  const controlsIn = (one) => [...one.querySelectorAll('button, summary')];
  const button = (text: string) =>
    controlsIn(main).find(
      (one) => textOf(one) === text && !one.closest('details:not([open]) > :not(summary)'),
    );
  return {
    main,
    windows,
    seat,
    button,
    /** What a translator would change. */
    translatable: (): string => Array.from(mains[1].querySelectorAll('font'), textOf).join(' '),
    /** Draws a new status and state, and returns the text of the page. */
    show(status?: object, state?: object): Promise<string> {
      seat.set(status, state);
      return draw();
    },
    async after(seconds: number): Promise<string> {
      await inBoth(() => vi.advanceTimersByTime(1_000 * seconds));
      return draw();
    },
    /** Taps a button or opens a fold on both pages, and returns the calls that the first has made. */
    async tap(text: string) {
      const at = controlsIn(main).indexOf(button(text));
      expect(at, `the button "${text}"`).toBeGreaterThanOrEqual(0);
      const calls = [];
      for (const one of mains) {
        await inBoth(() => controlsIn(one)[at].click());
        calls.push(seat.calls.splice(0));
      }
      return calls[0];
    },
  };
}
