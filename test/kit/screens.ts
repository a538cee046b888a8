// Draws React elements in jsdom twice: as they are, and on a page that the browser translates.
import { createHash } from 'node:crypto';
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not find this package's entry
import { JSDOM } from 'jsdom';
import { act, createElement } from 'react';
import { createRoot } from 'react-dom/client';
import { expect, onTestFinished, vi } from 'vitest';
import { translate } from './translator.ts';

const textOf = (element): string => element.textContent.replace(/[\u2068\u2069]/g, '');

/** `draw` replaces what is shown. It fails if the translated page then reads differently, and returns the text. */
export function openScreen() {
  const [plain, translated] = [0, 1].map(
    () => new JSDOM('<main></main>', { url: 'https://dice.example/' }).window,
  );
  for (const name of ['window', 'document', 'location', 'localStorage', 'AbortController'])
    vi.stubGlobal(name, plain[name]);
  vi.stubGlobal('IS_REACT_ACT_ENVIRONMENT', true);
  // Node's digest ends on another thread, so one page could have its result before the other.
  const digest = vi
    .spyOn(crypto.subtle, 'digest')
    .mockImplementation(async (name, data) => new Uint8Array(createHash(name).update(data).digest()).buffer);
  const mains = [plain, translated].map(({ document }) => document.querySelector('main'));
  const roots = mains.map((main) => createRoot(main));
  onTestFinished(async () => {
    for (const root of roots) await act(async () => root.unmount());
    digest.mockRestore();
    vi.unstubAllGlobals();
  });
  const [main] = mains;
  return {
    main,
    mains,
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

const idOf = (name: string): string => `id-${name}`;

/**
 * What `takeSeat` returns, at Anna's page. `set` replaces its status and state: by default, a break after one game. Each of `names`
 * has the member `id-NAME`, and `seats` adds to those seats by name. `calls` lists what the page has asked of the table.
 */
export function fakeSeat(terms, names = ['Anna', 'Ben']) {
  const calls = [];
  const methods = ['ready', 'remove', 'approve', 'leave', 'start', 'setName'].map((method) => [
    method,
    async (...given) => void calls.push([method, ...given]),
  ]);
  let status = {};
  const state = {};
  const nameOf = (member) => status.seats.find((seat) => seat.member === member)?.name ?? member;
  function set({ seats = {}, waitingFor = [], ...changes } = {}, own = {}) {
    const plays = changes.state === 'playing' || undefined;
    status = {
      state: 'break',
      games: 1,
      member: idOf('Anna'),
      unanimous: names.length < 4 || undefined,
      fingerprint: 'AAAA-BBBB',
      data: JSON.stringify({ rules: terms.rules, rows: [] }),
      seatsMax: terms.playersMax,
      knocks: [],
      reason: '',
      ...changes,
      seats: names.map((name) => ({
        member: idOf(name),
        name,
        isPresent: true,
        against: [],
        plays,
        ...seats[name],
      })),
    };
    const members = names.map(idOf);
    const group = { name: status.member, members, status: () => ({ waitingFor: waitingFor.map(idOf) }) };
    for (const field of Object.keys(state)) delete state[field];
    Object.assign(state, { hasSat: true, group, about: { players: members, seats: status.seats } }, own);
  }
  set();
  const table = { ...Object.fromEntries(methods), terms, state, invitation: 'link', nameOf };
  return { ...table, status: () => status, set, calls };
}

/** Draws a game's whole page at a `fakeSeat`, with a clock that the test advances. */
export function openPage(AtTable, app, names?: string[]) {
  vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const screen = openScreen();
  const table = fakeSeat(app.terms, names);
  const draw = () => screen.draw(createElement(AtTable, { app, table }));
  const button = (text: string) =>
    [...screen.main.querySelectorAll('button')].find(
      (one) => textOf(one) === text && !one.closest('details:not([open])'),
    );
  return {
    ...screen,
    table,
    button,
    /** Draws a new status and state. */
    show(status?: object, state?: object): Promise<string> {
      table.set(status, state);
      return draw();
    },
    async after(seconds: number): Promise<string> {
      await act(async () => vi.advanceTimersByTime(1_000 * seconds));
      return draw();
    },
    /** Taps on both pages, and returns the calls that the first has made. */
    async tap(text: string) {
      const at = [...screen.main.querySelectorAll('button')].indexOf(button(text));
      expect(at, `the button "${text}"`).toBeGreaterThanOrEqual(0);
      const calls = [];
      for (const main of screen.mains) {
        await act(async () => main.querySelectorAll('button')[at].click());
        calls.push(table.calls.splice(0));
      }
      return calls[0];
    },
  };
}
