// All that CI can run, and which of it runs at every commit or in which turn.
import { readFileSync } from 'node:fs';
import { filesOf, isSimulation, needsBrowser, testFiles } from '../../../test/house/tiers.mjs';
import { PREVIOUS, RELEASES } from '../../../test/released/releases.mjs';

/**
 * @typedef {object} Check The smallest thing that CI runs or leaves out.
 * @property {string} name a test file, the folder of a release's programs, or a kind that has only one check
 * @property {string} kind one of `KINDS`
 */

/** Each kind is one step of `.ci/run`. */
export const KINDS = [
  'short',
  'demo',
  'processes',
  'simulations',
  'proofs',
  'released',
  'browser',
  'docs',
  'node24',
  'newest',
];

/** The checks that do not always run are divided into this many turns. */
export const TURN_COUNT = 8;

export const COSTS_FILE = new URL('../../../.ci/costs.json', import.meta.url);

/** What a check is taken to cost until it has been measured. */
const UNMEASURED_SECONDS = 20;

/** The long tests of groups and tables, their rounds, their relay, their campaigns, and what a rehearsal finds. */
const GROUP_TESTS =
  /^test\/(group\/|protocol\/(ask|rounds)\/|relay\/|campaigns\/(group|tables|browser-code)|lab\/rehearse\/mistakes)/;

const PAGES_ALWAYS = ['test/system/browser/dice.test.ts', 'test/system/browser/table.test.ts'];

/** The parts of every release that always run. */
export const RELEASED_ALWAYS = ['data'];

/** @param {{ version: string }} release */
export const nameOfRelease = ({ version }) => `test/released/${version}`;

/** @returns {Check[]} */
export function allChecks() {
  const ofKind = (/** @type {string} */ kind) => (/** @type {string} */ file) => ({
    name: `test/${file}`,
    kind,
  });
  const long = filesOf('ci');
  const several = [
    ...long.filter((file) => !isSimulation(file)).map(ofKind('processes')),
    ...long.filter(isSimulation).map(ofKind('simulations')),
    ...RELEASES.map((release) => ({ name: nameOfRelease(release), kind: 'released' })),
    ...testFiles().filter(needsBrowser).map(ofKind('browser')),
  ];
  const single = ['short', 'demo', 'proofs', 'docs', 'node24', 'newest'];
  return [...single.map((kind) => ({ name: kind, kind })), ...several];
}

/** @param {Check} check */
export const runsAlways = ({ name }) =>
  ['short', 'demo', ...PAGES_ALWAYS, nameOfRelease(PREVIOUS)].includes(name) || GROUP_TESTS.test(name);

/** Seconds of processor time, by the names of the checks. @returns {Record<string, number>} */
export const readCosts = () => JSON.parse(readFileSync(COSTS_FILE, 'utf8'));

/** @param {readonly Check[]} checks @param {Record<string, number>} costs */
export const secondsOf = (checks, costs) =>
  checks.reduce((sum, { name }) => sum + (costs[name] ?? UNMEASURED_SECONDS), 0);

/**
 * Divides checks into parts of about equal cost: the most expensive check that is left goes to the cheapest part.
 *
 * @template Item @param {readonly Item[]} checks @param {number} count @param {(some: Item[]) => number} costOf @returns {Item[][]}
 */
export function balanced(checks, count, costOf) {
  const parts = Array.from({ length: count }, () => /** @type {Item[]} */ ([]));
  for (const check of checks.toSorted((a, b) => costOf([b]) - costOf([a]))) {
    const costs = parts.map((part) => costOf(part));
    parts[costs.indexOf(Math.min(...costs))].push(check);
  }
  return parts;
}

/** The checks that do not always run, by turn. @param {readonly Check[]} checks @param {Record<string, number>} costs */
export function turnsOf(checks, costs) {
  const rest = checks.filter((check) => !runsAlways(check));
  return balanced(rest, TURN_COUNT, (some) => secondsOf(some, costs));
}
