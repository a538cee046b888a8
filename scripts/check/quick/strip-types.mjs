import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

/** A change of this script makes all copies stale. */
const SELF = readFileSync(new URL(import.meta.url), 'utf8');

const OPTIONS = {
  // As tsconfig.base.json has it.
  target: 'es2023',
  typescript: { onlyRemoveTypeImports: true, rewriteImportExtensions: true },
  jsx: { runtime: 'automatic', importSource: 'preact' },
  tsconfig: false,
  sourcemap: true,
};

/** @param {string} folder @param {string} extension */
const filesIn = (folder, extension) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith(extension));

/** @param {string} code @param {string} source @param {string} copy */
export async function javaScriptOf(code, source, copy) {
  const { transformWithOxc } = await import('vite');
  const stripped = await transformWithOxc(code, source, OPTIONS);
  const sources = [relative(dirname(copy), source).replaceAll('\\', '/')];
  const map = { ...stripped.map, sources, sourcesContent: undefined };
  const encoded = Buffer.from(JSON.stringify(map)).toString('base64');
  return `${stripped.code}\n//# sourceMappingURL=data:application/json;base64,${encoded}`;
}

/**
 * Makes `target` a copy of the TypeScript in `sources` without its types, which Node can load. It checks no types, and translates
 * only files whose text has changed. Rejects if a file has a syntax error.
 *
 * @param {string} sources @param {string} target
 */
export async function stripTypes(sources, target) {
  mkdirSync(target, { recursive: true });
  const orphans = new Set(filesIn(target, '.js'));
  const paths = [...filesIn(sources, '.ts'), ...filesIn(sources, '.tsx')];
  for (const path of paths.filter((name) => !name.endsWith('.d.ts'))) {
    const name = path.replace(/\.tsx?$/, '.js');
    const [source, copy] = [join(sources, path), join(target, name)];
    const code = readFileSync(source, 'utf8');
    const stamp = `\n// ${createHash('sha256').update(`${SELF}${code}`).digest('hex')}\n`;
    orphans.delete(name);
    if (existsSync(copy) && readFileSync(copy, 'utf8').endsWith(stamp)) continue;
    mkdirSync(dirname(copy), { recursive: true });
    // Another run may be reading the copy.
    const draft = `${copy}.${process.pid}`;
    writeFileSync(draft, `${await javaScriptOf(code, source, copy)}${stamp}`);
    renameSync(draft, copy);
  }
  for (const name of orphans) rmSync(join(target, name), { force: true });
}
