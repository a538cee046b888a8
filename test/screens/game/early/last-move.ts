/**
 * One seeded ending in an ordinary group. Nobody lies, but f members are away during the last step. Of the others, up to f close their
 * tabs as soon as they have the result, and the rest call `close({ waitForAbsent: true })`. Then the absent return.
 */

import { toHex } from '../../../../src/base/bytes.ts';
import { type AskResult, ask, type JoinedGroup } from '../../../../src/group.ts';
import { GroupWorld } from '../../../../src/lab/virtual/group-world.ts';
import type { Game, GameBoard } from '../../../../src/screens/game/types.ts';
import { ANY_MOVE, type Build, launchPage, type MovesPage } from './page.ts';

const LIMIT = { schema: ANY_MOVE, timeoutMs: 600_000 };
/** Its first half outlasts every absence. */
const PATIENT_MS = 60_000;

/** What a program calls last. Its result must be the same at every member. */
type Step = (group: JoinedGroup, game: Game) => Promise<unknown>;

export const LAST_STEPS = {
  move: async (_, game) => (await game.askMove('last', 'p00', LIMIT)).move,
  die: async (_, game) => toHex((await game.askMove('last', 'p00', { ...LIMIT, random: true })).random),
  'sealed move': async (_, game) => [...(await game.askMoves('last', ['p00'], LIMIT)).moves],
  draw: (group, game) => game.askMove('last', 'p00', LIMIT).then(() => group.random('last').then(toHex)),
} satisfies Record<string, Step>;

export interface EndingScenario {
  readonly seed: number;
  readonly n: number;
  readonly step: keyof typeof LAST_STEPS;
  /** Without `runGame` the program calls `ask` itself, and ends as soon as that has returned. */
  readonly caller: 'runGame' | 'ask';
  /** With the default timeout `close` may end before the absent return, and must then name them. */
  readonly isPatient?: boolean;
  readonly build?: Build;
}

type Page = MovesPage & { board?: Pick<GameBoard, 'move'>; result?: string; done?: Promise<unknown> };

/** The two questions of a game, as plain calls of `ask`. */
function askingGame(page: Page): Game {
  const put = (topic: string, options: object): Promise<AskResult> =>
    ask(page.group, topic, {
      ...LIMIT,
      ...options,
      onChange: (move) => Object.assign(page, { board: { move } }),
    });
  return {
    async askMove(topic, player, options) {
      const result = await put(topic, { ...options, from: [player] });
      return { ...result, move: result.answers.get(player) };
    },
    askMoves: async (topic, from) => ({ moves: (await put(topic, { from, sealed: true })).answers }),
  };
}

export async function runEnding(
  scenario: EndingScenario,
): Promise<{ violations: string[]; reached: string[] }> {
  const { seed, n, step, caller, build } = scenario;
  const world = new GroupWorld(n, seed);
  const { prng, names } = world;
  const f = Math.floor((n - 1) / 3);
  const isPatient = scenario.isPatient ?? prng.chance(1, 2);
  const [violations, reached] = [[], []] as string[][];
  const away = new Set<string>();
  world.relay = ({ from, to, packet }) => {
    if (!away.has(from) && !away.has(to)) world.deliver(to, packet, 20 + prng.below(10));
  };

  function play(page: Page): void {
    let result: string | undefined;
    async function rules(group: JoinedGroup, game: Game): Promise<object> {
      result = JSON.stringify(await LAST_STEPS[step](group, game));
      return {};
    }
    const playing =
      caller === 'ask'
        ? rules(page.group, askingGame(page))
        : page.runGame(page.group, { number: 1, players: names }, rules, (board) => (page.board = board));
    page.done = playing.then(() => (page.result = result));
  }

  const pages: Page[] = [];
  for (const id of names.keys()) pages.push(await world.wait(launchPage(world, id, { build })));
  await world.pass(1_000);
  for (const page of pages) play(page);
  await world.pass(2_000);

  const [mover, ...others] = pages;
  const take = (count: number): Page[] =>
    Array.from({ length: count }, () => others.splice(prng.below(others.length), 1)[0]);
  const [absent, leavers] = [take(f), take(1 + prng.below(f))];
  const closers = [mover, ...others];
  for (const { name } of absent) away.add(name);
  // After the longer time the others know of the absence.
  await world.pass(prng.pick([0, 12_000]));
  for (const page of leavers) void page.done.then(() => page.kill());
  const options = { waitForAbsent: true, ...(isPatient && { timeoutMs: PATIENT_MS }) };
  const closed = closers.map(({ done, group }) => done.then(() => group.close(options)));
  for (const page of [...leavers, ...closers])
    void page.done.then(() => {
      const { asks, rounds } = page.parts;
      if (asks.runner.book.rounds.size === 0 && !rounds.isAhead) return;
      reached.push('a result before the order');
      if (caller === 'runGame')
        violations.push(`ending: the order at ${page.name} lacks the result of its game`);
    });
  void mover.board.move.answer(5);
  await world.pass(300 + prng.below(4_000) + (isPatient ? prng.pick([0, 18_000]) : 0));
  away.clear();
  const reports = await world.wait(Promise.all(closed), 2 * PATIENT_MS);
  await world.until(() => absent.every(({ result }) => result !== undefined), 10_000);

  for (const { name, result } of absent) {
    const isNamed = reports.every(({ leftBehind }) => leftBehind.includes(name));
    if (isPatient && reports.some(({ leftBehind }) => leftBehind.includes(name)))
      violations.push(`patience: ${name} is left behind, although it has returned in time`);
    else if (result === mover.result) reached.push('a return in time');
    else if (result !== undefined)
      violations.push(`agreement: ${name} has ${result}, and not ${mover.result}`);
    else if (!isNamed) violations.push(`silence: ${name} lacks the result, and a report does not name it`);
    else reached.push('a member left behind');
  }
  for (const page of pages) page.kill();
  return { violations, reached };
}
