// Numbers and packs a release in a clone, and only then brings it into the checkout. So an interrupt leaves no half-made release there.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { git } from '../check/ci/changes.mjs';
import { cleanHead, cloneOf } from './clones.mjs';
import { progress, ROOT, Stop } from './command.mjs';

/** @typedef {import('./sitting.mjs').Sitting} Sitting */

/** The subject by which the commit of a release is found. @param {string} version */
export const subjectOf = (version) => `release: ${version}`;

/** @param {string} version */
export const hasTag = (version) => git(ROOT, 'tag', '--list', `v${version}`) !== '';

/** Options that make git commit in a clone as it does in the checkout, whose own settings a clone lacks. */
function committer() {
  const args = ['config', '--null', '--get-regexp', String.raw`^(user\.|gpg\.|commit\.gpgsign)`];
  const { stdout } = spawnSync('git', args, { cwd: ROOT, encoding: 'utf8' });
  return stdout.split('\0').flatMap((setting) => (setting === '' ? [] : ['-c', setting.replace('\n', '=')]));
}

/**
 * @param {Sitting} sitting @param {string} head @param {string} version
 * @param {boolean} isNumbered whether `head` is the commit of this release already
 */
export async function pack(sitting, head, version, isNumbered) {
  progress(`${isNumbered ? 'packing' : 'numbering and packing'} ${version}`);
  const folder = await cloneOf(sitting, 'packed', head);
  // Whatever the caller's settings of npm say, our own scripts must run.
  const npm = (name, ...args) => sitting.step(name, folder, ['npm', '--ignore-scripts=false', ...args]);
  if (!isNumbered) {
    await npm('number', 'version', version, '--no-git-tag-version');
    await sitting.step('commit', folder, ['git', ...committer(), 'commit', '-am', subjectOf(version)]);
  }
  await npm('install for packing', 'ci', '--include=dev', '--ignore-scripts', '--no-audit');
  await npm('pack', 'pack', '--pack-destination=.');
  await npm('pack for groups', 'run', 'pack:group');
  const printed = await sitting.step('version', folder, ['node', 'dist/command/main.js', 'version']);
  if (!printed.includes(version)) throw new Stop('failed', `The command is not ${version}, but: ${printed}`);

  const commit = git(folder, 'rev-parse', 'HEAD');
  await sitting.step('fetch', ROOT, ['git', 'fetch', '--no-tags', folder, 'HEAD']);
  if (cleanHead() !== head)
    throw new Stop('refused', 'The checkout has a new commit. Run the same command again to release that.');
  git(ROOT, 'merge', '--ff-only', commit);
  if (!hasTag(version)) git(ROOT, 'tag', '-m', subjectOf(version), `v${version}`, commit);
  const packages = [`quorumcast-${version}.tgz`, `quorumcast-group-${version}.tgz`].map((file) => {
    const bytes = readFileSync(join(folder, file));
    writeFileSync(join(ROOT, file), bytes);
    return { file, sha256: createHash('sha256').update(bytes).digest('hex') };
  });
  return { commit, packages };
}
