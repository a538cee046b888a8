// What the cards page says in each state of a table. Every screen is also drawn on a translated page, which must read alike.
import { expect, test } from 'vitest';
import { TERMS } from '../../../../examples/cards/game.ts';
import { CheatError } from '../../../../examples/cards/lib/cards.ts';
import { Board, Rules } from '../../../../examples/cards/page/board.tsx';
import { AtTable } from '../../../../template-group/page/app.tsx';
import { openPage } from '../../../kit/screens.ts';

const NAMES = ['Anna', 'Ben', 'Liar'];
const [ANNA, BEN, LIAR] = NAMES.map((name) => `id-${name}`);
const PLAYING = { state: 'playing' };
const WAITING = { ...PLAYING, waitingFor: ['Liar'] };
const game = {
  number: 2,
  turn: 2,
  hands: new Map([ANNA, BEN, LIAR].map((member) => [member, [...'def']])),
  middle: [...'abc'],
  stock: [],
  gaveUp: [],
  open: new Map([...'abcdef'].map((back, value) => [back, value])),
};
const ended = { ...game, scores: new Map([ANNA, BEN, LIAR].map((member, at) => [member, 20 + at])) };

const open = () => openPage(AtTable, { terms: TERMS, Board, Rules, phonesCommand: 'phones' }, NAMES);
const caught = () => ({ error: new CheatError(LIAR, 'key') });

test.each([
  ['a shuffle', () => ({ game, shuffler: LIAR })],
  ['a turn', () => ({ game: { ...game, player: LIAR, last: { player: LIAR, move: 'knock' } } })],
  ['the showdown', () => ({ game: ended })],
  ['the notice of a cheat', caught],
])('a name stays text in %s, and is not translated', async (_, stateOf) => {
  const { show, main, translatable } = open();
  expect(await show({ ...PLAYING, seats: { Liar: { name: '"><img src=x>' } } }, stateOf())).toContain('<img');
  expect(main.querySelector('img[src=x]')).toBeNull();
  expect(translatable()).not.toContain('<img');
});

test('a translated page shows each step of a hand, and keeps the ranks of cards', async () => {
  const { show, translatable } = open();
  const moved = (move, more = {}) => ({
    game: { ...game, player: ANNA, last: { player: BEN, move }, ...more },
  });
  const betterHand = new Map(game.hands).set(ANNA, [...'abc']);
  for (const [state, text] of [
    [{}, 'Exchanging keys'],
    [{ game, shuffler: ANNA }, 'You are shuffling'],
    [{ game, shuffler: BEN }, 'Ben is shuffling'],
    [{ game }, 'Dealing'],
    [moved({ give: 0, take: 2 }), 'Ben swapped the 9 of clubs for the 10 of clubs.'],
    [moved('all'), 'Ben swapped all three for 10 of clubs, jack of clubs, queen of clubs.'],
    [moved('pass', { hands: betterHand }), 'You have 24 points'],
    [moved('knock', { knocker: BEN }), 'You have 30 points · Last moves!'],
    [moved('give up', { gaveUp: [BEN] }), 'Ben gave up.'],
    [{ game: ended }, 'Liar wins'],
  ]) {
    expect(await show(PLAYING, state)).toContain(text);
    expect(translatable()).not.toMatch(/\b[JQ]\b/);
  }
});

test.each([ANNA, BEN])(
  'a liar that withholds its shares does not make it the turn of %s, who has moved',
  async (player) => {
    const { show, after } = open();
    const turn = /Your turn|is playing/;
    const showWith = (move) => show(WAITING, { game: { ...game, player }, move });
    expect(await showWith({ awaited: [player] })).toMatch(turn);
    await after(5);
    // After a reload the page never hears of a closed question.
    for (const move of [{ awaited: [] }, undefined]) {
      expect(await showWith(move)).toContain('Waiting for Liar');
      expect(await showWith(move)).not.toMatch(turn);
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
  expect(await after(0)).not.toContain('Your turn');
});

test.each([
  ['the keys', undefined, 'The game has stopped'],
  ['the shuffle', game, 'The game has stopped'],
  ['a turn', { ...game, player: LIAR }, 'The game has stopped'],
  ['the result', ended, 'Liar wins'],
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

test('a cheat cannot hide behind the name Nobody, and nothing is dealt again', async () => {
  const { show, main, button } = open();
  await show({ ...PLAYING, seats: { Liar: { name: 'Nobody' } } }, caught());
  expect(main.querySelector('#cheat .name').textContent).toContain('Nobody');
  expect([button('Try again'), button('Play again')]).toEqual([undefined, undefined]);
  expect(button('Open a new table')).toBeDefined();
});

test('whoever sits out sees all players, and has no moves', async () => {
  const { show, main, button } = open();
  const hands = new Map([...game.hands].slice(1));
  expect(await show(PLAYING, { game: { ...game, hands, player: BEN } })).toContain('Keep this page open');
  expect([main.querySelectorAll('#opponents bdi').length, button('Pass')]).toEqual([2, undefined]);
});

test('after a reload, a break shows the cards of the last hand and the wins', async () => {
  const { show, main, tap } = open();
  const rows = [
    { name: 'Ben', wins: 2, last: { hasWon: true, score: 30.5, shown: [0, 8, 16] } },
    { name: 'Liar', wins: 1, last: { hasWon: false } },
    { name: 'Zoë', wins: 1 },
  ];
  expect(await show({ result: { rules: TERMS.rules, rows } })).toMatch(
    /Ben winsBen2 wins77730½Liar1 wingave up.*Former players: Zoë with 1 win/,
  );
  expect(main.querySelector('#showdown svg').getAttribute('aria-label')).toBe('7 of clubs');
  expect(await tap('Play again')).toEqual([['ready']]);
});
