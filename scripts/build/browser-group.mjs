/**
 * Writes `dist/bundled/group.mjs`, which is `quorumcast/group` outside Node. It has the same engine and the same log, with the
 * files of `scripts/build/browser-group/` in the place of Node's modules and of the files that call them. Packages
 * stay outside the bundle. `lobby.mjs` is `quorumcast/lobby`; what the two share is in `group-shared.mjs`, so a page gets it once.
 * `has-own.mjs` must run before the packages, so it stays a file of its own, which `sideEffects` in package.json names.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));
const output = join(root, 'dist/bundled/group.mjs');
const [BUFFER, CRC32, HAS_OWN, NODE] = ['buffer', 'crc32', 'has-own', 'node'].map(
  (name) => `scripts/build/browser-group/${name}.mjs`,
);

/** The replaced files of `dist/`. `docs/design/architecture.md` lists them too. */
export const REPLACED = {
  'group/platforms/node-socket.js': 'dist/group/platforms/browser-socket.js',
  'group/platforms/node.js': 'dist/group/platforms/browser.js',
  'host/platform/clock.js': NODE,
  'host/platform/sha256.js': NODE,
  'host/platform/crc32.js': CRC32,
  'host/storage/disk.js': NODE,
};

/** @param {{ path: string, resolveDir: string, importer: string }} wanted */
function resolved({ path, resolveDir, importer }) {
  // This file also has functions for the real file system, which the log does not call.
  if (/^node:(?:fs|util)/.test(path) && importer.endsWith('durable-file.js'))
    return { path, external: true, sideEffects: false };
  if (path.startsWith('node:')) return { path: join(root, path === 'node:buffer' ? BUFFER : NODE) };
  if (/^[\w@#][^:]*$/.test(path)) return { path, external: true };
  const standIn = REPLACED[relative(join(root, 'dist'), resolve(resolveDir, path)).replaceAll(sep, '/')];
  return standIn && { path: join(root, standIn) };
}

/** The first line of the bundle, which names its inputs and their digest. @param {readonly string[]} inputs */
function bannerOf(inputs) {
  const hash = createHash('sha256').update(readFileSync(fileURLToPath(import.meta.url)));
  for (const input of inputs) if (existsSync(join(root, input))) hash.update(readFileSync(join(root, input)));
  return `// ${hash.digest('hex')} ${inputs.join(' ')}`;
}

/** Brings it up to date. */
export async function buildBrowserGroup() {
  const [banner = ''] = existsSync(output) ? readFileSync(output, 'utf8').split('\n', 1) : [];
  if (banner === bannerOf(banner.split(' ').slice(2))) return;
  const { build } = await import('esbuild');
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: ['./dist/group.js', './dist/lobby.js'],
    splitting: true,
    outdir: dirname(output),
    outExtension: { '.js': '.mjs' },
    chunkNames: 'group-shared',
    inject: [join(root, BUFFER)],
    plugins: [{ name: 'stand-ins', setup: (bundler) => bundler.onResolve({ filter: /./ }, resolved) }],
    bundle: true,
    format: 'esm',
    platform: 'neutral',
    target: 'es2023',
    minifySyntax: true,
    metafile: true,
    write: false,
  });
  mkdirSync(dirname(output), { recursive: true });
  // The file with the banner is the last: it says that all is there.
  const files = [
    { path: join(dirname(output), 'has-own.mjs'), text: readFileSync(join(root, HAS_OWN), 'utf8') },
    ...outputFiles.toSorted((a, b) => Number(a.path === output) - Number(b.path === output)),
  ];
  const firstLines = {
    'group.mjs': `${bannerOf([...Object.keys(metafile.inputs), HAS_OWN])}\n`,
    'group-shared.mjs': 'import "./has-own.mjs";\n',
  };
  for (const { path, text } of files) {
    if (/from "node:/.test(text))
      throw new Error('the bundle of groups for browsers imports a module of Node');
    // Replaced at once: tests run beside each other.
    const fresh = join(dirname(output), `.group.${process.pid}`);
    writeFileSync(fresh, (firstLines[basename(path)] ?? '') + text);
    renameSync(fresh, path);
  }
}
