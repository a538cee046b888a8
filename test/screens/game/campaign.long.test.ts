// Seeded games in which turns, simultaneous moves and the rules' own questions alternate, while people give up, leave, reload and lie.

import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { ask } from '../../../src/group.ts';
import { withAsk } from '../../../src/lab/rehearse/copies.ts';
import { rehearse } from '../../../src/rehearse.ts';
import { startGame } from '../../../src/screens/game/run-game.ts';
import { runs, variants } from '../../kit/runs.ts';
import { GIVES_UP, MOVE, plain, YIELDS } from './kit.ts';

const STEPS = 4;
const LIES = [GIVES_UP, YIELDS, YIELDS, { gaveUp: 'p0' }, [1], null, 4, 1];

/** Asserts the declaration at each step. */
async function mixed(group, game, mayGiveUp, log) {
  const gone = [];
  for (let step = 0; step < STEPS; step += 1) {
    const player = game.players[(step * 5 + 1) % game.players.length];
    const asked =
      step % 2 === 0 ? game.askMove('one', player, MOVE) : game.askMoves('all', game.players, MOVE);
    const side = ask(group, `side ${step}`, { from: [], timeoutMs: 1_000 });
    const [{ move, moves, random, gaveUp }] = await Promise.all([asked, side, game.compare('log', log)]);
    const moved = moves ?? new Map(move === undefined ? [] : [[player, move]]);
    expect(random === undefined).toBe(typeof gaveUp === 'string');
    for (const [name, value] of moved) expect([1, 2, 3].includes(value) && !gone.includes(name)).toBe(true);
    for (const name of [gaveUp ?? []].flat()) {
      expect(mayGiveUp(name) && !gone.includes(name)).toBe(true);
      gone.push(name);
    }
    log.push(plain({ move, moves, random, gaveUp }));
  }
  return {};
}

/** A group whose member sends lies in place of moves, and answers its standing question with anything, at any time. */
function lying(group, player, prng) {
  function askFalsely(topic, options, ask) {
    const lie = prng.pick(topic.startsWith('give-up') ? [true, true, false, 'true'] : LIES);
    const delayMs = prng.below(topic.startsWith('give-up') ? 4_000 : 500);
    const onChange = ({ answer }) => answer && player.after(delayMs).then(() => answer(lie));
    // Its own rules must read the answers as all others do, or they would stop the game.
    return Promise.all([
      ask(topic, { ...options, schema: undefined, onChange }),
      ask(topic, { ...options, onChange: undefined }),
    ]).then(([, result]) => result);
  }
  return withAsk(group, askFalsely);
}

async function campaign(n, unanimous, seed) {
  const members = Array.from({ length: n }, (_, at) => `p${at.toString(16)}`);
  const players = n > 2 && seed % 2 === 0 ? members.slice(0, -1) : members;
  const liars = members.slice(1, 1 + (unanimous ? Math.ceil((n - 1) / 2) : Math.floor((n - 1) / 3)));
  // p0 is honest, and never gives up.
  const mayGiveUp = (name) => unanimous && name !== 'p0' && players.includes(name);
  const prngOf = (group) => new Prng(100 * seed + members.indexOf(group.name));

  async function run(group, player) {
    const prng = prngOf(group);
    const log = [];
    const play = (_, game) => mixed(group, game, mayGiveUp, log);
    const running = startGame(
      group,
      { number: 1, players },
      play,
      async ({ move, giveUp, isDisputed, isStopped }) => {
        expect(isDisputed || isStopped).toBe(false);
        if (group.name !== 'p0' && prng.chance(1, 40))
          await (giveUp ?? (() => queueMicrotask(running.leave)))();
        if (move?.answer) await player.after(prng.below(1_000)).then(() => move.answer(1 + prng.below(3)));
      },
    );
    await running.result;
    return log;
  }
  const lie = (group, player) => run(lying(group, player, prngOf(group)), player);
  const options = {
    members,
    group: { unanimous },
    liars: Object.fromEntries(liars.map((name) => [name, lie])),
  };
  const { result, warnings } = await rehearse(run, {
    ...options,
    seed,
    ...(n < 12 && { seeds: 1, spread: true }),
  });
  expect(warnings.filter(({ code }) => code !== 'answer-refused' && code !== 'quorum-lost')).toEqual([]);
  return result;
}

test.each([
  [2, 'unanimous', 16],
  [3, 'unanimous', 8],
  [4, 'ordinary', 4],
  ...variants([
    [5, 'unanimous', 4],
    [5, 'ordinary', 4],
    [6, 'ordinary', 4],
    [7, 'ordinary', 2],
    [12, 'unanimous', 1],
    [12, 'ordinary', 1],
  ]),
])('%i members in the %s mode agree, and get only what is declared', async (n, mode, seeds) => {
  const steps = [];
  for (let seed = 1; seed <= runs(seeds); seed += 1)
    steps.push(...(await campaign(n, mode === 'unanimous', seed)));
  expect(steps.some(({ gaveUp }) => gaveUp?.length > 0)).toBe(mode === 'unanimous');
  expect(steps.some(({ moves }) => moves?.p0 !== undefined)).toBe(true);
});
