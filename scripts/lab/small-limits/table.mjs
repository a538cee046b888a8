// The limits at which a member forgets or wraps. Each has a campaign that crosses it, or a reason why it needs none.
import * as agreements from './rows/agreements.mjs';
import * as clusters from './rows/clusters.mjs';
import * as engine from './rows/engine.mjs';
import * as groups from './rows/groups.mjs';

/**
 * @typedef {object} Limit
 * @property {string} in the folder or file below `dist/` that defines `constant`
 * @property {string} [constant]
 * @property {number | string} [small] its value in a campaign, or the code for that. Without one, crossings are only counted
 * @property {Record<string, number | string>} [beside] other constants, which must shrink with it
 * @property {string} [besideIn] the folder or file that defines those. Default: `in`
 * @property {string} at a whole expression of the built code. Evaluating it crosses the limit
 * @property {string} [instead] replaces `at`, where that would not follow the small value
 * @property {string} [atIn] the folder or file that has `at` once. Default: `in`
 * @property {string} [when] a condition, evaluated just before `at`, without which that is no crossing
 *
 * @typedef {object} Campaign
 * @property {readonly string[]} crosses the limits that are small in its runs. It fails unless it crosses each
 * @property {number} runs how many seeds it takes at full size
 * @property {(load: import('../patched-copy.mjs').Copy['load'], seed: number) => Promise<{ violations: readonly string[] }>} run
 *
 * @typedef {Record<string, readonly (readonly [place: string, constant: string])[]>} Reasons The limits, by the reason.
 */

const ROWS = [agreements, engine, groups, clusters];

/** @type {Readonly<Record<string, Limit>>} */
export const LIMITS = Object.assign({}, ...ROWS.map((rows) => rows.LIMITS));

/** @type {Readonly<Record<string, Campaign>>} */
export const CAMPAIGNS = Object.assign({}, ...ROWS.map((rows) => rows.CAMPAIGNS));

/** The limits without a campaign, each as its place and its constant. */
export const EXCUSED = ROWS.flatMap((rows) => Object.values(rows.REASONS).flat());
