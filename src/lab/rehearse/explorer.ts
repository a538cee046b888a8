/** Decides from a seed what goes wrong in a run: delays, reloads, missed turns and liars. */

import { Prng } from '../../base/prng.ts';
import type { JoinedGroup } from '../../group/member/types.ts';
import type { GroupWorld } from '../virtual/group-world.ts';
import { withAsk } from './copies.ts';
import { intercepting, lyingGroup } from './liar.ts';
import { asJson } from './odd-values.ts';
import type { Setup } from './options.ts';
import { needsEverybody } from './secrets.ts';
import { PATIENCE_MS, type Spread, spreadOf } from './spread.ts';
import type { Player } from './types.ts';

/** The time between a member and the relay. */
const LINES_MS = [1, 3, 10, 25, 60];
/** Packets arrive at multiples of this, so that a member handles several at once. That saves processor time. */
const GRID_MS = 25;

export interface ExplorerOptions {
  readonly setup: Setup;
  readonly seed: number;
  readonly world: GroupWorld;
  /** How many members the group can do without. */
  readonly spare: number;
  /** How many may lie. */
  readonly liarsMax: number;
  /** Whether to use only short, even delays and missed turns, which take no member away. */
  readonly isGentle: boolean;
  /** Undefined until the member has started, and after the game. */
  playerOf(name: string): Player | undefined;
  /** Whether a game of `withSecrets` is in its opening, where a liar that left would call it off. */
  isOpening(): boolean;
  note(text: string): void;
}

export class Explorer {
  readonly liars: readonly string[];
  readonly #options: ExplorerOptions;
  readonly #prng: Prng;
  readonly #linesMs: ReadonlyMap<string, number>;
  /** By link: when its last packet arrives. A relay keeps their order. */
  readonly #arrivalsMs = new Map<string, number>();
  /** By topic: the members whose answers are lost. */
  readonly #missing = new Map<string, readonly string[]>();
  readonly #known: unknown[] = [];
  readonly #spread: Spread | undefined;
  /** The steps since the faults began. Not positive before that. */
  #steps: number;
  /** The questions that could have been missed. */
  #questions = 0;

  constructor(options: ExplorerOptions) {
    const { setup, seed, world, liarsMax, isGentle } = options;
    const prng = new Prng(world.prng.uint32());
    this.#options = options;
    this.#prng = prng;
    this.#linesMs = new Map(
      setup.members.map((name) => [name, isGentle ? Math.min(...LINES_MS) : prng.pick(LINES_MS)]),
    );
    // A unanimous group withstands more, but two correct members are kept for the comparison where there are enough.
    const tolerated = Math.min(liarsMax, Math.max(1, setup.members.length - 2));
    const room = tolerated - (setup.members.length - setup.present.length);
    const count =
      room <= 0 || isGentle || setup.liars !== undefined || prng.chance(1, 4) ? 0 : 1 + prng.below(room);
    const candidates = [...setup.present];
    this.liars = Array.from({ length: count }).flatMap(() =>
      candidates.splice(prng.below(candidates.length), 1),
    );
    const { undisturbedSteps } = setup;
    this.#spread = undisturbedSteps === undefined ? undefined : spreadOf(seed, undisturbedSteps, prng);
    this.#steps = -(this.#spread?.calmSteps ?? 0);
  }

  delayMs(from: string, to: string): number {
    const { nowMs } = this.#options.world;
    const usualMs = (this.#linesMs.get(from) ?? 0) + (this.#linesMs.get(to) ?? 0);
    const link = `${from} ${to}`;
    const arrivalMs = Math.max(
      this.#arrivalsMs.get(link) ?? 0,
      Math.ceil((nowMs + usualMs + this.#prng.below(usualMs)) / GRID_MS) * GRID_MS,
    );
    this.#arrivalsMs.set(link, arrivalMs);
    return arrivalMs - nowMs;
  }

  /** Call it for each new step of the game. */
  onStep(): void {
    const { setup, world, spare, isGentle, playerOf, isOpening } = this.#options;
    const prng = this.#prng;
    this.#steps += 1;
    if (isGentle || this.#steps <= 0 || !this.#strikes(this.#steps)) return;
    const name = prng.pick(setup.present);
    const isLiar = this.liars.includes(name);
    if (setup.liars?.has(name) || (isLiar && (spare === 0 || this.#spread?.isMild))) return;
    world.after(prng.below(prng.pick([100, 500, 2_000])), () => {
      if (!isLiar || !isOpening()) void playerOf(name)?.[isLiar ? 'leave' : 'reload']();
    });
  }

  /** The group on which this member's rules run. `stepsBegun` counts its own steps, since it may be ahead of the others. */
  disturb(real: JoinedGroup, player: Player, stepsBegun: () => number): JoinedGroup {
    const { setup, note } = this.#options;
    if (setup.liars?.has(real.name)) return real;
    if (this.liars.includes(real.name))
      return lyingGroup(real, player, {
        prng: this.#prng,
        known: this.#known,
        spread: this.#spread,
        stepsBegun,
        note,
      });
    return withAsk(real, (topic, options, ask) => {
      if (needsEverybody(topic, setup.group.unanimous === true)) return ask(topic, options);
      const asked = Array.isArray(options?.from) ? options.from : real.members;
      const isMissed = this.#missingIn(topic, asked, options?.timeoutMs).includes(real.name);
      const take = async (value: unknown, answer: (value: unknown) => Promise<void>): Promise<void> => {
        if (isMissed) return void (await Promise.allSettled([result]));
        if (!options.sealed) this.#known.push(asJson(value));
        return answer(value);
      };
      const result = ask(topic, intercepting(options, take));
      return result;
    });
  }

  #missingIn(topic: string, asked: readonly string[], timeoutMs: number): readonly string[] {
    const { setup, note } = this.#options;
    const decided = this.#missing.get(topic);
    if (decided !== undefined) return decided;
    const correct = setup.present.filter(
      (name) => asked.includes(name) && !this.liars.includes(name) && !setup.liars?.has(name),
    );
    let missing: readonly string[] = [];
    const isSpared =
      timeoutMs === Number.POSITIVE_INFINITY ||
      (this.#spread !== undefined && (this.#steps <= 0 || this.#spread.isMild || timeoutMs > PATIENCE_MS));
    if (!isSpared) this.#questions += 1;
    if (!isSpared && correct.length > 0 && this.#strikes(1 + this.#questions)) {
      missing = this.#prng.chance(1, 3) ? correct : [this.#prng.pick(correct)];
      note(`ask ${JSON.stringify(topic)} is missed by ${missing.join(', ')}`);
    }
    this.#missing.set(topic, missing);
    return missing;
  }

  /** A chance that falls with the count disturbs short and long games a few times each. */
  #strikes(count: number): boolean {
    return this.#prng.chance(1, 1 + count);
  }
}
