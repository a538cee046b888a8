// What the board says when a liar or this device stops the game.
import { createElement } from 'react';
import { renderToStaticMarkup } from 'react-dom/server';
import { expect, test, vi } from 'vitest';
import { Board } from '../../../../examples/cards/page/board.tsx';

// Static markup runs no timers, so every wait counts as a long one.
vi.mock('../../../../template-group/page/parts.tsx', async (original) => ({
  ...(await original()),
  useHasLasted: (condition) => condition,
}));

const members = ['anna', 'ben', 'liar'];
const backs = ['a', 'b', 'c'];
const game = {
  number: 1,
  turn: 2,
  hands: new Map(members.map((member) => [member, backs])),
  middle: backs,
  stock: [],
  open: new Map(backs.map((back, value) => [back, value])),
};
const result = { scores: new Map(members.map((member) => [member, 24])), winners: ['liar'] };

function draw(state, { nameOf = String, waitingFor = ['liar'] } = {}) {
  const group = { members, status: () => ({ peers: [{ state: 'connected' }], waitingFor, unanimous: true }) };
  const table = {
    lobby: { member: 'anna', nameOf, status: () => ({}) },
    state: { group, ...state },
    missing: () => ({ away: [] }),
  };
  return renderToStaticMarkup(createElement(Board, { table })).replace(/[\u2068\u2069]/g, '');
}

test.each([
  ['a shuffle', { game, shuffler: 'liar' }],
  ['a turn', { game: { ...game, player: 'liar', last: { player: 'liar', move: 'knock' } } }],
  ['the showdown', { game: { ...game, result }, decision: { voters: [] } }],
  ['the notice of a cheat', { caught: { cheat: 'liar', kind: 'key' }, isClosed: true }],
])('a name stays text in %s', (_, state) => {
  const html = draw(state, { nameOf: () => '"><img src=x>' });
  expect(html).toContain('&lt;img');
  expect(html).not.toContain('<img');
});

test.each(['anna', 'ben'])(
  'a liar that withholds its shares does not make it the turn of %s, who has moved',
  (player) => {
    const turn = /Your turn|is playing/;
    const drawWith = (move) => draw({ game: { ...game, player }, move });
    expect(drawWith({ awaited: [player] })).toMatch(turn);
    // After a reload the page never hears of a closed question.
    for (const move of [{ awaited: [] }, undefined]) {
      expect(drawWith(move)).toContain('Waiting for liar');
      expect(drawWith(move)).not.toMatch(turn);
    }
  },
);

test('a connected liar that stalls any step makes the page offer a new table', () => {
  for (const shown of [undefined, game, { ...game, player: 'liar' }, { ...game, result }]) {
    expect(draw({ game: shown })).toContain('Open a new table');
    expect(draw({ game: shown }, { waitingFor: [] })).not.toContain('Open a new table');
  }
});

test.each([
  [{ give: 0, take: 2 }, 'ben swapped the 9 of clubs for the 10 of clubs.'],
  ['all', 'ben swapped all three for 10 of clubs, jack of clubs, queen of clubs.'],
])('the news of the move %j names the cards', (move, news) => {
  const hands = new Map(game.hands).set('ben', ['d', 'e', 'f']);
  const open = new Map([...'abcdef'].map((back, value) => [back, value]));
  const html = draw({ game: { ...game, hands, open, player: 'anna', last: { player: 'ben', move } } });
  expect(html.replace(/<[^>]*>/g, '')).toContain(news);
});

test('a cheat cannot hide behind the name Nobody', () => {
  const html = draw({ caught: { cheat: 'Nobody', kind: 'key' }, isClosed: true });
  expect(html).toContain('The player <span><bdi class="name" translate="no">Nobody</bdi></span> has sent');
});

test('a device that fails in the vote does not declare the table finished', () => {
  const closed = { game: { ...game, result }, isClosed: true };
  expect(draw(closed)).toContain('the last hand');
  expect(draw({ ...closed, error: new Error('no worker') })).not.toContain('the last hand');
});
