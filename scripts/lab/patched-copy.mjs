// Copies of the built code with changes: a planted bug, or small limits. Production needs no option for either.
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/**
 * @typedef {object} Patch Replaces the only occurrence of `find` in a file of the built code.
 * @property {string} file below `dist/`
 * @property {string} find
 * @property {string} replace
 *
 * @typedef {object} Copy
 * @property {(entry: string) => Promise<any>} load imports a module by its path below `dist/`
 * @property {() => void} remove
 */

/** Throws unless the patch applies at exactly one place. @param {string} text @param {Patch} patch */
export function patched(text, { file, find, replace }) {
  const parts = text.split(find);
  if (parts.length !== 2) throw new Error(`"${find}" occurs ${parts.length - 1} times in ${file}, not once`);
  return parts.join(replace);
}

/** @param {readonly Patch[]} patches applied in turn @param {string} [root] a built checkout @returns {Copy} */
export function patchedCopy(patches, root = ROOT) {
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-mutant-'));
  const remove = () => rmSync(folder, { recursive: true, force: true });
  const pathOf = (/** @type {string} */ file) => join(folder, 'dist', file);
  try {
    cpSync(join(root, 'dist'), pathOf(''), { recursive: true, filter: (path) => !/\.(map|ts)$/.test(path) });
    cpSync(join(root, 'package.json'), join(folder, 'package.json'));
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'), 'junction');
    for (const patch of patches)
      writeFileSync(pathOf(patch.file), patched(readFileSync(pathOf(patch.file), 'utf8'), patch));
  } catch (error) {
    remove();
    throw error;
  }
  return { load: (entry) => import(pathToFileURL(pathOf(entry)).href), remove };
}
