// Which checks belong to the files that a change touches.
import { execFileSync } from 'node:child_process';
import { reads, suiteOf } from '../suites.mjs';

/** @typedef {import('./checks.mjs').Check} Check */

/** @param {string} root @param {string[]} args */
export const git = (root, ...args) =>
  execFileSync('git', args, {
    cwd: root,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
    maxBuffer: 2 ** 26,
  }).trimEnd();

/** The files that differ from where this checkout left `revision`, committed or not. @param {string} root @param {string} revision */
export function changedFiles(root, revision) {
  const base = git(root, 'merge-base', '--end-of-options', revision, 'HEAD');
  const changed = git(root, 'diff', '--name-only', '--no-renames', '-z', base);
  const untracked = git(root, 'ls-files', '--others', '--exclude-standard', '-z');
  return `${changed}${untracked}`.split('\0').filter((path) => path !== '');
}

/** The checks that a change of this file can break. @param {string} path @param {readonly Check[]} checks */
export function checksFor(path, checks) {
  if (!/^test\/.*\.test\.ts$/.test(path)) return checks.filter((check) => reads(suiteOf(check), path));
  // Nothing imports a test, so only the short tests, with lint and the rules of the repository, read it too.
  const own = path.startsWith('test/proofs/') ? 'proofs' : path;
  return checks.filter(({ name }) => name === own || name === 'short');
}
