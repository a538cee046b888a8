// What the cards page says in each state of a table. Every screen is also drawn on a translated page, which must read alike.
import { createElement } from 'react';
import { expect, test, vi } from 'vitest';
import { VERSION } from '../../../../examples/cards/game.ts';
import { Stage } from '../../../../examples/cards/page/board.tsx';
import { TextsContext, textsFor } from '../../../../examples/cards/page/language.ts';
import { withLastHand } from '../../../../examples/cards/page/last-hand.ts';
import { sceneOf } from '../../../../examples/cards/page/watching.tsx';
import { publicBoardOf } from '../../../../src/screens/table/board.ts';
import { openPage } from '../../../kit/screens.ts';

const NAMES = ['Anna', 'Ben', 'Liar'];
const [ANNA, BEN, LIAR] = NAMES.map((name) => `id-${name}`);
const PLAYING = { state: 'playing' };
const WAITING = { ...PLAYING, waitingFor: ['Liar'] };
const HIDDEN = [undefined, undefined, undefined];
const game = {
  number: 2,
  turn: 2,
  hands: new Map([ANNA, BEN, LIAR].map((member) => [member, [3, 4, 5]])),
  middle: [0, 1, 2],
  stockCount: 0,
  gaveUp: [],
  chips: new Map([ANNA, BEN, LIAR].map((member, at) => [member, 9 - 4 * at])),
  pot: 3,
};
const ended = { ...game, scores: new Map([ANNA, BEN, LIAR].map((member, at) => [member, 20 + at])) };

/** Of a `state`, `game` is the view. */
function open(Board = Stage) {
  const page = openPage({ version: VERSION, Board }, NAMES);
  const show = (status, { game: view, ...state }) => page.show(status, { ...state, view });
  return { ...page, show };
}

test.each([
  ['a turn', { ...game, player: LIAR, last: { player: LIAR, move: 'knock' } }],
  ['the showdown', ended],
])('a name stays text in %s, and is not translated', async (_, shown) => {
  const { show, main, translatable } = open();
  expect(await show({ ...PLAYING, seats: { Liar: { name: '"><img src=x>' } } }, { game: shown })).toContain(
    '<img',
  );
  expect(main.querySelector('img[src=x]')).toBeNull();
  expect(translatable()).not.toContain('<img');
});

const moved = (move, more = {}) => ({
  game: { ...game, player: ANNA, last: { player: BEN, move }, ...more },
});
const STEPS = [
  [{}, 'Shuffling'],
  [{ game: { ...game, player: ANNA } }, '9 chips · 3 in the pot'],
  [moved({ give: 0, take: 2 }), 'Ben swapped the 9 of clubs for the 10 of clubs.'],
  [moved('all'), 'Ben swapped all three for 10 of clubs, jack of clubs, queen of clubs.'],
  [moved('pass', { hands: new Map(game.hands).set(ANNA, [0, 1, 2]) }), 'You have 24 points'],
  [moved(undefined), 'Ben missed the move.'],
  [moved('knock', { knocker: BEN }), 'You have 30 points · Last moves!'],
  [moved('give up', { gaveUp: [BEN] }), 'Ben gave up.'],
  [{ game: ended }, 'Liar10JQ22Ben'],
  [{ game: { ...ended, isStockOut: true } }, 'All have passed, and the stock has run out.'],
];

test('a translated page shows each step of a hand, and keeps the ranks of cards', async () => {
  const { show, translatable } = open();
  for (const [state, text] of STEPS) {
    expect(await show(PLAYING, state)).toContain(text);
    expect(translatable()).not.toMatch(/\b[JQ]\b/);
  }
});

test.each([
  [['de-AT', 'en'], 'de', 'Du bist dran'],
  [['pt-BR', 'es-419'], 'es', 'Te toca'],
  [['FR'], 'fr', 'À vous de jouer'],
  [['ja'], 'ja', 'あなたの番です'],
])('a browser that asks for %j gets a board without English', async (tags, tag, turn) => {
  const value = await textsFor(tags);
  expect([value.tag, value.screens !== undefined]).toEqual([tag, true]);
  const { show, main } = open((props) => createElement(TextsContext, { value }, createElement(Stage, props)));
  let said = '';
  for (const [state] of STEPS) {
    await show(PLAYING, state);
    const labels = [...main.lastChild.querySelectorAll('[aria-label]')].map((one) =>
      one.getAttribute('aria-label'),
    );
    said += [main.lastChild.textContent, ...labels].join(' ');
  }
  expect(said).toContain(turn);
  expect(said).not.toMatch(/\b(the|of|you|your|swap|gave|chips in|undefined)\b/i);
});

test.each([[[]], [['pt']], [['en-GB', 'de']], [['constructor']]])(
  'a browser that asks for %j gets English',
  async (tags) => {
    expect(await textsFor(tags)).toMatchObject({ tag: 'en', screens: undefined });
  },
);

test('a time limit counts down', async () => {
  const { show, after } = open();
  const move = { awaited: [BEN], dueAt: Date.now() + 60_000 };
  expect(await show(PLAYING, { game: { ...game, player: BEN }, move })).toContain('60 s left');
  expect(await after(45)).toContain('15 s left');
});

test.each([ANNA, BEN])(
  'a liar that withholds its shares does not make it the turn of %s, who has moved',
  async (player) => {
    const { show, after } = open();
    const turn = /Your turn|is playing/;
    const showWith = (move) => show(WAITING, { game: { ...game, player }, move });
    expect(await showWith({ awaited: [player] })).toMatch(turn);
    // After a reload the page never hears of a closed question.
    for (const move of [{ awaited: [] }, undefined]) {
      await showWith(move);
      expect(await after(5)).toMatch(/Turning cards up.*Waiting for Liar/);
      expect(await after(0)).not.toMatch(turn);
    }
  },
);

test('nobody reads "Your turn" together with "Waiting for"', async () => {
  const { show, after } = open();
  const showWith = (answer) =>
    show(WAITING, { game: { ...game, player: ANNA }, move: { awaited: [ANNA], answer } });
  await showWith(() => {});
  expect(await after(5)).toContain('Your turn');
  expect(await after(0)).not.toContain('Waiting for');
  expect(await showWith(undefined)).toContain('Waiting for Liar');
  expect(await after(3)).not.toContain('Your turn');
});

test.each([
  ['the shuffle', undefined, 'The game has stopped'],
  ['a turn', { ...game, player: LIAR }, 'The game has stopped'],
])('a connected liar that stalls %s makes the page offer a new table', async (_, shown, heading) => {
  const { show, after, button, main } = open();
  await show(PLAYING, { game: shown });
  await after(30);
  expect(button('Open a new table')).toBeUndefined();
  await show(WAITING, { game: shown });
  await after(30);
  expect(button('Open a new table')).toBeDefined();
  expect(main.querySelector('h2').textContent.replace(/[\u2068\u2069]/g, '')).toBe(heading);
});

test('whoever sits out sees all players, and has no moves', async () => {
  const { show, main, button } = open();
  const hands = new Map([...game.hands].slice(1));
  expect(await show(PLAYING, { game: { ...game, hands, player: BEN } })).toContain('Keep this page open');
  expect([main.querySelectorAll('#opponents bdi').length, button('Pass')]).toEqual([2, undefined]);
});

test('a break shows the cards of the last hand, and hides those of a player who has given up', async () => {
  const { main, seat, after } = open();
  const scores = new Map([
    [ANNA, 30],
    [BEN, 30.5],
  ]);
  seat.set({}, { view: { ...game, gaveUp: [LIAR], scores }, standings: {} });
  expect(await after(0)).toContain('Ben10JQ30½Anna10JQ30Liargave up');
  expect(main.querySelector('#showdown .winner bdi').textContent).toBe('Ben');
});

test('after a reload, a break shows the last showdown, and none of another hand or table', () => {
  const { windows } = open();
  vi.stubGlobal('sessionStorage', windows[0].sessionStorage);
  const scores = new Map([
    [ANNA, 30],
    [BEN, 30.5],
  ]);
  const nameOf = (member) => member.slice(3);
  const shown = { view: { ...game, gaveUp: [LIAR], scores }, isPlaying: true, nameOf };
  // Ben has left since.
  const standings = [ANNA, BEN, LIAR].map((member) => ({
    name: nameOf(member),
    member: member === BEN ? undefined : member,
    last: { score: game.chips.get(member) },
  }));
  const reloaded = (more) =>
    withLastHand({ isPlaying: false, standings, nameOf: (member) => member, ...more });
  expect(reloaded().view).toBeUndefined();
  expect(withLastHand(shown)).toBe(shown);
  const { step, rows } = sceneOf(reloaded());
  expect([step, rows[0].cards, rows[2].cards]).toEqual(['waiting', [3, 4, 5], []]);
  expect([reloaded().nameOf(BEN), reloaded().view.scores]).toEqual(['Ben', scores]);
  for (const other of [{ last: { score: 29 } }, { member: 'id-of-another-table' }, { last: undefined }])
    expect(reloaded({ standings: standings.with(0, { ...standings[0], ...other }) }).view).toBeUndefined();
  expect(reloaded({ isPlaying: true }).view).toBeUndefined();
  sessionStorage.setItem(sessionStorage.key(0), '[{');
  expect(reloaded().view).toBeUndefined();
});

test('watchers get the middle and the showdown, and never a card that was only dealt', async () => {
  const { show, seat } = open();
  const hidden = { hands: new Map(game.hands).set(ANNA, [20, 21, 22]).set(LIAR, HIDDEN) };
  await show(PLAYING, { game: { ...game, ...hidden, player: BEN } });
  const { middle, rows } = sceneOf(publicBoardOf(seat));
  expect([middle, rows.flatMap(({ cards }) => cards)]).toEqual([[0, 1, 2], []]);
  await show(PLAYING, { game: { ...game, ...hidden, gaveUp: [ANNA], scores: new Map([[BEN, 21]]) } });
  expect(sceneOf(publicBoardOf(seat)).rows.map(({ cards }) => cards)).toEqual([[], [3, 4, 5], []]);
});
