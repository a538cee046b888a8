// Which files of the repository a module loads, as far as its text shows that.
import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

const MODULE = /\.(?:tsx?|m?js)$/;
/** A relative path of a file, in an import, a URL or anywhere else. */
const FILE_PATH = /'(\.\.?\/[^'\n]+\.(?:tsx?|m?js|json|md))'/g;
const TYPE_IMPORT = /^(?:import|export) type [^;]+;/gm;

/** The files that a module names, with built ones as their sources. @param {string} root @param {string} path from the root */
export function importsOf(root, path) {
  if (!MODULE.test(path)) return [];
  const text = readFileSync(join(root, path), 'utf8').replace(TYPE_IMPORT, '');
  return [...text.matchAll(FILE_PATH)]
    .map(([, name]) => posix.join(posix.dirname(path), name).replace(/^dist\/(.+)\.js$/, 'src/$1.ts'))
    .filter((found) => !/^(?:\.\.|dist|node_modules)\//.test(found) && existsSync(join(root, found)));
}

/**
 * The given files and all that they load, each with the file that names it.
 *
 * @param {string} root @param {readonly string[]} paths @param {(path: string) => boolean} [isFollowed]
 * @returns {Map<string, string | undefined>}
 */
export function loadedBy(root, paths, isFollowed = () => true) {
  const loaded = new Map(paths.map((path) => [path, /** @type {string | undefined} */ (undefined)]));
  for (const path of loaded.keys())
    for (const found of isFollowed(path) ? importsOf(root, path) : [])
      if (!loaded.has(found)) loaded.set(found, path);
  return loaded;
}
