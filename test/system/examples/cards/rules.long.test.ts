// The rules of Thirty-One under `rehearse`, with short decks.
import { expect, test } from 'vitest';
import { payIn, payOut } from '../../../../examples/cards/chips.ts';
import { DECK, playHand, ROUNDS_MAX, scoreOf } from '../../../../examples/cards/game.ts';
import { rehearse } from '../../../../src/rehearse.ts';
import { runGame } from '../../../../src/screens/game/run-game.ts';
import { withSecrets } from '../../../../src/secrets.ts';
import { runs } from '../../../kit/runs.ts';

/** The players sit in the order of their names, and get the cards 0 1 2, 3 4 5, and so on. */
const FIXED = { random: () => [0, 1], shuffle: () => [] };
const DUEL = { ...FIXED, members: ['anna', 'ben'] };
const THREE = { ...FIXED, members: ['anna', 'ben', 'cleo'] };
const HIDDEN = [undefined, undefined, undefined];
const mapOf = (object) => new Map(Object.entries(object));

/** A page that makes the move of each turn, and keeps all that it is shown. */
function pageWith(moves) {
  const views = [];
  function onChange({ view, move }) {
    if (view !== undefined && view !== views.at(-1)) views.push(view);
    return moves[view?.turn] && move?.answer?.(moves[view.turn]);
  }
  return { views, onChange };
}

function hand(group, { onChange }, { size = 9, ...about } = {}) {
  const play = withSecrets((...given) => playHand(...given, DECK.slice(0, size)));
  return runGame(group, { number: 1, players: group.members, ...about }, play, onChange);
}

/** Plays one hand, and returns its result and each member's views. */
async function played(moves, { size, players, ...options }) {
  const views = {};
  function member(group) {
    const page = pageWith(moves);
    views[group.name] ??= page.views;
    return hand(group, page, { size, ...(players && { players }) });
  }
  return { ...(await rehearse(member, options)), views };
}

test.each([
  ['A K 10 of one suit', [7, 6, 3], 31],
  ['three sevens', [0, 8, 16], 30.5],
  ['7 8 of one suit, and an ace', [0, 1, 15], 15],
  ['three suits', [0, 9, 23], 11],
])('the score of %s', (_, values, score) => expect(scoreOf(values)).toBe(score));

test('swaps open only what is given, a knock leaves one more move, and the best hand takes the pot', async () => {
  const { result, views } = await played([{ give: 0, take: 1 }, 'all', 'knock', { give: 2, take: 0 }], DUEL);
  expect(views.ben.map(({ hands }) => hands.get('anna'))).toEqual([
    HIDDEN,
    ...Array(3).fill([7, undefined, undefined]),
    [7, 1, 2],
  ]);
  expect(views.ben.at(-1).scores).toEqual(mapOf({ anna: 28, ben: 27 }));
  const chips = mapOf({ anna: 11, ben: 9 });
  expect(result).toEqual({ winners: ['anna'], scores: chips, carry: { table: 0, members: chips } });
});

test('at an ordinary table, missed moves are passes: they renew the middle, and open no held card before the end', async () => {
  const { views, result } = await played(Array(8).fill('pass'), { ...FIXED, size: 18 });
  const silent = await played(['pass', undefined, 'pass', 'pass', 'pass', undefined, 'pass', 'pass'], {
    ...FIXED,
    size: 18,
  });
  expect(silent.result).toEqual(result);
  expect(silent.views.anna[2].last).toMatchObject({ player: 'ben', move: undefined });
  expect(silent.views.anna.map(({ hands }) => hands.get('ben'))).toEqual([
    ...Array(8).fill(HIDDEN),
    [3, 4, 5],
  ]);
  expect(views.anna.map(({ middle }) => middle[0])).toEqual([12, 12, 12, 12, 15, 15, 15, 15, 15]);
  expect(views.anna.at(-1).isStockOut).toBe(true);
});

test('an ordinary table finishes the hand without a player who has gone', async () => {
  function member(group, player) {
    const page = pageWith(['knock', 'pass', 'pass']);
    const onChange = (board) => (group.name === 'dan' && board.view ? player.leave() : page.onChange(board));
    return hand(group, { onChange }, { size: 15 });
  }
  expect((await rehearse(member, FIXED)).result.scores).toEqual(mapOf({ anna: 9, ben: 13, cleo: 9, dan: 9 }));
});

test('a hand ends although all swap for ever', async () => {
  const { views } = await played(Array(1_000).fill('all'), DUEL);
  expect(views.anna.at(-1).turn).toBe(2 * ROUNDS_MAX);
});

test('a page may sort what it is shown', async () => {
  function member(group) {
    const page = pageWith([{ give: 0, take: 0 }, 'knock', 'pass']);
    function onChange(board) {
      const { hands = new Map(), middle = [], gaveUp = [] } = group.name === 'anna' ? (board.view ?? {}) : {};
      for (const cards of [...hands.values(), middle]) cards.sort().reverse();
      gaveUp.push('ben');
      return page.onChange(board);
    }
    return hand(group, { onChange });
  }
  expect((await rehearse(member, DUEL)).result.winners).toEqual(['ben']);
});

test('a draw seats those who play, and one who sits out sees no hand', async () => {
  const { views } = await played(['knock', 'pass'], {
    ...THREE,
    players: ['ben', 'cleo'],
    random: () => [1],
  });
  expect([...views.anna[0].hands]).toEqual([
    ['cleo', HIDDEN],
    ['ben', HIDDEN],
  ]);
});

test('one of three gives up while another thinks, keeps its cards hidden, and a reload changes nothing', async () => {
  const views = {};
  function member(group, player) {
    const page = pageWith(['pass', 'pass', undefined, 'pass', 'pass']);
    views[group.name] = page.views;
    async function onChange(board) {
      const { view, move, giveUp } = board;
      if (group.name === 'cleo') return giveUp && player.after(30_000).then(giveUp);
      if (group.name === 'ben' && player.reloads === 0 && move && view.turn === 4) return player.reload();
      if (move?.answer && view.turn === 0) await player.after(60_000);
      return page.onChange(board);
    }
    return hand(group, { onChange }, { size: 15 });
  }
  const { result } = await rehearse(member, THREE);
  expect(result.scores).toEqual(mapOf({ anna: 9, ben: 12, cleo: 9 }));
  expect(views.ben.at(-1)).toMatchObject({ gaveUp: ['cleo'], stockCount: 0 });
  expect(views.ben.at(-1).hands.get('cleo')).toEqual(HIDDEN);
});

test('chips last to the next hand, also those of a player who sits out', async () => {
  async function evening(group) {
    const page = () => pageWith(['knock', 'pass', 'pass']);
    const { carry } = await hand(group, page(), { size: 12 });
    return (await hand(group, page(), { number: 2, players: ['anna', 'cleo'], carried: carry })).carry;
  }
  const { result } = await rehearse(evening, THREE);
  expect(result).toEqual({ table: 0, members: mapOf({ anna: 8, ben: 12, cleo: 10 }) });
});

test('a shared pot keeps its rest, nobody pays without chips, and a newcomer overtakes nobody', () => {
  const players = ['anna', 'ben', 'new'];
  const stakes = (members, table) => payIn({ players, carried: { table, members: mapOf(members) } });
  expect(stakes({ anna: 16, ben: 4 }, 0)).toEqual({ chips: mapOf({ anna: 15, ben: 3, new: 3 }), pot: 3 });
  expect(payOut(stakes({ anna: 18, ben: 0 }, 2), ['ben', 'new'])).toEqual({
    chips: mapOf({ anna: 17, ben: 1, new: 1 }),
    pot: 1,
  });
});

test.each([
  ['two', { members: DUEL.members }, 9],
  ['four', {}, 15],
])('%s lose no chip through delays, reloads and liars', async (_, table, size) => {
  // A liar may replace the knock, and a duel waits for every move. So there is one for each turn that a hand can have.
  const moves = ['all', 'knock', ...Array(4 * ROUNDS_MAX).fill('pass')];
  async function member(group) {
    const { carry } = await hand(group, pageWith(moves), { size });
    return (
      [...carry.members.values()].reduce((sum, chips) => sum + chips, carry.table) / group.members.length
    );
  }
  const { reach } = await rehearse(member, { ...table, seeds: 1 + runs(8) });
  expect(new Set(reach.runs.map(({ result }) => result))).toEqual(new Set([10]));
});
