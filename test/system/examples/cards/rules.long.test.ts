// The rules of Thirty-One under `rehearse`, without a cache, and with short decks.
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { DECK, playHand, resultOf, scoreOf } from '../../../../examples/cards/game.ts';
import { LIMITS, openCards } from '../../../../examples/cards/lib/cards.ts';
import { computeHere } from '../../../../examples/cards/lib/jobs.ts';
import { rehearse } from '../../../../src/rehearse.ts';
import { runGame } from '../../../../src/screens/game/run-game.ts';
import { runs } from '../../../kit/runs.ts';

/** The draw seats the players in the order of their names. */
const DUEL = { members: ['anna', 'ben'], group: { unanimous: true, ...LIMITS }, random: () => [0, 1] };

/** A page that makes the move of each turn, and keeps all that it is shown. */
function pageWith(moves) {
  const games = [];
  function onChange({ view, move }) {
    if (view !== undefined && view !== games.at(-1)) games.push(view);
    return moves[view?.turn] && move?.answer?.(moves[view.turn]);
  }
  return { games, onChange };
}

/** Plays one hand, and returns its last state. `changed` replaces what the rules get as `game`. */
async function hand(
  group,
  { onChange },
  { size = 9, players = group.members, compute, changed = (game) => game } = {},
) {
  const hands = [];
  async function play(_, game) {
    hands.push(
      await playHand(group, await openCards(group, { compute }), changed(game), DECK.slice(0, size)),
    );
    return resultOf(hands[0]);
  }
  await runGame(group, { number: 1, players }, play, onChange);
  return hands[0];
}

test.each([
  ['A K 10 of one suit', [7, 6, 3], 31],
  ['three sevens', [0, 8, 16], 30.5],
  ['7 8 of one suit, and an ace', [0, 1, 15], 15],
  ['three suits', [0, 9, 23], 11],
])('the score of %s', (_, values, score) => expect(scoreOf(values)).toBe(score));

test('swaps open only what is given, a knock leaves one more move, and a reload gives the hand back', async () => {
  const pages = [];
  const { result } = await rehearse((group, player) => {
    const page = pageWith([{ give: 0, take: 2 }, 'all', 'knock', { give: 2, take: 0 }]);
    if (group.name === 'anna') pages.push(page);
    const reloads = ({ view, move }) =>
      group.name === 'anna' && player.reloads === 0 && move && view.turn === 2;
    return hand(group, { onChange: (board) => (reloads(board) ? player.reload() : page.onChange(board)) });
  }, DUEL);
  const places = (backs) => [...backs].map((back) => back.at(-1)).join('');
  expect([...result.hands.values(), result.middle].map(places)).toEqual(['812', '673', '045']);
  expect(pages[1].games.map(({ open }) => places(open.keys()))).toEqual([
    '',
    '678',
    '6780',
    '6780345',
    '6780345',
    '678034512',
  ]);
  const [before, after] = pages.map(({ games }) => games.at(-1).dealt);
  expect([after.size, after]).toEqual([3, before]);
  for (const [back, value] of before) expect(result.open.get(back)).toBe(value);
  const { scores } = result;
  for (const [name, backs] of result.hands)
    expect(scores.get(name)).toBe(scoreOf(backs.map((back) => result.open.get(back))));
});

test('invalid moves are passes: they renew the middle, open no held card, and end with the stock', async () => {
  const page = pageWith(['pass', undefined, 'pass']);
  const invalid = { give: 3, take: 'length' };
  // ben's rules take any answer for a pass.
  const schema = v.pipe(
    v.unknown(),
    v.transform(() => 'pass'),
  );
  const changed = (game) => ({
    ...game,
    askMove: (topic, player, options) => game.askMove(topic, player, { ...options, schema }),
  });
  const ben = (group) =>
    hand(group, pageWith([undefined, invalid, undefined, invalid]), { size: 12, changed });
  const { result, warnings } = await rehearse((group) => hand(group, page, { size: 12 }), {
    ...DUEL,
    liars: { ben },
  });
  expect(warnings.map(({ code }) => code)).toContain('answer-refused');
  expect(result).toMatchObject({ turn: 4, stock: [] });
  expect(page.games.slice(1, 6).map(({ open }) => open.size)).toEqual([3, 3, 6, 6, 12]);
});

test('a page may sort what it is shown, and is asked for no move before it has its cards', async () => {
  const { result } = await rehearse((group, player) => {
    const page = pageWith([{ give: 0, take: 0 }, 'knock', 'pass']);
    async function slowly(name, ...args) {
      if (name === 'giveShares') await player.after(10_000);
      return computeHere(name, ...args);
    }
    if (group.name === 'ben') return hand(group, page, { compute: slowly });
    function onChange(board) {
      const { view, move } = board;
      for (const backs of view ? [...view.hands.values(), view.middle] : []) backs.sort().reverse();
      if (move !== undefined) expect(view.dealt.size).toBe(3);
      return page.onChange(board);
    }
    return hand(group, { onChange });
  }, DUEL);
  expect(result.middle[0]).toBe('deck 1#0');
});

test('rules that the result of show steers are found out', async () => {
  async function mistaken(group) {
    const cards = await openCards(group);
    const backs = await cards.deck('deck', [1]);
    if (await cards.show(backs, 'anna')) await cards.reveal(backs);
  }
  await expect(rehearse(mistaken, DUEL)).rejects.toThrow(/cards\/1 share/);
});

const THREE = { ...DUEL, members: ['anna', 'ben', 'cleo'] };

test('a draw seats those who play, and one who sits out gets no cards', async () => {
  const dealt = [];
  async function rules(group) {
    const page = pageWith(['knock', 'pass']);
    const last = await hand(group, page, { players: ['ben', 'cleo'] });
    if (page.games.at(-1).dealt.size > 0) dealt.push(group.name);
    return last;
  }
  const { result } = await rehearse(rules, { ...THREE, random: () => [1] });
  expect([[...result.scores.keys()], result.knocker, [...new Set(dealt)].sort()]).toEqual([
    ['cleo', 'ben'],
    'cleo',
    ['ben', 'cleo'],
  ]);
});

test('one of three gives up while another thinks, keeps its cards hidden, and a reload changes nothing', async () => {
  function rules(group, player) {
    const page = pageWith(['pass', 'pass', undefined, 'pass', 'pass']);
    async function onChange(board) {
      const { view, move, giveUp } = board;
      if (group.name === 'cleo') return giveUp && player.after(30_000).then(giveUp);
      if (group.name === 'ben' && player.reloads === 0 && move && view.turn === 4) return player.reload();
      if (move?.answer && view.turn === 0) await player.after(60_000);
      return page.onChange(board);
    }
    return hand(group, { onChange }, { size: 15 });
  }
  const { result } = await rehearse(rules, { ...THREE, random: () => [0, 1, 2] });
  expect(result).toMatchObject({ gaveUp: ['cleo'], turn: 5, stock: [] });
  expect([...result.scores.keys()]).toEqual(['anna', 'ben']);
  expect(result.hands.get('cleo').filter((back) => result.open.has(back))).toEqual([]);
});

test('two agree on a hand through delays and reloads', async () => {
  const rules = (group) => hand(group, pageWith(['all', 'knock', 'pass']));
  const { result } = await rehearse(rules, { ...DUEL, liars: {}, seeds: 1 + runs(8), spread: true });
  expect(result.scores.size).toBe(2);
});
