// Turns the arguments of a run into the parts that it runs.
import { lanesOf, RELEASES } from './releases.mjs';

/** @typedef {import('./releases.mjs').Release} Release */

/**
 * An argument is `VERSION:PART`, a `VERSION`, or a `PART` of the version before it. A version that no part follows stands for all its
 * parts, and no arguments for all releases.
 * @param {readonly string[]} words
 * @returns {{ release: Release, lanes: string[][] }[]} the oldest release first
 * @throws {RangeError} for an unknown version or part
 */
export function select(words) {
  const all = words.length === 0 ? RELEASES.map(({ version }) => version) : words;
  const isPart = (word) => word !== undefined && !/^\d/.test(word);
  /** @type {Map<Release, Set<string>>} */
  const selected = new Map();
  let named;
  for (const [i, word] of all.entries()) {
    const [version, part] = isPart(word) ? [named ?? word, word] : word.split(/:(.*)/s);
    named = version;
    const release = RELEASES.find((each) => each.version === version);
    if (release === undefined) throw new RangeError(`there is no release ${version}`);
    if (part === undefined && isPart(all[i + 1])) continue;
    const known = lanesOf(release).flat();
    if (part !== undefined && !known.includes(part)) throw new RangeError(`${version} has no part ${part}`);
    const parts = part === undefined ? known : [part];
    selected.set(release, new Set([...(selected.get(release) ?? []), ...parts]));
  }
  return RELEASES.filter((release) => selected.has(release)).map((release) => ({
    release,
    lanes: lanesOf(release)
      .map((lane) => lane.filter((part) => selected.get(release).has(part)))
      .filter((lane) => lane.length > 0),
  }));
}
