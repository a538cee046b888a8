/**
 * Writes `dist/bundled/rules-globals.mjs`: the scripts that `rules build` puts before rules that use a global which the
 * engine lacks. They are bundled here, so the digest of rules does not depend on what a user's package manager resolves.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));
const output = join(root, 'dist/bundled/rules-globals.mjs');

/** The modules in `scripts/build/rules-globals/`, in the order in which they run, with their exports and the globals that they use. */
const SCRIPTS = [
  { file: 'dom-exception', names: ['DOMException'], needs: [] },
  { file: 'base64', names: ['atob', 'btoa'], needs: ['DOMException'] },
  { file: 'structured-clone', names: ['structuredClone'], needs: ['DOMException'] },
  { file: 'encoding', names: ['TextDecoder', 'TextEncoder'], needs: [] },
  { file: 'url', names: ['URL', 'URLSearchParams'], needs: ['TextDecoder', 'TextEncoder'] },
  { file: 'buffer', names: ['Buffer'], needs: [] },
];

/** @param {(typeof SCRIPTS)[number]} script */
async function bundled({ file, names, needs }) {
  const { build } = await import('esbuild');
  const { licenseNotice } = await import('../../dist/clusters/host/bundler/licenses.js');
  const { moduleAt } = await import('../../dist/clusters/host/bundler/modules.js');
  const contents = `import { ${names} } from './scripts/build/rules-globals/${file}.mjs';
    for (const [name, value] of Object.entries({ ${names} }))
      Object.defineProperty(globalThis, name, { value, writable: true, configurable: true });`;
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    stdin: { contents, resolveDir: root },
    bundle: true,
    format: 'iife',
    platform: 'neutral',
    mainFields: ['module', 'main'],
    target: 'es2023',
    // URLs are always encoded as UTF-8, so the tables of East Asian encodings stay out.
    alias: { '@exodus/bytes/encoding.js': '@exodus/bytes/encoding-lite.js' },
    // core-js draws a number for the names of its private keys, and the engine has no random numbers.
    define: { 'Math.random': 'Number' },
    minifyWhitespace: true,
    minifySyntax: true,
    lineLimit: 160,
    legalComments: 'none',
    charset: 'ascii',
    metafile: true,
    write: false,
  });
  const packages = Object.keys(metafile.inputs)
    .filter((path) => path.includes('node_modules/'))
    .flatMap((path) => moduleAt(join(root, path), join(root, 'package.json')).package ?? []);
  // The keys of CommonJS modules are paths, which depend on the layout of node_modules.
  const code = outputFiles[0].text.replace(/"[^"\n]*node_modules\/(?:[^"\\]|\\\n)*"\(/g, 'module(');
  const notices = Object.fromEntries(packages.map((one) => [one.title, licenseNotice(one)]).sort());
  return { file, names, needs, code, notices };
}

/** Brings it up to date. */
export async function buildRulesGlobals() {
  const hash = createHash('sha256');
  const sources = readdirSync(join(root, 'scripts/build/rules-globals')).map(
    (name) => `scripts/build/rules-globals/${name}`,
  );
  const tools = ['scripts/build/rules-globals.mjs', 'src/clusters/host/bundler/licenses.ts', 'package.json'];
  for (const input of [...tools, ...sources]) hash.update(readFileSync(join(root, input)));
  const banner = `// Made of: ${hash.digest('hex')}\n`;
  if (existsSync(output) && readFileSync(output, 'utf8').startsWith(banner)) return;
  const scripts = await Promise.all(SCRIPTS.map(bundled));
  mkdirSync(dirname(output), { recursive: true });
  // The file is replaced at once, because tests run beside each other.
  const fresh = join(dirname(output), `.rules-globals.${process.pid}`);
  writeFileSync(fresh, `${banner}export const GLOBAL_SCRIPTS = ${JSON.stringify(scripts)};\n`);
  renameSync(fresh, output);
}
