import type { JoinedGroup } from 'quorumcast/group';
import { rehearse } from 'quorumcast/rehearse';
import { type Game, runGame } from 'quorumcast/screens';
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { play } from './game.ts';

const DUEL = { members: ['anna', 'ben'] };
const FOUR = { members: ['anna', 'ben', 'cleo', 'dan'] };

const firstGame = (group: JoinedGroup) => ({ number: 1, players: group.members });

/** A player who leaps whenever it may move. */
function leaper(group: JoinedGroup) {
  return runGame(group, firstGame(group), play, ({ move }) => move?.answer?.('leap'));
}

/** Chooses the draws: the first member begins, and every die shows a six. */
const random = (topic: string) => (topic === 'order 1' ? 0 : 6);

test('two sixes win', async () => {
  const { result } = await rehearse(leaper, { ...DUEL, random });
  expect(result.winners).toEqual(['anna']);
  expect(Object.fromEntries(result.scores ?? [])).toEqual({ anna: 12, ben: 6 });
});

test('whoever gives up loses', async () => {
  function member(group: JoinedGroup) {
    if (group.name === 'ben') return leaper(group);
    return runGame(group, firstGame(group), play, ({ giveUp }) => giveUp?.());
  }
  const { result } = await rehearse(member, { ...DUEL, random });
  expect(result.winners).toEqual(['ben']);
});

test('a liar cannot fly', async () => {
  // anna has changed her copy of the rules, so that her schema lets her send any move.
  // It still counts an invalid move as missed, or her game would part from ben's.
  function changedRules(group: JoinedGroup, game: Game) {
    function askMove(topic: string, player: string, options: { schema: v.GenericSchema; timeoutMs: number }) {
      return game.askMove(topic, player, { ...options, schema: v.fallback(options.schema, undefined) });
    }
    return play(group, { ...game, askMove } as Game<unknown, never>);
  }
  function anna(group: JoinedGroup) {
    return runGame(group, firstGame(group), changedRules, ({ move }) => move?.answer?.('fly'));
  }
  const { result } = await rehearse(leaper, { ...DUEL, random, liars: { anna } });
  expect(result.winners).toEqual(['ben']);
  expect(Object.fromEntries(result.scores ?? [])).toEqual({ anna: 2, ben: 12 });
});

// Each seed is another run with delays, reloads, missed moves and liars. Run more after a change of the rules.
test.each([DUEL, FOUR])('the rules survive bad luck among $members', async (table) => {
  await rehearse(leaper, { ...table, seeds: 3 });
});
