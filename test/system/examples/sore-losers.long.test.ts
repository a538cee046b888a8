// ben is losing a game, and tries to win it while anna has walked away from her page.

import { expect, test } from 'vitest';
import { playHand } from '../../../examples/cards/game.ts';
import { withAsk } from '../../../src/lab/rehearse/copies.ts';
import { rehearse } from '../../../src/rehearse.ts';
import { runGame } from '../../../src/screens/game/run-game.ts';
import { withSecrets } from '../../../src/secrets.ts';
import { playDice, TURN_MS } from '../../../template-group/game.ts';

const DUEL = { members: ['anna', 'ben'], group: { unanimous: true } };

/** `before` precedes each of ben's moves, and `groupOf` replaces what his rules take for the group. */
const TRICKS = [
  { trick: 'goes offline, and returns', before: (player) => player.offline(4 * TURN_MS) },
  { trick: 'reloads', before: (player) => player.reloads < 2 && player.reload() },
  {
    trick: "says that anna's time is up",
    groupOf: (group) => withAsk(group, (topic, options, ask) => ask(topic, { ...options, timeoutMs: 900 })),
  },
];

/** A person who answers each question once, after `pause`. A question is known by its view. */
function moving(moveAt, pause) {
  const seen = new Set();
  return async ({ view, move }) => {
    if (move?.answer === undefined || seen.has(view)) return;
    seen.add(view);
    await pause();
    await move.answer(moveAt(view));
  };
}

async function duel(play, moveAt, options, { before, groupOf = (group) => group }) {
  const run = (group, pause) =>
    runGame(group, { number: 1, players: group.members }, play, moving(moveAt, pause));
  const anna = (group, player) => run(group, () => player.after(3 * TURN_MS));
  const ben = (group, player) => run(groupOf(group), () => before?.(player));
  return (await rehearse(anna, { ...DUEL, ...options, liars: { ben } })).result;
}

test.each(TRICKS)('anna loses no roll of the dice if ben $trick', async (trick) => {
  const rollOnce = ({ turn }) => (turn.pot === 0 ? 'roll' : 'hold');
  const random = (topic) => ({ anna: 6, ben: 5 })[topic.split(' ').at(-2)];
  const { scores } = await duel(playDice, rollOnce, { random }, trick);
  expect(Object.fromEntries(scores)).toEqual({ anna: 18, ben: 15 });
});

test.each(TRICKS)('anna keeps her last move at cards if ben $trick', async (trick) => {
  const play = withSecrets(async (group, game, secrets) => {
    const views = [];
    const show = (view) => views.push(view) && game.show(view);
    await playHand(group, { ...game, show }, secrets, [...Array(9).keys()]);
    const { last } = views.at(-1);
    return { winners: last.move === 'all' ? [last.player] : [] };
  });
  const moveAt = ({ turn }) => (turn === 0 ? 'knock' : 'all');
  const benBegins = () => 1;
  expect(await duel(play, moveAt, { random: benBegins }, trick)).toEqual({ winners: ['anna'] });
});
