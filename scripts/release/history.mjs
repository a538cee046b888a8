// The commits and tags of releases. A clone may lack tags, and a commit may be rebased, so its message says which files were checked.
import { git } from '../check/ci/changes.mjs';
import { ROOT, Stop } from './command.mjs';

/** The subject by which the commit of a release is found. @param {string} version */
export const subjectOf = (version) => `release: ${version}`;

/** @param {string} version @param {string} tree the id that git gives to the files of the commit */
export const messageOf = (version, tree) => `${subjectOf(version)}\n\nChecked and packed as tree ${tree}.`;

/**
 * The commit that gave the project this number, and whether it still has the files that were checked; undefined if there is none.
 * @param {string} version @returns {{ commit: string, isChecked: boolean } | undefined}
 */
export function releaseOf(version) {
  const search = ['--no-show-signature', '--fixed-strings', `--grep=${subjectOf(version)}`];
  for (const entry of git(ROOT, 'log', '-z', '--format=%H %T %B', ...search).split('\0')) {
    const [, commit, tree, message = ''] = /^(\S+) (\S+) (.*)/s.exec(entry) ?? [];
    if (message.split('\n')[0] === subjectOf(version))
      return { commit, isChecked: message.startsWith(messageOf(version, tree)) };
  }
}

/** Returns whether the tag of a version exists. @throws {Stop} if it does, but not on `commit` @param {string} version @param {string} [commit] */
export function requireNoOtherTag(version, commit) {
  if (git(ROOT, 'tag', '--list', `v${version}`) === '') return false;
  const tagged = git(ROOT, 'rev-parse', `refs/tags/v${version}^{commit}`);
  if (tagged === commit) return true;
  throw new Stop(
    'refused',
    `The tag v${version} exists already, on ${tagged.slice(0, 8)}. If that was never handed out, run \`git tag --delete v${version}\`.`,
  );
}
