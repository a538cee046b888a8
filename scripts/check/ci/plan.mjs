// Turns the arguments of `.ci/run` into the checks to run, and into the sentences that say what is left out.
import { partsOf, RELEASES } from '../../../test/released/releases.mjs';
import { changedFiles, checksFor, git } from './changes.mjs';
import {
  KINDS,
  nameOfRelease,
  RELEASED_ALWAYS,
  runsAlways,
  secondsOf,
  TURN_COUNT,
  turnsOf,
} from './checks.mjs';

/**
 * @typedef {import('./checks.mjs').Check} Check
 *
 * @typedef {object} Plan
 * @property {Check[]} checks
 * @property {string[]} released the arguments of `test/released/main.mjs`; none if it does not run
 * @property {string[]} notes for the summary
 */

export const TURNS = Array.from({ length: TURN_COUNT }, (_, index) => `turn-${index + 1}`);

/** Each commit has the turn after that of its parent. @param {string} root */
const turnOfCommit = (root) => TURNS[Number(git(root, 'rev-list', '--count', 'HEAD')) % TURN_COUNT];

/** @param {readonly Check[]} checks */
function described(checks) {
  return KINDS.flatMap((kind) => {
    const names = checks.filter((check) => check.kind === kind).map(({ name }) => name);
    if (names.length === 0) return [];
    if (names[0] === kind) return [kind];
    if (kind === 'released')
      return [`further programs of ${names.map((name) => name.split('/').at(-1)).join(', ')}`];
    return [`${names.length} ${names.length === 1 ? 'file' : 'files'} of ${kind}`];
  }).join('; ');
}

/** @param {readonly Check[]} checks @param {boolean} hasAllData whether every release's data is checked */
const releasedArguments = (checks, hasAllData) =>
  RELEASES.flatMap((release) => {
    const isWhole = checks.some(({ name }) => name === nameOfRelease(release));
    const parts = isWhole ? partsOf(release) : hasAllData ? RELEASED_ALWAYS : [];
    return parts.map((part) => `${release.version}:${part}`);
  });

/**
 * Throws a `RangeError` for a part that does not exist.
 *
 * @param {readonly string[]} args names of parts; none for what a commit must pass
 * @param {string} root of the checkout @param {readonly Check[]} all @param {Record<string, number>} costs @returns {Plan}
 */
export function planOf(args, root, all, costs) {
  const turns = turnsOf(all, costs);
  const parts = args.length > 0 ? args : ['always', turnOfCommit(root)];
  const notes = [];

  /** @param {string} revision */
  function changedSince(revision) {
    const paths = changedFiles(root, revision);
    if (paths.length === 0)
      notes.push(`Nothing has changed since ${revision}. Name an earlier commit: .ci/run changed=HEAD~1`);
    return paths.flatMap((path) => checksFor(path, all));
  }

  /** @param {string} part */
  function checksOf(part) {
    if (part === 'all') return all;
    if (part === 'always') return all.filter(runsAlways);
    if (TURNS.includes(part)) return turns[TURNS.indexOf(part)];
    if (KINDS.includes(part)) return all.filter(({ kind }) => kind === part);
    if (part === 'changed') return changedSince('main');
    if (part.startsWith('changed=')) return changedSince(part.slice('changed='.length));
    const known = ['all', 'always', `turn-1 to turn-${TURN_COUNT}`, 'changed', 'changed=COMMIT', ...KINDS];
    throw new RangeError(`there is no part ${JSON.stringify(part)}; the parts are: ${known.join(', ')}`);
  }

  const chosen = new Set(parts.flatMap(checksOf));
  const checks = all.filter((check) => chosen.has(check));
  if (args.length === 0) {
    const left = all.filter((check) => !chosen.has(check));
    notes.push(
      `This commit runs: .ci/run ${parts.join(' ')}`,
      `Left out, about ${Math.round(secondsOf(left, costs) / 60)} minutes of processor time: ${described(left)}.`,
      `To run those: .ci/run ${TURNS.filter((turn) => !parts.includes(turn)).join(' ')}`,
    );
  }
  const hasAllData = parts.some(
    (part) => part === 'always' || (part.startsWith('changed') && checks.some(({ kind }) => kind === 'demo')),
  );
  return { checks, released: releasedArguments(checks, hasAllData), notes };
}
