// ben lies, and in a group of three cleo may help him.
import * as v from 'valibot';
import { describe, expect, test } from 'vitest';
import { ask, assertSame, seededRandom } from '../../../src/group.ts';
import {
  FOUR,
  GIVES_UP,
  MOVE,
  outcomeOf,
  plain,
  quick,
  say,
  seal,
  standing,
  THREE,
  TWO,
  UNTIMED_MS,
  YIELDS,
} from './kit.ts';

const ofBen = async (game) => plain(await game.askMove('a', 'ben', MOVE));
const twiceOfBen = async (game) => [await ofBen(game), await ofBen(game)];
const all = async (game) => plain(await game.askMoves('a', game.players, MOVE));
const MISSED = { random: true };

describe('the clock', () => {
  test('ben cannot make anna miss a simultaneous move by choosing when it starts', async () => {
    async function ben(group, player) {
      standing(group);
      await player.after(600_000);
      await say(group, 1, group.members, 3, { sealed: true, timeoutMs: 0 });
    }
    const away = ({ move }, { player }) => move?.answer && player.after(720_000).then(() => move.answer(1));
    expect((await outcomeOf(all, away, { ...TWO, liars: { ben } })).moves).toEqual({ anna: 1, ben: 3 });
  });

  test('nobody waits for ben once his own time is up, as it can be on a page of 0.12.0', async () => {
    function ben(group) {
      standing(group);
      return say(group, 1, 'ben', undefined, { timeoutMs: 1_000 });
    }
    expect(await outcomeOf(ofBen, quick, { ...TWO, liars: { ben } })).toEqual(MISSED);
  });

  test('among four, ben cannot end the turn of another', async () => {
    const ben = (group) => say(group, 1, 'anna', undefined, { timeoutMs: 0 });
    const thinking = ({ move }, { player }) =>
      move?.answer && player.after(20_000).then(() => move.answer(1));
    const steps = async (game) => plain(await game.askMove('a', 'anna', MOVE));
    expect(await outcomeOf(steps, thinking, { ...FOUR, liars: { ben } })).toEqual({ move: 1, random: true });
  });
});

describe('false reports', () => {
  test.each([
    ['yields although nobody has given up', TWO, YIELDS],
    ['names anna as having given up', TWO, { gaveUp: 'anna' }],
    ['gives up among four', FOUR, GIVES_UP],
    ['yields among four', FOUR, YIELDS],
  ])('ben misses his move, and the die is drawn, if he %s', async (_, table, value) => {
    function ben(group) {
      if (table === TWO) standing(group);
      return say(group, 1, 'ben', value);
    }
    expect(await outcomeOf(ofBen, quick, { ...table, liars: { ben } })).toEqual(MISSED);
  });

  test('a standing question that ben closes with another answer takes no die away', async () => {
    async function ben(group) {
      await standing(group)('true');
      await say(group, 1, 'ben', YIELDS);
    }
    expect(await outcomeOf(ofBen, quick, { ...TWO, liars: { ben } })).toEqual(MISSED);
  });

  test('nobody gives up for another in simultaneous moves', async () => {
    const lying = (value) => (group) => {
      standing(group);
      return seal(group, 1, value);
    };
    const liars = { ben: lying({ gaveUp: 'anna' }), cleo: lying(YIELDS) };
    expect(await outcomeOf(all, quick, { ...THREE, liars })).toEqual({
      moves: { anna: 1 },
      random: true,
      gaveUp: [],
    });
  });

  test('among four, giving up in simultaneous moves is a missed move', async () => {
    const liars = { ben: (group) => seal(group, 1, GIVES_UP) };
    expect(await outcomeOf(all, quick, { ...FOUR, liars })).toMatchObject({
      moves: { anna: 1, cleo: 1, dan: 1 },
      gaveUp: [],
    });
  });

  test('ben cannot take back a sealed giving up once he has read the moves', async () => {
    async function ben(group) {
      const answerOwn = standing(group);
      await seal(group, 1, GIVES_UP);
      await answerOwn(false);
      await seal(group, 2, 2);
    }
    expect(await outcomeOf(all, quick, { ...TWO, liars: { ben } })).toEqual({
      moves: { anna: 1 },
      random: true,
      gaveUp: ['ben'],
    });
  });

  test('a false state brings a notice, and the game goes on', async () => {
    const notices = new Set();
    const person = ({ view, isDisputed }) => void notices.add(`${view} ${isDisputed}`);
    async function steps(game) {
      for (const state of [1, 2]) {
        game.show(state);
        await game.compare('state', state);
      }
      return ofBen(game);
    }
    async function ben(group) {
      standing(group);
      await assertSame(group, '1 1 state', 1);
      await assertSame(group, '1 2 state', 'ben wins').catch(() => {});
      await say(group, 1, 'ben', 2);
    }
    expect(await outcomeOf(steps, person, { ...TWO, liars: { ben } })).toEqual({ move: 2, random: true });
    expect([...notices]).toEqual(['1 false', '2 false', '2 true']);
  });
});

describe('giving up', () => {
  test('after a bad die takes back neither move nor die', async () => {
    async function ben(group) {
      const answerOwn = standing(group);
      await say(group, 1, 'ben', 2);
      await answerOwn(true);
      await say(group, 2, 'ben', GIVES_UP);
    }
    async function steps(game) {
      const { move, random } = await game.askMove('a', 'ben', MOVE);
      return [move, seededRandom(random).integer(1, 6), await ofBen(game)];
    }
    const outcome = await outcomeOf(steps, quick, { ...TWO, liars: { ben }, random: () => 1 });
    expect(outcome).toEqual([2, 1, { gaveUp: 'ben' }]);
  });

  test('after seeing the sealed moves does not count for them', async () => {
    async function ben(group) {
      const answerOwn = standing(group);
      await seal(group, 1, 2);
      await answerOwn(true);
    }
    expect(await outcomeOf(all, quick, { ...TWO, liars: { ben } })).toEqual({
      moves: { anna: 1, ben: 2 },
      random: true,
      gaveUp: [],
    });
  });

  // Rules that wait find cleo's question closed after the reload, before they ask their own.
  test.each([0, 1_000])(
    'by an ally who has seen the die does not undo a yield, even after a reload, if the rules wait %i ms',
    async (waitMs) => {
      async function cleo(group) {
        const answerOwn = standing(group);
        await say(group, 1, 'ben');
        await answerOwn(true);
      }
      function ben(group) {
        standing(group);
        return say(group, 1, 'ben', YIELDS);
      }
      const anna = {};
      const person = (_, { player }) => Object.assign(anna, { player });
      // The pause lets cleo's question close before anna reloads.
      async function steps(game, group) {
        game.show(undefined);
        const closed = ask(group, 'give-up/1 1 cleo', { from: ['cleo'], timeoutMs: UNTIMED_MS });
        if (waitMs > 0) await anna.player.after(waitMs);
        const outcome = await ofBen(game);
        await closed;
        return outcome;
      }
      const options = { ...THREE, liars: { ben, cleo }, allow: ['topic-repeated'] };
      expect(await outcomeOf(steps, person, options)).toEqual(MISSED);
    },
  );

  /** cleo gives up before ben answers. He then gives `values`, one for each question. */
  function withAlly(...values) {
    async function answering(group) {
      for (const [at, value] of values.entries()) await say(group, at + 1, 'ben', value);
    }
    async function cleo(group) {
      await standing(group)(true);
      await answering(group);
    }
    async function ben(group, player) {
      standing(group);
      await player.after(5_000);
      await answering(group);
    }
    return { ...THREE, liars: { ben, cleo } };
  }

  test('by an ally counts once, and brings no second draw', async () => {
    expect(await outcomeOf(twiceOfBen, quick, withAlly(YIELDS, YIELDS))).toEqual([
      { gaveUp: 'cleo' },
      MISSED,
    ]);
  });

  test('counts at the next call if the player on turn ignores it', async () => {
    expect(await outcomeOf(twiceOfBen, quick, withAlly(2))).toEqual([
      { move: 2, random: true },
      { gaveUp: 'cleo' },
    ]);
  });

  test('leaves ben no further move, even if the rules ask him', async () => {
    async function ben(group) {
      standing(group);
      await say(group, 1, 'ben', GIVES_UP);
      await say(group, 2, [], 2);
    }
    expect(await outcomeOf(twiceOfBen, quick, { ...TWO, liars: { ben } })).toEqual([
      { gaveUp: 'ben' },
      MISSED,
    ]);
  });

  test.each([
    ['ignores', () => {}],
    ['spoils', (group) => ask(group, 'give-up/1 1 anna', { timeoutMs: UNTIMED_MS }).catch(() => {})],
  ])('works for anna if ben %s her standing question', async (_, meddle) => {
    async function ben(group) {
      await meddle(group);
      await seal(group, 1, 2);
    }
    const quitter = ({ giveUp }, { player }) => giveUp && player.after(5_000).then(giveUp);
    expect(await outcomeOf(all, quitter, { ...TWO, liars: { ben } })).toEqual({
      moves: { ben: 2 },
      random: true,
      gaveUp: ['anna'],
    });
  });
});

describe('other terms', () => {
  test.each([
    ['a move that he has read', (game) => game.askMove('a', 'anna', MOVE), ['ben']],
    [
      'simultaneous moves, which he wants unsealed',
      (game) => game.askMoves('a', TWO.members, MOVE),
      TWO.members,
    ],
  ])('for %s stop a duel, and the rules never learn it', async (_, question, from) => {
    async function ben(group, player) {
      standing(group);
      await player.after(5_000);
      await say(group, 1, from);
    }
    const seen = { isStopped: false, hasSettled: false };
    function person(progress) {
      seen.isStopped ||= progress.isStopped;
      return quick(progress);
    }
    const steps = (game) => question(game).finally(() => Object.assign(seen, { hasSettled: true }));
    await expect(outcomeOf(steps, person, { ...TWO, liars: { ben }, withinMs: 60_000 })).rejects.toThrow();
    expect(seen).toEqual({ isStopped: true, hasSettled: false });
  });

  test('change nothing among four', async () => {
    const ben = (group) => say(group, 1, 'ben', 2);
    expect((await outcomeOf(all, quick, { ...FOUR, liars: { ben } })).moves).toEqual({
      anna: 1,
      cleo: 1,
      dan: 1,
    });
  });
});

test.each([
  ['throws', v.custom((value) => value.length.valueOf())],
  ['is asynchronous', v.customAsync(async () => true)],
])('a move for which the schema %s is missed', async (_, schema) => {
  function ben(group) {
    standing(group);
    return say(group, 1, 'ben', null);
  }
  const steps = async (game) => plain(await game.askMove('a', 'ben', { ...MOVE, schema }));
  expect(await outcomeOf(steps, quick, { ...TWO, liars: { ben } })).toEqual(MISSED);
});
