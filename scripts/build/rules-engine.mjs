/**
 * Writes the two modules of the engine for agreed rules into `dist/bundled/`: the metered QuickJS, and the script of its
 * thread. Both are texts inside modules, so that they survive any bundler.
 */
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { meter } from './rules-engine/meter.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));
const folder = join(root, 'dist/bundled');
const QUICKJS = '@jitl/quickjs-wasmfile-release-sync';
/** The WebAssembly also has parts of the compiler's C library, which the licence file of its package does not name. */
const C_LIBRARY_NOTICE = `It was compiled with parts of Emscripten and musl, which are under the same MIT licence:

Copyright (c) 2010-2014 Emscripten authors
Copyright (c) 2005-2020 Rich Felker, et al.
`;
const INPUTS = '// Made of: ';

/** Replaces it at once: tests run beside each other. @param {string} file @param {string} content */
function put(file, content) {
  mkdirSync(folder, { recursive: true });
  const fresh = join(folder, `.rules.${process.pid}`);
  writeFileSync(fresh, content);
  renameSync(fresh, file);
}

/** @param {string} file */
const firstLineOf = (file) => (existsSync(file) ? readFileSync(file, 'utf8').split('\n', 1)[0] : '');

function buildEngine() {
  const file = join(folder, 'rules-engine.mjs');
  const quickjs = dirname(createRequire(import.meta.url).resolve(`${QUICKJS}/package.json`));
  const wasm = readFileSync(join(quickjs, 'dist/emscripten-module.wasm'));
  const hash = createHash('sha256').update(wasm);
  const parts = readdirSync(join(root, 'scripts/build/rules-engine')).map((name) => `rules-engine/${name}`);
  for (const script of ['rules-engine.mjs', ...parts])
    hash.update(readFileSync(join(root, 'scripts/build', script)));
  const banner = `${INPUTS}${hash.digest('hex')}`;
  if (firstLineOf(file) === banner) return;
  const lines = [
    banner,
    `/*! QuickJS from ${QUICKJS}\n\n${readFileSync(join(quickjs, 'LICENSE'), 'utf8')}\n${C_LIBRARY_NOTICE}*/`,
    `const BASE64 = '${meter(wasm).toString('base64')}';`,
    'export function engineBytes() {',
    "  return globalThis.Buffer?.from(BASE64, 'base64') ?? Uint8Array.from(atob(BASE64), (c) => c.charCodeAt(0));",
    '}\n',
  ];
  put(file, lines.join('\n'));
}

async function buildWorker() {
  const file = join(folder, 'rules-worker.mjs');
  /** @param {string} input */
  const isOlder = (input) =>
    existsSync(join(root, input)) && statSync(join(root, input)).mtimeMs <= statSync(file).mtimeMs;
  const banner = firstLineOf(file);
  if (banner.startsWith(INPUTS) && banner.slice(INPUTS.length).split(' ').every(isOlder)) return;
  const { build } = await import('esbuild');
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: ['dist/clusters/host/rules/worker.js'],
    bundle: true,
    platform: 'node',
    target: 'node20.19',
    format: 'cjs',
    metafile: true,
    write: false,
  });
  const inputs = Object.keys(metafile.inputs).join(' ');
  put(file, `${INPUTS}${inputs}\nexport const WORKER_SOURCE = ${JSON.stringify(outputFiles[0].text)};\n`);
}

/** Brings both up to date. */
export async function buildRulesEngine() {
  buildEngine();
  await buildWorker();
}
