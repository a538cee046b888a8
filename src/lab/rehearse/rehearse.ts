import { webAssemblyNeeds } from '../../group/ask/webassembly.ts';
import { type Setup, setupOf } from './options.ts';
import { requireRealTicks } from './real-time.ts';
import { type Played, Run } from './run.ts';
import type { Rehearsal, RehearseOptions, Rules } from './types.ts';
import { watchingWebCrypto } from './web-crypto.ts';

/**
 * Runs an application's rules at every member of a group, in virtual time, and resolves to their common result. At the end one
 * member reloads, and must come to that result again. For tests in Node.
 * @throws Error with `code` and `seed`, if correct members differ, throw, are stuck, repeat a topic, or return during a round
 * @throws QuorumcastError ERR_USAGE or ERR_CONFIG for invalid options; ERR_ABORTED or ERR_TIMEOUT for `signal`
 * @example
 * A time-out of a minute, without the wait.
 * ```ts
 * import { ask, type JoinedGroup } from 'quorumcast/group';
 * import { rehearse } from 'quorumcast/rehearse';
 *
 * async function whoIsHere(group: JoinedGroup) {
 *   const { answers } = await ask(group, 'here', { timeoutMs: 60_000, onChange: ({ answer }) => answer?.(true) });
 *   return [...answers.keys()];
 * }
 * const { result } = await rehearse(whoIsHere, { absent: ['dan'] });
 * console.log(result.join());
 * ```
 */
export async function rehearse<Result>(
  rules: Rules<Result>,
  options: RehearseOptions = {},
): Promise<Rehearsal<Awaited<Result>>> {
  const setup = setupOf(rules, options);
  await requireRealTicks();
  // Virtual time would not wait for them. A game that needs one reports its failure.
  await Promise.allSettled(webAssemblyNeeds().loaders.map((load) => load()));
  const rehearsal = await watchingWebCrypto(() => (setup.spread ? playSpread(setup) : playSeeds(setup)));
  return rehearsal as Rehearsal<Awaited<Result>>;
}

async function playSpread(setup: Setup): Promise<Rehearsal<unknown>> {
  // The seed is fixed, so that a run that is repeated alone assumes the same length.
  const { steps: undisturbedSteps } = await playSeed({ ...setup, seeds: undefined, spread: false }, 1);
  const runs: { seed: number; steps: number; result: unknown }[] = [];
  const first = await playSeeds({ ...setup, undisturbedSteps }, ({ seed, steps, rehearsal: { result } }) => {
    runs.push({ seed, steps, result });
  });
  return { ...first, reach: { undisturbedSteps, runs } };
}

async function playSeeds(setup: Setup, onPlayed?: (played: Played) => void): Promise<Rehearsal<unknown>> {
  const first = await playSeed(setup, setup.seed);
  onPlayed?.(first);
  for (let more = 1; more < (setup.seeds ?? 1); more += 1) {
    const played = await playSeed(setup, setup.seed + more);
    onPlayed?.(played);
  }
  return first.rehearsal;
}

/**
 * Nobody knows beforehand whether the test lets members leave or close. Together with a liar that stops, or a member that reloads
 * or connects after the others have closed, that can be more than the group tolerates. Such a seed is played again without those.
 */
async function playSeed(setup: Setup, seed: number): Promise<Played> {
  const run = new Run(setup, seed, false);
  try {
    return await run.play();
  } catch (error) {
    if (setup.seeds === undefined || !run.lackedMembers) throw error;
    return new Run(setup, seed, true).play();
  }
}
