// The samples of docs/guides/game-recipes.md.
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { rehearse } from '../../../src/rehearse.ts';
import { runGame } from '../../../src/screens/game/run-game.ts';
import { blockOf } from '../../kit/race.ts';
import { importSample } from '../../kit/samples.ts';
import { played, table } from '../../secrets/kit.ts';

const { askFirst, yieldToOthers } = await importSample('game-recipes', 'askFirst');
const { botCard } = await importSample('game-recipes', 'botCard');
const { askWords } = await importSample('game-recipes', 'askWords');

test.each([
  ['?goal=20', 20],
  ['?goal=1e9', 12],
  ['', 12],
])('the query "%s" gives the rules and the version the goal %i', (search, goal) => {
  const mountTable = (_, options) => mounted.push(options);
  const given = {
    location: { search },
    mountTable,
    byId: String,
    RELAYS: {},
    VERSION: 'race 1',
    rulesTo: Number,
    draw: String,
  };
  const mounted = [];
  new Function(...Object.keys(given), blockOf('rulesTo', 'docs/guides/game-recipes.md'))(
    ...Object.values(given),
  );
  expect(mounted).toMatchObject([{ version: `race 1 to ${goal}`, play: goal }]);
});

/** Returns what `rules` has returned. `taps` has for some players after how many milliseconds they make which move. */
function playing(rules, taps, options = {}) {
  async function member(group, player) {
    let outcome: unknown;
    async function play(_, game) {
      outcome = await rules(game);
      return {};
    }
    const [afterMs, tapped] = taps[group.name] ?? [];
    let open: unknown;
    await runGame(group, { number: 1, players: group.members }, play, async ({ move }) => {
      open = move;
      yieldToOthers(move);
      if (afterMs === undefined || move?.answer === undefined) return;
      await player.after(afterMs);
      if (open === move) await move.answer(tapped);
    });
    return outcome;
  }
  return rehearse(member, options);
}

const guess = (game) => askFirst(game, game.players, v.string());

test.each([2, 4])('among %i the first move ends the question', async (n) => {
  const { result, elapsedMs } = await playing(
    guess,
    { anna: [9_000, 'late'], ben: [2_000, 'early'] },
    table(n),
  );
  expect(result.first).toEqual(['ben', 'early']);
  expect(elapsedMs).toBeLessThan(3_000);
});

test('a null at once takes no move from the others', async () => {
  const { result } = await playing(guess, { anna: [0, null], ben: [2_000, 'guess'] });
  expect(result.first).toEqual(['ben', 'guess']);
});

test('without a move, the time runs once', async () => {
  const { result, elapsedMs } = await playing(guess, {});
  expect([result.first, elapsedMs < 120_000]).toEqual([undefined, true]);
});

test.each([
  ['anna', 'undo', ['anna', 'undo']],
  ['anna', 'step', ['ben', 'step']],
])('before the turn of ben, %s tries the move %s', async (player, move, first) => {
  const isLegal = (name, made) => (made === 'undo') === (name === 'anna');
  const turn = (game) => askFirst(game, ['anna', 'ben'], v.picklist(['step', 'undo']), isLegal);
  const { result } = await playing(turn, { ben: [5_000, 'step'], [player]: [1_000, move] }, table(2));
  expect(result.first).toEqual(first);
});

test('the bot plays a card that fits if it has one, and nobody sees its others', async () => {
  async function rules(secrets) {
    const hand = await secrets.shuffle([1, 4, 3, 5]);
    const isEven = (card) => card % 2 === 0;
    const cards = [await botCard(secrets, hand, isEven), await botCard(secrets, hand, isEven)];
    return { cards, rest: hand.map((card) => card.peek()) };
  }
  const { outcomes } = await played(rules, { ...table(2), shuffle: () => [] });
  expect([...outcomes.values()]).toEqual(Array(2).fill({ cards: [4, 1], rest: [undefined, undefined] }));
});

test('the longest list of words fits into a move', async () => {
  const longest = [...'あいうえおかきくけこさしすせそたちつてと'].map((letter) => letter.repeat(16));
  const { result } = await playing(askWords, { anna: [0, longest], ben: [0, ['beach', 'moon']] }, table(2));
  expect(result.words).toEqual(['beach', 'school', 'train', ...longest, 'moon']);
});
