/** What the network does in a hostile period. Each period ends with links that are up and timely. */

import { at } from '../../base/assert.ts';
import { type Scene, TIMELY_MS } from './scene.ts';

/** A round in which links are up takes far less, unless members pause. */
const ROUND_MS_MAX = 3_600_000;

/** A round in which links have failed. `pauseMs`: the longest that they have stayed down until all correct members had marked a round. */
export interface FailedRound {
  readonly round: number;
  readonly pauseMs: number;
}

/**
 * Ends all links of a cluster whenever a round begins, so that members mark it without waiting for its leader. No cut comes, marks
 * fill the backlogs, and members pause ever longer. Each correct member sends a message first. Returns with the links still down.
 */
export async function failRounds(
  scene: Scene,
  isLast: (failed: FailedRound) => boolean | Promise<boolean>,
): Promise<FailedRound> {
  const { world, correct } = scene;
  scene.setLinks(false);
  scene.send(correct);
  for (let pauseMs = 0; ; ) {
    const round = Math.max(...correct.map((id) => scene.order(id).round));
    const sinceMs = world.nowMs;
    const hasMarked = (): boolean =>
      correct.every((id) => at(scene.marked, id) >= scene.order(id).round || !scene.order(id).pending);
    await world.pass(1);
    await world.until(hasMarked, ROUND_MS_MAX);
    pauseMs = Math.max(pauseMs, world.nowMs - sinceMs);
    if (await isLast({ round, pauseMs })) return { round, pauseMs };
    scene.setLinks(true);
    const hasEnded = (): boolean => correct.every((id) => scene.order(id).round > round);
    if (!(await world.until(hasEnded, pauseMs + 1_000))) scene.send(correct);
    scene.setLinks(false);
  }
}

/**
 * Brings the links up after `failRounds`, so that each member enters the next round late by its share of the pause. Members then
 * pause at different times, and some give up on a leader that is still in its own pause.
 */
export async function stagger(scene: Scene, pauseMs: number, shares: readonly number[]): Promise<void> {
  const { world } = scene;
  const enteringMs = world.nowMs + pauseMs;
  scene.setLinks(true);
  // The marks arrive, and only the votes on them are late.
  await world.pass(TIMELY_MS + 2);
  scene.delayMs = (_, to) =>
    Math.max(TIMELY_MS, Math.ceil(enteringMs + at(shares, to) * pauseMs) - world.nowMs);
  await world.pass(enteringMs + Math.max(...shares) * pauseMs - world.nowMs);
  scene.delayMs = () => TIMELY_MS;
}

/**
 * For `lengthMs`, changes again and again which members are slow, and by how much. A group also loses their packets. Correct members
 * send and restart meanwhile. Nothing arrives later than the end of the period.
 */
export async function delayMembers(scene: Scene, lengthMs: number): Promise<void> {
  const { world, correct } = scene;
  const { prng } = world;
  const endMs = world.nowMs + lengthMs;
  while (world.nowMs < endMs) {
    const slow = new Set<number>(scene.ids.filter(() => prng.chance(1, 2)));
    const slowMs = Math.ceil(lengthMs / 2 ** (2 + prng.below(10)));
    const losesPackets = scene.options.kind === 'group' && prng.chance(1, 3);
    scene.delayMs = (from) => {
      if (!slow.has(from)) return TIMELY_MS;
      if (losesPackets && prng.chance(1, 2)) return Number.POSITIVE_INFINITY;
      return Math.max(TIMELY_MS, Math.min(prng.below(slowMs), endMs - world.nowMs));
    };
    scene.send([prng.pick(correct)]);
    await world.pass(Math.min(1 + prng.below(Math.ceil(lengthMs / 8)), endMs - world.nowMs));
    if (prng.chance(1, 4)) await scene.restart(prng.pick(correct));
  }
  scene.delayMs = () => TIMELY_MS;
}
