/**
 * One seeded run of a group on honest, wide links, which measures how much f liars slow it down. The same members first play
 * without lies. A *move* lasts from a correct member's broadcast until all correct members have it in the order, and a *draw*
 * from their calls of `random` until all have the result. A *question* lasts likewise from their calls of `ask`, and goes to one
 * player, who answers at once.
 */

import { at } from '../../base/assert.ts';
import { toHex } from '../../base/bytes.ts';
import { ask } from '../../group/ask/ask.ts';
import type { AskOptions } from '../../group/ask/types.ts';
import { planOf } from '../../group/member/definition.ts';
import { type GroupProcess, GroupWorld } from '../../lab/virtual/group-world.ts';
import { SlowLiars } from './slow-liars.ts';
import { drawTactic, HONEST, TACTICS, type Tactic } from './tactics.ts';

const MIB = 2 ** 20;
const LINK_MS = 25;

/** With liars, the median move, draw and question may take this many times as long as without. */
const RATIO_MAX = 3;
const SLOWEST_MOVE_MS = 2_000;
/** What a liar's long message may add to a move: a fixed time, and a time for each MiB. */
const LONG_MS = 500;
const LONG_MS_PER_MIB = 20_000;

/** A run ends at the first move or draw that takes longer. */
const PATIENCE_MS = 60_000;
/** How many moves, draws and questions are timed without lies, and how many moves after a long message. */
const USUAL_MOVES = 5;
const USUAL_DRAWS = 3;
const USUAL_QUESTIONS = 5;
const LONG_MOVES = 3;

/** What decides a run. The seed draws what is not given. */
export interface TimedScenario {
  readonly seed: number;
  readonly n: number;
  /** One of `TACTICS`, or a tactic of the caller. Default: a mixture. */
  readonly tactic?: keyof typeof TACTICS | Tactic | undefined;
  /** How many moves are timed with liars. At least 1. */
  readonly moves?: number;
  /** How many of the correct members take turns in those moves. Default: all. */
  readonly players?: number;
  /** How many draws are timed with liars. */
  readonly draws?: number;
  /** How many questions are timed with liars. Default: three for each draw, since two slow ones must not decide the median. */
  readonly questions?: number;
  /** The length of the message that a liar sends at the end. With 0 it sends none. */
  readonly longBytes?: number;
  /** The time between the end of a move and what liars do before the next. */
  readonly pauseMs?: number;
  /** Whether members have shards and a quota, as in a lobby. */
  readonly isLobby?: boolean;
}

/** The times of moves, draws or questions, in milliseconds. */
export interface Times {
  /** The median without lies. */
  readonly usualMs: number;
  /** The median with liars. */
  readonly medianMs: number;
  readonly slowestMs: number;
}

/** What a run has drawn, measured and found. Times are undefined if the run did not come to them. */
export interface TimedRun {
  readonly drawn: Required<Pick<TimedScenario, 'longBytes' | 'pauseMs' | 'isLobby'>> & Tactic;
  readonly move: Times | undefined;
  readonly draw: Times | undefined;
  readonly question: Times | undefined;
  /** The slowest move after the liar's long message. */
  readonly afterLongMs: number | undefined;
  readonly violations: readonly string[];
}

export async function runTimed(given: TimedScenario): Promise<TimedRun> {
  const { seed, n } = given;
  const world = new GroupWorld(n, seed);
  const { prng } = world;
  // All is drawn first, so that giving one value changes no other.
  const mixture = drawTactic(prng);
  const { moves, draws, longBytes, pauseMs, isLobby } = {
    moves: prng.chance(1, 10) ? 70 : n + 8,
    draws: 5,
    longBytes: prng.pick([5_000, 20_000, 70_000, 300_000, MIB]),
    pauseMs: prng.pick([0, 0, 60, 150, 400, 1_000]),
    isLobby: prng.chance(1, 2),
    ...given,
  };
  const tactic = typeof given.tactic === 'string' ? TACTICS[given.tactic] : (given.tactic ?? mixture);
  world.relay = ({ to, packet }) => world.deliver(to, packet, LINK_MS);
  const options = { disk: 'memory', ...(isLobby && { shards: true, quotaBytes: 32 * MIB }) } as const;
  const { cluster } = planOf('runTimed', { name: 'virtual', members: world.members, key: at(world.keys, 0) });
  const { ids, f } = cluster.committee;
  // Leaders take turns by their numbers, so it matters whether liars are neighbours.
  const [first, stride] = [prng.below(n), prng.pick([1, 3])];
  const faulty = Array.from({ length: f }, (_, index) => at(ids, (first + stride * index) % n));
  // The first victim is the member before the first liar: one that asks its peers in turn begins with the liars.
  const correct = ids.map((id) => at(ids, (first + n - 1 - id) % n)).filter((id) => !faulty.includes(id));
  const liars = new SlowLiars(world, cluster, correct);
  const members: GroupProcess[] = [];
  for (const id of ids)
    if (faulty.includes(id)) await liars.start(id, options);
    else members.push(await world.start(id, options));
  await world.pass(1_000);

  const game = new TimedGame(world, members, liars, pauseMs);
  const usualMoves = await game.moves(USUAL_MOVES);
  const usualDraws = await game.draws(Math.min(draws, USUAL_DRAWS));
  const { questions = 3 * draws } = given;
  const usualQuestions = await game.questions(Math.min(questions, USUAL_QUESTIONS));
  game.beginLies(tactic, given.players ?? members.length);
  const move = timesOf(usualMoves, await game.moves(moves));
  const draw = timesOf(usualDraws, await game.draws(draws));
  const question = timesOf(usualQuestions, await game.questions(questions));
  const afterLong = longBytes === 0 ? [] : await game.moves(LONG_MOVES, prng.bytes(longBytes));
  const afterLongMs = afterLong.length === 0 ? undefined : Math.max(...afterLong);
  for (const life of [...members, ...liars.running]) life.kill();
  const run = { drawn: { ...tactic, longBytes, pauseMs, isLobby }, move, draw, question, afterLongMs };
  return { ...run, violations: [...exceededBounds(run), ...game.violations] };
}

/** Describes each time of a run that is above its bound. */
export function exceededBounds(run: Omit<TimedRun, 'violations'>): string[] {
  const { drawn, move, draw, question, afterLongMs } = run;
  const exceeded: string[] = [];
  const check = (what: string, ms: number, boundMs: number): void => {
    if (ms > boundMs) exceeded.push(`${what} takes ${ms} ms, more than ${Math.round(boundMs)}`);
  };
  if (move === undefined) return exceeded;
  check('the median move', move.medianMs, RATIO_MAX * move.usualMs);
  check('the slowest move', move.slowestMs, SLOWEST_MOVE_MS);
  if (draw !== undefined) check('the median draw', draw.medianMs, RATIO_MAX * draw.usualMs);
  if (question !== undefined) check('the median question', question.medianMs, RATIO_MAX * question.usualMs);
  const shortMs = Math.max(move.slowestMs, RATIO_MAX * move.usualMs);
  const addedMs = LONG_MS + (LONG_MS_PER_MIB * drawn.longBytes) / MIB;
  if (afterLongMs !== undefined)
    check(`a move after ${drawn.longBytes} bytes`, afterLongMs, shortMs + addedMs);
  return exceeded;
}

function timesOf(usual: readonly number[], withLiars: readonly number[]): Times | undefined {
  const median = (all: readonly number[]): number =>
    at(
      all.toSorted((a, b) => a - b),
      all.length >> 1,
    );
  if (withLiars.length === 0) return undefined;
  return { usualMs: median(usual), medianMs: median(withLiars), slowestMs: Math.max(...withLiars) };
}

/** The programs of the correct members: they move and answer in turn, and draw together. */
class TimedGame {
  /** What has gone wrong, other than a time. The game ends with the first entry. */
  readonly violations: string[] = [];
  readonly #world: GroupWorld;
  readonly #members: readonly GroupProcess[];
  readonly #liars: SlowLiars;
  readonly #pauseMs: number;
  readonly #readers: readonly ReturnType<GroupProcess['group']['ordered']>[];
  #tactic = HONEST;
  /** One without lies: a move is faster if its sender leads, and players that take turns can keep step with the leaders. */
  #players = 1;
  /** The number of moves, draws and questions so far. */
  #steps = 0;

  constructor(world: GroupWorld, members: readonly GroupProcess[], liars: SlowLiars, pauseMs: number) {
    this.#world = world;
    this.#members = members;
    this.#liars = liars;
    this.#pauseMs = pauseMs;
    this.#readers = members.map(({ group }) => group.ordered());
  }

  beginLies(tactic: Tactic, players: number): void {
    this.#players = players;
    this.#tactic = tactic;
    this.#liars.begin(tactic);
  }

  /** Returns the time of each move. A liar broadcasts `long` before the first. */
  moves(count: number, long?: Uint8Array): Promise<number[]> {
    const move = async (text: string): Promise<readonly unknown[]> => {
      await at(this.#members, this.#steps % this.#players).group.broadcast(text);
      return Promise.all(
        this.#readers.map(async (reader) => {
          for (;;) {
            const { value } = await reader.next();
            if (value === undefined) throw new Error('the order has ended');
            if (value.payload.length === text.length && value.text() === text) return value.index;
          }
        }),
      );
    };
    return this.#time('move', count, move, long);
  }

  /** Returns the time of each draw. */
  draws(count: number): Promise<number[]> {
    return this.#time('draw', count, (name) => {
      if (this.#tactic.draws)
        for (const { group } of this.#liars.running) group.random(name).catch(() => undefined);
      return Promise.all(this.#members.map(async ({ group }) => toHex(await group.random(name))));
    });
  }

  /** Returns the time of each question. */
  questions(count: number): Promise<number[]> {
    return this.#time('question', count, (name) => {
      const options: AskOptions = {
        from: [at(this.#members, this.#steps % this.#players).name],
        timeoutMs: PATIENCE_MS / 2,
        onChange: ({ answer }) => void answer?.(name),
      };
      if (this.#tactic.draws)
        for (const { group } of this.#liars.running) ask(group, name, options).catch(() => undefined);
      return Promise.all(
        this.#members.map(async ({ group }) => {
          const { answers, index } = await ask(group, name, options);
          if (answers.size === 0) throw new Error('the player has lost its turn');
          return index;
        }),
      );
    });
  }

  /** `step` returns a result for each correct member. All must be equal. */
  async #time(
    kind: string,
    count: number,
    step: (name: string) => Promise<readonly unknown[]>,
    long?: Uint8Array,
  ): Promise<number[]> {
    const world = this.#world;
    const times: number[] = [];
    while (times.length < count && this.violations.length === 0) {
      this.#steps += 1;
      const name = `${kind} ${this.#steps}`;
      await world.pass(this.#pauseMs);
      await this.#liars.steer();
      this.#liars.beforeMove();
      if (long !== undefined && times.length === 0) await this.#sendLong(long);
      await world.pass(Math.max(0, this.#tactic.leadMs));
      const startMs = world.nowMs;
      try {
        const results = await world.wait(step(name), PATIENCE_MS);
        if (new Set(results).size > 1) this.violations.push(`the results of ${name} differ`);
      } catch (error) {
        this.violations.push(`${name} fails: ${error}`);
      }
      times.push(Math.round(world.nowMs - startMs));
    }
    return times;
  }

  /** Waits until a correct member has delivered the message, if that is soon: the next marks then name it. */
  async #sendLong(long: Uint8Array): Promise<void> {
    const { name, group } = at(this.#liars.running, 0);
    group.broadcast(long).catch(() => undefined);
    let isDelivered = false;
    for (const member of this.#members)
      void (async () => {
        for await (const { senderName, payload } of member.group.deliveries({ from: 'now' }))
          if (senderName === name && payload.length === long.length) break;
        isDelivered = true;
      })().catch(() => undefined);
    await this.#world.until(() => isDelivered, 1_000);
  }
}
