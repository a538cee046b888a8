// The checks of a release and of the weekly run, and the runs into which they are put together.
import {
  filesOf,
  isTimed,
  needsBrowser,
  needsLean,
  scalesWithLoops,
  testFiles,
} from '../../test/house/tiers.mjs';
import { partsOf, RELEASES } from '../../test/released/releases.mjs';
import { allChecks, nameOfRelease, RELEASED_ALWAYS, readCosts, secondsOf } from '../check/ci/checks.mjs';
import { SUITES, suiteOf } from '../check/suites.mjs';

/**
 * @typedef {import('../check/suites.mjs').Suite} Suite
 *
 * @typedef {object} Check
 * @property {string} name
 * @property {string} kind a step of `.ci/run`
 * @property {readonly string[]} args of that step
 * @property {Suite} suite
 * @property {number} seconds of processor time, as an estimate
 *
 * @typedef {object} Run One call of `.ci/run`. Its checks pass or fail together.
 * @property {string} name
 * @property {string} kind
 * @property {Suite} suite
 * @property {Check[]} checks
 */

/** An interrupt or a failure loses about so much work. Smaller runs would leave the processor idle more often. */
const RUN_SECONDS = 360;
/** CI measures loops at a quarter or a tenth of their size. */
const FULL_SIZE_FACTOR = 7;
/** What a short file is taken to cost at full size. */
const SHORT_FILE_SECONDS = 20;

/** @param {readonly { seconds: number }[]} checks */
export const secondsIn = (checks) => Math.round(checks.reduce((sum, { seconds }) => sum + seconds, 0));

/** The part `data` of an old release is a check of its own, since it belongs to another suite than the other parts. @param {Check} check */
function split(check) {
  const release = RELEASES.find((each) => nameOfRelease(each) === check.name);
  if (release === undefined) return [check];
  const parts = partsOf(release);
  const checkOf = (/** @type {string} */ name, /** @type {string[]} */ some) => ({
    ...check,
    name,
    suite: suiteOf({ name }),
    args: some.map((part) => `${release.version}:${part}`),
    seconds: (check.seconds * some.length) / parts.length,
  });
  const data = checkOf(`${check.name}:data`, RELEASED_ALWAYS);
  if (data.suite === check.suite) return [checkOf(check.name, parts)];
  const others = parts.filter((part) => !RELEASED_ALWAYS.includes(part));
  return [data, checkOf(check.name, others)];
}

/** All that `.ci/run all` runs. @returns {Check[]} */
export function releaseChecks() {
  const costs = readCosts();
  return allChecks().flatMap((check) =>
    split({ ...check, args: [check.name], suite: suiteOf(check), seconds: secondsOf([check], costs) }),
  );
}

/** The test files that do more at full size than in CI. @returns {Check[]} */
export function weeklyChecks() {
  const costs = readCosts();
  const long = filesOf('ci');
  return [...filesOf('long'), ...testFiles().filter(needsBrowser)]
    .filter((file) => scalesWithLoops(file) && !needsLean(file))
    .map((file) => {
      const name = `test/${file}`;
      const isLong = long.includes(file) || needsBrowser(file);
      const seconds = isLong ? FULL_SIZE_FACTOR * secondsOf([{ name }], costs) : SHORT_FILE_SECONDS;
      return {
        name,
        kind: needsBrowser(file) ? 'full-size-browser' : 'full-size',
        args: [name],
        suite: suiteOf(isLong ? { name } : { name: 'short' }),
        seconds,
      };
    });
}

/** The runs of one suite and kind. Files of similar cost run side by side, and the timed ones last. @param {Check[]} checks */
function batchesOf(checks) {
  const batches = /** @type {Check[][]} */ ([]);
  const timed = (/** @type {Check} */ { name }) => Number(isTimed(name));
  for (const check of checks.toSorted((a, b) => timed(a) - timed(b) || b.seconds - a.seconds)) {
    const last = batches.at(-1) ?? [];
    // Vitest needs three files to keep its workers busy, and releases are checked one after the other.
    const hasRoom = secondsIn(last) < RUN_SECONDS || (last.length < 3 && check.kind !== 'released');
    if (last.length > 0 && hasRoom) last.push(check);
    else batches.push([check]);
  }
  return batches;
}

/** @param {readonly Check[]} checks @returns {Run[]} */
export function runsOf(checks) {
  return SUITES.flatMap((suite) => {
    const own = checks.filter((check) => check.suite === suite);
    return [...new Set(own.map(({ kind }) => kind))].flatMap((kind) =>
      batchesOf(own.filter((check) => check.kind === kind)).map((some, at, all) => ({
        name: `${suite.name}: ${kind}${all.length > 1 ? ` ${at + 1} of ${all.length}` : ''}`,
        kind,
        suite,
        checks: some,
      })),
    );
  });
}
