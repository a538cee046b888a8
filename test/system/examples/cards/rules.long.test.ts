// The rules of Thirty-One under `rehearse`, without a cache, and with short decks.
import { expect, test } from 'vitest';
import { DECK, playHand, scoreOf } from '../../../../examples/cards/game.ts';
import { LIMITS, openCards } from '../../../../examples/cards/lib/cards.ts';
import { computeHere } from '../../../../examples/cards/lib/jobs.ts';
import { ask } from '../../../../src/group.ts';
import { rehearse } from '../../../../src/rehearse.ts';
import { runs } from '../../../kit/runs.ts';

/** The draw seats the players in the order of their names. */
const DUEL = { members: ['anna', 'ben'], group: { unanimous: true, ...LIMITS }, random: () => [0, 1] };
const TURN_MS = 5_000;

/** A page that makes the move of each turn, and keeps all that it is shown. */
function pageWith(moves) {
  const page = {
    turnMs: TURN_MS,
    games: [],
    show: (game) => page.games.push(game),
    onDealt: (dealt) => Object.assign(page, { dealt }),
    onMove: ({ answer }) => moves[page.games.at(-1).turn] && answer?.(moves[page.games.at(-1).turn]),
  };
  return page;
}

const hand = async (group, page, size = 9, options = {}) =>
  playHand(group, await openCards(group, options), page, 1, { deck: DECK.slice(0, size) });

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
    const reloads = () => group.name === 'anna' && player.reloads === 0 && page.games.at(-1).turn === 2;
    return hand(group, {
      ...page,
      onMove: (question) => (reloads() ? player.reload() : page.onMove(question)),
    });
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
  expect(pages[1].dealt).toEqual(pages[0].dealt);
  for (const [back, value] of pages[0].dealt) expect(result.open.get(back)).toBe(value);
  const { scores } = result;
  for (const [name, backs] of result.hands)
    expect(scores.get(name)).toBe(scoreOf(backs.map((back) => result.open.get(back))));
});

test('time-outs and invalid moves are passes: they renew the middle, open no held card, and end with the stock', async () => {
  const page = pageWith([]);
  const ben = (group) => {
    void ask(group, 'move 1 1', {
      from: ['ben'],
      timeoutMs: TURN_MS,
      onChange: ({ answer }) => answer?.({ give: 3, take: 'length' }),
    });
    return hand(group, pageWith([]), 12);
  };
  const { result, warnings } = await rehearse((group) => hand(group, page, 12), { ...DUEL, liars: { ben } });
  expect(warnings.map(({ code }) => code)).toContain('answer-refused');
  expect(result).toMatchObject({ turn: 4, stock: [] });
  expect(page.games.slice(1, 6).map(({ open }) => open.size)).toEqual([3, 3, 6, 6, 12]);
});

test('a page may sort what it is shown, and withheld shares cost the player no time', async () => {
  const { result } = await rehearse((group, player) => {
    const page = pageWith([{ give: 0, take: 0 }, 'knock', 'pass']);
    async function slowly(name, ...args) {
      if (name === 'giveShares') await player.after(2 * TURN_MS);
      return computeHere(name, ...args);
    }
    if (group.name === 'ben') return hand(group, page, 9, { compute: slowly });
    function show(game) {
      for (const backs of [...game.hands.values(), game.middle]) backs.reverse();
      page.show(game);
    }
    return hand(group, { ...page, show, onMove: (question) => page.dealt && page.onMove(question) });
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
    const page = { ...pageWith(['knock', 'pass']), onDealt: () => dealt.push(group.name) };
    return playHand(group, await openCards(group), page, 1, {
      players: ['ben', 'cleo'],
      deck: DECK.slice(0, 9),
    });
  }
  const { result } = await rehearse(rules, { ...THREE, random: () => [1] });
  expect([[...result.scores.keys()], result.knocker, dealt.sort()]).toEqual([
    ['cleo', 'ben'],
    'cleo',
    ['ben', 'cleo'],
  ]);
});

test('one of three gives up while another thinks, keeps its cards hidden, and a reload changes nothing', async () => {
  function rules(group, player) {
    const page = pageWith(['pass', 'pass', undefined, 'pass', 'pass']);
    const thinkMs = ({ topic }) => (topic === 'move 1 0' ? 60_000 : 0);
    const reloads = () => group.name === 'ben' && player.reloads === 0 && page.games.at(-1).turn === 4;
    const onMove = (question) =>
      reloads() ? player.reload() : player.after(thinkMs(question)).then(() => page.onMove(question));
    const onGiveUp = ({ answer }) => group.name === 'cleo' && player.after(30_000).then(() => answer?.(true));
    return hand(group, { ...page, turnMs: undefined, onMove, onGiveUp }, 15);
  }
  const { result } = await rehearse(rules, { ...THREE, random: () => [0, 1, 2] });
  expect(result).toMatchObject({ gaveUp: ['cleo'], turn: 5, stock: [] });
  expect([...result.scores.keys()]).toEqual(['anna', 'ben']);
  expect(result.hands.get('cleo').filter((back) => result.open.has(back))).toEqual([]);
});

test('two agree on a hand through delays, reloads and missed turns', async () => {
  const rules = (group) => hand(group, pageWith(['all', 'knock', 'pass']));
  const { result } = await rehearse(rules, { ...DUEL, liars: {}, seeds: 1 + runs(8), spread: true });
  expect(result.scores.size).toBe(2);
});
