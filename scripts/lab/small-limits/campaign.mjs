// Runs a campaign in a copy of the built code whose limits are small, and demands that it crosses them.
import { patchedCopy } from '../patched-copy.mjs';
import { COUNTER, patchesOf } from './patches.mjs';
import { LIMITS } from './table.mjs';

/** A change of the code gives each seed another run. So a campaign may take this many further seeds to cross all its limits. */
const SPARE_SEEDS = 24;

/**
 * @typedef {object} Options
 * @property {number} [first] the first seed. Default 1
 * @property {number} [runs] how many seeds it takes at least. Default: the campaign's
 * @property {readonly import('../patched-copy.mjs').Patch[]} [bugs] planted before the limits are patched
 * @property {(seed: number, violations: readonly string[]) => boolean | void} [onRun] Returning true ends the campaign
 *
 * @typedef {object} Result
 * @property {string[]} violations of the runs, and then one for each limit that was never crossed
 * @property {Record<string, number>} crossings by limit
 * @property {number} runs
 */

/** The patches that make a campaign's limits small. @param {import('./table.mjs').Campaign} campaign */
export const patchesFor = ({ crosses }) => crosses.flatMap((name) => patchesOf(name, LIMITS[name]));

/**
 * Only one campaign can run in a process at a time.
 *
 * @param {import('./table.mjs').Campaign} campaign @param {Options} [options] @returns {Promise<Result>}
 */
export async function runWithSmallLimits(
  campaign,
  { first = 1, runs = campaign.runs, bugs = [], onRun } = {},
) {
  const { load, remove } = patchedCopy([...bugs, ...patchesFor(campaign)]);
  const crossings = Object.fromEntries(campaign.crosses.map((name) => [name, 0]));
  const uncrossed = () => campaign.crosses.filter((name) => crossings[name] === 0);
  const violations = [];
  let done = 0;
  globalThis[COUNTER] = (/** @type {string} */ name) => {
    crossings[name] += 1;
  };
  try {
    while (done < runs || (done < runs + SPARE_SEEDS && uncrossed().length > 0 && violations.length === 0)) {
      const seed = first + done;
      const run = await campaign.run(load, seed);
      violations.push(...run.violations.map((violation) => `seed ${seed}: ${violation}`));
      done += 1;
      if (onRun?.(seed, run.violations) === true) break;
    }
  } finally {
    remove();
  }
  violations.push(...uncrossed().map((name) => `crossing: no run has crossed the limit "${name}"`));
  return { violations, crossings, runs: done };
}
