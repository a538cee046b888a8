// Clean clones of a commit, and copies of them that lack what a suite ignores.
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { git } from '../check/ci/changes.mjs';
import { reads } from '../check/suites.mjs';
import { ROOT, Stop } from './command.mjs';

/** @typedef {import('./sitting.mjs').Sitting} Sitting */

/** The commit of the checkout. @throws {Stop} if the checkout differs from it */
export function cleanHead() {
  const changes = git(ROOT, 'status', '--porcelain', '--untracked-files=normal');
  if (changes !== '') throw new Stop('refused', `Commit or remove these changes first:\n${changes}`);
  // The checks are found in the checkout, so it must have every file as the commit has it.
  const [hidden] = /(?<=^[a-zS] ).*/m.exec(git(ROOT, 'ls-files', '-v')) ?? [];
  if (hidden !== undefined)
    throw new Stop(
      'refused',
      `Git is told to overlook ${hidden}, as in a sparse checkout. Use a plain clone.`,
    );
  if (git(ROOT, 'rev-parse', '--is-shallow-repository') === 'true')
    throw new Stop('refused', 'Earlier releases are built from the history. Run `git fetch --unshallow`.');
  return git(ROOT, 'rev-parse', 'HEAD');
}

/** Resolves to the folder of a new clone. @param {Sitting} sitting @param {string} name @param {string} commit */
export async function cloneOf(sitting, name, commit) {
  const folder = join(sitting.folder, name);
  const options = ['--shared', '--no-checkout', '--no-tags', '--config', 'core.autocrlf=false'];
  await sitting.step('clone', ROOT, ['git', 'clone', ...options, ROOT, folder]);
  await sitting.step('checkout', folder, ['git', 'checkout', '--detach', commit]);
  return folder;
}

/** The built files that have the code of these sources. @param {string} folder @param {readonly string[]} paths */
function builtFrom(folder, paths) {
  const modules = paths
    .filter((path) => /^src\/.*\.tsx?$/.test(path))
    .map((path) => path.replace(/^src\/(.*)\.tsx?$/, 'dist/$1.js'));
  const bundles = ['dist/bundled', 'dist/command']
    .filter((each) => existsSync(join(folder, each)))
    .flatMap((each) => readdirSync(join(folder, each)).map((name) => `${each}/${name}`))
    .filter((path) => /\.m?js$/.test(path));
  // A bundle names each of its modules in a comment.
  const modulesIn = (path) => readFileSync(join(folder, path), 'utf8').match(/(?<=^\/\/ )dist\/\S+$/gm) ?? [];
  return [...modules, ...bundles.filter((path) => modulesIn(path).some((each) => modules.includes(each)))];
}

/**
 * Resolves to a copy of a built clone without the files that a suite ignores, so that a check which needs one of them fails.
 * @param {Sitting} sitting @param {string} built @param {import('../check/suites.mjs').Suite} suite
 */
export async function copyFor(sitting, built, suite) {
  const folder = join(sitting.folder, suite.name);
  const own = readdirSync(built).filter((name) => name !== 'node_modules');
  const script = 'mkdir "$0" && cp -a "$@" "$0" && { [ ! -d node_modules ] || cp -al node_modules "$0"; }';
  await sitting.step(`copy ${suite.name}`, built, ['bash', '-c', script, folder, ...own]);
  const tracked = git(folder, 'ls-files', '-z').split('\0');
  const ignored = tracked.filter((path) => path !== '' && !reads(suite, path));
  // Checks that compare the copy with a release must not take the missing files for a change.
  execFileSync('git', ['update-index', '--skip-worktree', '-z', '--stdin'], {
    cwd: folder,
    input: ignored.map((path) => `${path}\0`).join(''),
  });
  for (const path of [...ignored, ...builtFrom(folder, ignored)]) rmSync(join(folder, path), { force: true });
  return folder;
}
