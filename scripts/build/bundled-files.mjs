/** Writes the files of a bundle that esbuild has split into `dist/bundled/`. */
import { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const BUNDLED = fileURLToPath(new URL('../../dist/bundled', import.meta.url));

/**
 * The options of esbuild for a bundle whose shared files are called `NAME-part-HASH.mjs`. A page's bundler puts a whole file into the
 * earliest stage that uses any of it. So each module of `apart` gets a part without the code that it does not import: esbuild makes
 * those for entry points, whose own files are not written.
 *
 * @param {string} name @param {Record<string, string>} entries by the name of their output @param {readonly string[]} apart
 */
export const inParts = (name, entries, apart) => ({
  entryPoints: [
    ...Object.entries(entries).map(([out, path]) => ({ in: `./${path}`, out })),
    ...apart.map((path, at) => ({ in: `./${path}`, out: `apart/${at}` })),
  ],
  splitting: true,
  outdir: BUNDLED,
  outExtension: { '.js': '.mjs' },
  chunkNames: `${name}-part-[hash]`,
});

/** Replaces a file at once: tests run beside each other. @param {string} name @param {string} text */
export function writeBundled(name, text) {
  mkdirSync(BUNDLED, { recursive: true });
  const fresh = join(BUNDLED, `.${name}.${process.pid}`);
  writeFileSync(fresh, text);
  renameSync(fresh, join(BUNDLED, name));
}

/**
 * Writes `NAME.mjs` last, and then removes the parts of earlier builds. Bundlers ignore an import of a part without names, since
 * no part has side effects, and esbuild would warn of it.
 *
 * @param {string} name @param {readonly { path: string, text: string }[]} files @param {(text: string) => string} finishMain
 */
export function writeParts(name, files, finishMain) {
  const main = `${name}.mjs`;
  const texts = new Map();
  for (const { path, text } of files.filter(({ path }) => dirname(path) === BUNDLED)) {
    const first = text.includes('from "@noble/') ? 'import "./has-own.mjs";\n' : '';
    texts.set(basename(path), first + text.replace(/^import "\.\/[\w-]+-part-\w+\.mjs";\n/gm, ''));
  }
  for (const [file, text] of texts) if (file !== main) writeBundled(file, text);
  writeBundled(main, finishMain(texts.get(main)));
  for (const file of readdirSync(BUNDLED))
    if (file.startsWith(`${name}-part-`) && !texts.has(file)) rmSync(join(BUNDLED, file), { force: true });
}
