// Moves among honest people.
import * as v from 'valibot';
import { describe, expect, test } from 'vitest';
import { ask } from '../../../src/group.ts';
import { FOUR, GIVES_UP, MOVE, outcomeOf, plain, quick, slow, THREE, TWO } from './kit.ts';

const one = (player) => async (game) => plain(await game.askMove('a', player, MOVE));
const all = async (game) => plain(await game.askMoves('a', game.players, MOVE));

describe('turns', () => {
  test('only the asked player can move, and all see who is awaited', async () => {
    const seen = new Set();
    function person({ move }, { name }) {
      if (move?.awaited.length > 0)
        seen.add(`${name} ${move.topic} ${move.awaited} ${move.own ?? !!move.answer}`);
      return quick({ move });
    }
    expect(await outcomeOf(one('ben'), person, TWO)).toEqual({ move: 1, random: true });
    expect([...seen].sort()).toEqual(['anna a ben false', 'ben a ben 1', 'ben a ben true']);
  });

  test('a topic may repeat, and is a new question each time', async () => {
    async function steps(game) {
      const ofTurn = async (turn) => {
        game.show(turn);
        return (await game.askMove('a', 'anna', { ...MOVE, random: false })).move;
      };
      return [await ofTurn(1), await ofTurn(2)];
    }
    expect(await outcomeOf(steps, ({ view, move }) => move?.answer?.(view), TWO)).toEqual([1, 2]);
  });

  test('a clock runs only in an ordinary group', async () => {
    for (const [table, expected, hasClock] of [
      [TWO, { move: 2, random: true }, false],
      [FOUR, { random: true }, true],
    ]) {
      let dueAt: number | undefined;
      function person(progress, self) {
        dueAt ??= progress.move?.dueAt;
        return slow(60_000)(progress, self);
      }
      expect(await outcomeOf(one('ben'), person, table)).toEqual(expected);
      expect(dueAt !== undefined).toBe(hasClock);
    }
  });

  test('the rules get what the schema makes of a move, even if that looks reserved', async () => {
    const schema = v.pipe(
      v.number(),
      v.transform(() => GIVES_UP),
    );
    const steps = async (game) => plain(await game.askMove('a', 'ben', { schema, timeoutMs: 1_000 }));
    expect(await outcomeOf(steps, quick, TWO)).toEqual({ move: GIVES_UP });
  });

  test('a move may have 1 KiB, and nobody gives up by typing the reserved text', async () => {
    const longest = 'x'.repeat(1_022);
    const codes = new Set();
    async function person({ move }) {
      if (move?.answer === undefined) return;
      await move.answer(GIVES_UP).catch((error) => codes.add(error.code));
      await move.answer(longest);
    }
    const steps = async (game) =>
      plain(await game.askMove('a', 'ben', { schema: v.string(), timeoutMs: 1_000 }));
    expect(await outcomeOf(steps, person, TWO)).toEqual({ move: longest });
    expect([...codes]).toEqual(['ERR_USAGE']);
  });
});

describe('simultaneous moves', () => {
  test('come in the order of the call, without those who miss them', async () => {
    const steps = async (game) => [...(await game.askMoves('a', ['dan', 'ben', 'anna'], MOVE)).moves];
    const person = (progress, { name }) => name !== 'ben' && quick(progress);
    expect(await outcomeOf(steps, person, FOUR)).toEqual([
      ['dan', 1],
      ['anna', 1],
    ]);
  });

  test('lack a move that the schema turns into undefined', async () => {
    const options = { schema: v.fallback(v.literal(2), undefined), timeoutMs: 1_000 };
    const steps = async (game) => (await game.askMoves('a', game.players, options)).moves.size;
    expect(await outcomeOf(steps, quick, TWO)).toBe(0);
  });

  test('can be asked of nobody, and still draw', async () => {
    const steps = async (game) => plain(await game.askMoves('a', [], MOVE));
    expect(await outcomeOf(steps, quick, TWO)).toEqual({ moves: {}, random: true, gaveUp: [] });
  });
});

describe('giving up', () => {
  const quitter = (who, others) => (progress, self) =>
    self.name === who ? progress.giveUp?.() : others(progress, self);

  test('ends the turn of a player who is thinking, without a draw', async () => {
    const heard = new Set();
    const thinker = ({ gaveUp }) => void heard.add(gaveUp.join());
    expect(await outcomeOf(one('ben'), quitter('anna', thinker), TWO)).toEqual({ gaveUp: 'anna' });
    expect([...heard]).toEqual(['', 'anna']);
  });

  test('is reported once, and the player misses all later moves', async () => {
    const steps = async (game) => [await one('anna')(game), await one('anna')(game), await all(game)];
    expect(await outcomeOf(steps, quitter('anna', quick), THREE)).toEqual([
      { gaveUp: 'anna' },
      { random: true },
      { moves: { ben: 1, cleo: 1 }, random: true, gaveUp: [] },
    ]);
  });

  test('takes back no sealed move, and waits for the others', async () => {
    function person(progress, self) {
      if (self.name === 'ben') return slow(600_000)(progress, self);
      return progress.move?.own === undefined ? quick(progress) : progress.giveUp?.();
    }
    expect(await outcomeOf(all, person, TWO)).toEqual({
      moves: { anna: 1, ben: 2 },
      random: true,
      gaveUp: ['anna'],
    });
  });

  test('counts for a player who is not asked', async () => {
    const steps = async (game) => plain(await game.askMoves('a', ['ben'], MOVE));
    expect(await outcomeOf(steps, quitter('anna', slow(5_000)), TWO)).toEqual({
      moves: { ben: 2 },
      random: true,
      gaveUp: ['anna'],
    });
  });

  test('counts for all at once', async () => {
    expect(await outcomeOf(all, ({ giveUp }) => giveUp?.(), THREE)).toEqual({
      moves: {},
      random: true,
      gaveUp: ['anna', 'ben', 'cleo'],
    });
  });

  test('outlasts a reload', async () => {
    const offers = [];
    async function person(progress, self) {
      if (self.name === 'ben') return slow(60_000)(progress, self);
      if (self.player.reloads > 0)
        return void offers.push(progress.gaveUp.includes('anna') && !progress.giveUp);
      if (progress.giveUp === undefined) return;
      await progress.giveUp();
      await self.player.reload();
    }
    expect((await outcomeOf(all, person, TWO)).gaveUp).toEqual(['anna']);
    expect(offers.at(-1)).toBe(true);
  });

  test.each([
    ['in an ordinary group', one('ben'), FOUR, []],
    ['to a member that sits out', one('ben'), { ...THREE, players: ['anna', 'ben'] }, ['anna', 'ben']],
    ['by rules that never ask for a move', (_, group) => ask(group, 'own', { timeoutMs: 1_000 }), TWO, []],
  ])('is not offered %s', async (_, steps, table, expected) => {
    const offered = new Set();
    function person(progress, { name }) {
      if (progress.giveUp !== undefined) offered.add(name);
      return quick(progress);
    }
    const showing = (game, group) => {
      game.show('begun');
      return steps(game, group);
    };
    await outcomeOf(showing, person, table);
    expect([...offered].sort()).toEqual(expected);
  });
});

describe('a leaver', () => {
  const leaver = (progress, self) => (self.name === 'ben' ? self.leave() : slow(5_000)(progress, self));

  test.each([
    ['makes the move of whenLeaving', 3, { move: 3, random: true }],
    ['misses the move without whenLeaving', undefined, { random: true }],
    ['misses the move if the schema refuses whenLeaving', 4, { random: true }],
  ])('%s, and nobody waits', async (_, whenLeaving, expected) => {
    // The timeout is beyond the end of the rehearsal.
    const options = { ...MOVE, timeoutMs: 2 ** 30, whenLeaving };
    const steps = async (game) => plain(await game.askMove('a', 'ben', options));
    expect(await outcomeOf(steps, leaver, { ...FOUR, allow: ['answer-invalid'] })).toEqual(expected);
  });

  test('gives up in a unanimous group, also if it has left before the first question', async () => {
    async function steps(game, group) {
      game.show('begun');
      await group.random('order');
      return plain(await game.askMove('a', 'anna', { ...MOVE, whenLeaving: 3 }));
    }
    expect(await outcomeOf(steps, leaver, TWO)).toEqual({ gaveUp: 'ben' });
  });
});
