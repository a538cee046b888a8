// ben is losing a game, and tries to win it while anna has walked away from her page.
import { expect, test } from 'vitest';
import { playHand } from '../../../examples/cards/game.ts';
import { LIMITS, openCards } from '../../../examples/cards/lib/cards.ts';
import { rehearse } from '../../../src/rehearse.ts';
import { playDice } from '../../../template-group/game.ts';

const TURN_MS = 5_000;
const DUEL = { members: ['anna', 'ben'], group: { unanimous: true, ...LIMITS } };
const PAGE = { turnMs: TURN_MS, isUntimed: true, show() {}, onDealt() {} };

/** `before` precedes each of ben's moves, and `page` replaces his settings. */
const TRICKS = [
  { trick: 'goes offline, and returns', before: (_, player) => player.offline(4 * TURN_MS) },
  { trick: 'reloads', before: (_, player) => player.reloads < 2 && player.reload() },
  { trick: "says that anna's time is up", page: { isUntimed: false, turnMs: 900 } },
];

/** Returns an `onMove` that answers each question once, with the result of `choose`. */
function moving(choose) {
  const seen = new Set();
  return async ({ topic, answer }) => {
    if (answer === undefined || seen.has(topic)) return;
    seen.add(topic);
    await answer(await choose(topic));
  };
}

async function duel(play, moveAt, random, { before, page }) {
  function anna(group, player) {
    const onMove = moving((topic) => player.after(3 * TURN_MS).then(() => moveAt(topic)));
    return play(group, { ...PAGE, onMove });
  }
  function ben(group, player) {
    const onMove = moving(async (topic) => {
      await before?.(group, player);
      return moveAt(topic);
    });
    return play(group, { ...PAGE, ...page, onMove });
  }
  return (await rehearse(anna, { ...DUEL, random, liars: { ben } })).result;
}

test.each(TRICKS)('anna loses no roll of the dice if ben $trick', async (trick) => {
  const play = (group, page) => playDice(group, 1, group.members, page);
  const rollOnce = (topic) => (topic.endsWith(' 1') ? 'roll' : 'hold');
  const random = (topic) => ({ anna: 6, ben: 5 })[topic.split(' ')[2]];
  expect(Object.fromEntries(await duel(play, rollOnce, random, trick))).toEqual({ anna: 18, ben: 15 });
});

test.each(TRICKS)('anna keeps her last move at cards if ben $trick', async (trick) => {
  const play = async (group, page) =>
    playHand(
      group,
      await openCards(group),
      { ...page, turnMs: page.isUntimed ? undefined : page.turnMs },
      1,
      { deck: [...Array(9).keys()] },
    );
  const moveAt = (topic) => (topic === 'move 1 0' ? 'knock' : 'all');
  const benBegins = () => 1;
  expect((await duel(play, moveAt, benBegins, trick)).last).toMatchObject({ player: 'anna', move: 'all' });
});
