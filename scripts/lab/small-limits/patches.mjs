// Turns rows of the table into patches of the built code, which make a limit small and count its crossings.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { fileURLToPath } from 'node:url';

const DIST = fileURLToPath(new URL('../../../dist/', import.meta.url));

/** The function that patched code calls at a crossing, as a key of `globalThis`. */
export const COUNTER = 'quorumcastLimitCrossed';

/** @param {string} file */
export const builtText = (file) => readFileSync(DIST + file, 'utf8');

/** The one built file in `place` that contains `text`. @param {string} place a file or folder below `dist/` @param {string} text */
function fileWith(place, text) {
  const names = statSync(DIST + place).isDirectory()
    ? readdirSync(DIST + place, { recursive: true, encoding: 'utf8' })
    : [''];
  const files = names
    .map((name) => posix.join(place, name.replaceAll('\\', '/')))
    .filter((file) => file.endsWith('.js') && builtText(file).includes(text));
  if (files.length !== 1)
    throw new Error(`${files.length} files in dist/${place} contain "${text}", not one`);
  return files[0];
}

/** The built file that defines a constant. @param {string} place @param {string} constant */
export const fileDefining = (place, constant) => fileWith(place, `const ${constant} = `);

/**
 * Throws if the built code no longer has the constant or the expression.
 *
 * @param {string} name @param {import('./table.mjs').Limit} limit @returns {import('../patched-copy.mjs').Patch[]}
 */
export function patchesOf(name, limit) {
  const { in: place, constant, small, beside, besideIn = place } = limit;
  const { at, instead = at, atIn = place, when = 'true' } = limit;
  const values = { ...(constant !== undefined && small !== undefined && { [constant]: small }), ...beside };
  const shrinking = Object.entries(values).map(([each, value]) => {
    const file = fileDefining(each === constant ? place : besideIn, each);
    const [definition] = new RegExp(`const ${each} = [^;]+;`).exec(builtText(file)) ?? [''];
    return { file, find: definition, replace: `const ${each} = ${value};` };
  });
  const replace = `((${when}) && globalThis.${COUNTER}('${name}'), ${instead})`;
  return [...shrinking, { file: fileWith(atIn, at), find: at, replace }];
}
