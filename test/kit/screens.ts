// Draws a table's screens and a React board in jsdom twice: as they are, and on a page that the browser translates.
import { createHash } from 'node:crypto';
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not find this package's entry
import { JSDOM } from 'jsdom';
import { h } from 'preact';
import { act as actInScreens } from 'preact/test-utils';
import { act, createElement } from 'react';
import { createRoot } from 'react-dom/client';
import { expect, onTestFinished, vi } from 'vitest';
import { CHECKS } from '../../src/group/lobby/table/checks.ts';
import { App } from '../../src/screens/page/app.tsx';
import { draw as drawScreens } from '../../src/screens/page/text.ts';
import { boardOf } from '../../src/screens/table/board.ts';
import { dataOf } from '../../src/screens/table/standings.ts';
import { translate } from './translator.ts';

const textOf = (element): string => element.textContent.replace(/[\u2068\u2069]/g, '');
const idOf = (name: string): string => `id-${name}`;
const inBoth = (work) => act(() => actInScreens(async () => void work()));

/**
 * What `takeSeat` returns, at Anna's page. `set` replaces its status and state: by default, a break after one game. Each of `names`
 * has the member `id-NAME`, and `seats` adds to those seats by name, and `checks` to what people compare. `calls` lists what the page has asked of the table.
 */
function fakeSeat(version: string, names = ['Anna', 'Ben']) {
  const calls = [];
  const methods = ['ready', 'remove', 'approve', 'refuse', 'leave', 'start', 'setName'].map((method) => [
    method,
    async (...given) => void calls.push([method, ...given]),
  ]);
  let status = {};
  const state = {};
  const nameOf = (member) => status.seats.find((seat) => seat.member === member)?.name ?? member;
  function set({ seats = {}, waitingFor = [], checks = {}, ...changes } = {}, own = {}) {
    const plays = changes.state === 'playing' || undefined;
    status = {
      state: 'break',
      games: 1,
      member: idOf('Anna'),
      unanimous: names.length < 4 || undefined,
      fingerprint: 'AAAA-BBBB',
      data: dataOf(version),
      seatsMax: 12,
      reason: '',
      ...changes,
      knocks: (changes.knocks ?? []).map((knock) => ({ refusedBy: [], ...knock })),
      [CHECKS]: {
        own: { isComing: false, missing: [] },
        knocks: {},
        arrivals: [],
        door: {},
        unheardMax: 0,
        ...checks,
      },
      seats: names.map((name) => ({
        member: idOf(name),
        name,
        publicKey: `key of ${name}`,
        isPresent: true,
        against: [],
        plays,
        ...seats[name],
      })),
    };
    const members = names.map(idOf);
    const group = { name: status.member, members, status: () => ({ waitingFor: waitingFor.map(idOf) }) };
    const about = { number: status.games + (plays ? 1 : 0), players: members, seats: status.seats };
    for (const field of Object.keys(state)) delete state[field];
    Object.assign(state, { hasSat: true, group, about }, own);
  }
  set();
  const terms = { version, playersMin: 2, playersMax: 12 };
  const seat = { ...Object.fromEntries(methods), terms, place: {}, state, invitation: 'link', nameOf };
  const renew = async () => void calls.push(['renew']);
  return { ...seat, [CHECKS]: { renew }, status: () => status, set, calls };
}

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
        drawScreens(h(App, { setup: seat, seat, ways }), one.firstChild);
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
