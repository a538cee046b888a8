#!/usr/bin/env node
/**
 * Writes the command line as one file that needs Node and nothing else, for servers without npm: `npm run program`. With
 * `-- --executable` Node itself comes along, as a single executable application for Linux on this kind of processor.
 */
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { extname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { build } from 'esbuild-wasm';
import { fetched } from '../check/fetched.mjs';
import { noticesComment } from './notices.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Commands that start further files of the package, as processes or threads. */
const WHOLE_PACKAGE =
  /\/(cli\/commands\/(?:dev|new)|cli\/demo\/(?:broadcast|agree|ledger)|cli\/sim\/commands\/[a-z-]+)\.js$/;
const REFUSAL = `
import { CommandError } from ${JSON.stringify(join(root, 'dist/cli/shell/command-error.js'))};
export function run() {
  throw new CommandError('ERR_USAGE', 'the program of one file does not have this command', {
    hint: 'it needs the whole package: docs/clusters/reference/deployment.md#install says how to install that',
  });
}`;

/** @type {import('esbuild-wasm').Plugin} */
const withoutLaboratory = {
  name: 'without-laboratory',
  setup(within) {
    within.onLoad({ filter: WHOLE_PACKAGE }, () => ({ contents: REFUSAL, resolveDir: root }));
  },
};

/** @type {import('esbuild-wasm').Plugin} */
const withPages = {
  name: 'with-pages',
  setup(within) {
    within.onLoad({ filter: /\/server\/http\/page-text\.js$/ }, () => {
      const folder = join(root, 'dist/web');
      const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(
        (name) => extname(name) !== '',
      );
      const texts = names.map((name) => [name, readFileSync(join(folder, name), 'utf8')]);
      return {
        contents: `const texts = new Map(${JSON.stringify(texts)}); export const pageText = async (name) => texts.get(name);`,
      };
    });
  },
};

/** A native library and the scripts of threads cannot be part of one file: states are then held in memory, and written to a journal. @type {import('esbuild-wasm').Plugin} */
const withoutLmdb = {
  name: 'without-lmdb',
  setup(within) {
    within.onLoad({ filter: /\/host\/lmdb\/lmdb-files\.js$/ }, () => ({
      contents:
        "export function lmdbFiles() { throw new Error('the program of one file has no native parts'); }",
    }));
    within.onLoad({ filter: /\/host\/platform\/worker-script\.js$/ }, () => ({
      contents: 'export function workerScript() {}',
    }));
  },
};

/** Takes the place of `import.meta.url`, by which modules find other files of the package. The program has no other files. */
const OWN_URL = 'URL_OF_A_FILE_OF_THE_PACKAGE';
const PROM_CLIENT = 'dist/bundled/prom-client.mjs';

/** @param {string} output */
async function bundle(output) {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: ['dist/cli/main.js'],
    outfile: output,
    bundle: true,
    platform: 'node',
    target: 'node20.19',
    // What a single executable application takes.
    format: 'cjs',
    plugins: [withoutLaboratory, withPages, withoutLmdb],
    logLevel: 'warning',
    define: { 'import.meta.url': OWN_URL },
    metafile: true,
    write: false,
  });
  const code = outputFiles[0].text;
  const lines = code.split('\n').filter((line) => line.includes(OWN_URL));
  if (lines.length > 0)
    throw new Error(
      `the program would look for files of the package, so a plugin must replace this code:\n${lines.join('\n')}`,
    );
  const inputs = Object.keys(metafile.inputs);
  // The scripts of the pages carry their own notices.
  const more = inputs.includes(PROM_CLIENT)
    ? [readFileSync(join(root, 'dist/bundled/LICENSES.md'), 'utf8')]
    : [];
  writeFileSync(
    output,
    code +
      noticesComment(
        inputs.map((path) => resolve(root, path)),
        more,
      ),
  );
  chmodSync(output, 0o755);
}

/** @param {string} command @param {readonly string[]} args */
function run(command, args) {
  const { status, stdout, stderr } = spawnSync(command, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${command} ${args.join(' ')}\n${stdout}${stderr}`);
}

/** By the steps that Node's documentation gives. @param {string} output */
async function executable(output) {
  if (process.platform !== 'linux') throw new Error('executables are made on Linux only');
  const tools = fetched('postject', { postject: '1.0.0-alpha.6' });
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-program-'));
  try {
    const main = join(folder, 'main.cjs');
    const blob = join(folder, 'blob');
    const settings = join(folder, 'sea.json');
    await bundle(main);
    writeFileSync(settings, JSON.stringify({ main, output: blob, disableExperimentalSEAWarning: true }));
    run(process.execPath, ['--experimental-sea-config', settings]);
    copyFileSync(process.execPath, output);
    chmodSync(output, 0o755);
    const fuse = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2';
    const postject = join(tools, 'node_modules', 'postject', 'dist', 'cli.js');
    run(process.execPath, [postject, output, 'NODE_SEA_BLOB', blob, '--sentinel-fuse', fuse]);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const { values } = parseArgs({ options: { executable: { type: 'boolean' }, out: { type: 'string' } } });
const output = resolve(values.out ?? (values.executable === true ? 'quorumcast' : 'quorumcast.cjs'));
await (values.executable === true ? executable(output) : bundle(output));
console.log(`${output}  ${(statSync(output).size / 1024 ** 2).toFixed(1)} MiB`);
