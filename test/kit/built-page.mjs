// Builds a page as users do, with no setting for the library, and serves it beside a relay.
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { startRelay } from '../../dist/relay.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** The least that a game's page has. Like the template, it also imports from `quorumcast/group`. */
export const SMALL_GAME = `
  import { seededRandom } from 'quorumcast/group';
  import { mountTable } from 'quorumcast/screens';
  const play = async (group, { players }) => ({ winners: seededRandom(await group.random('winner')) && players });
  mountTable(table, { version: '1', play, onChange() {} });`;

async function withEsbuild(folder, options) {
  const paths = { entryPoints: [join(folder, 'main.js')], outdir: join(folder, 'out') };
  const { warnings } = await build({ ...paths, bundle: true, minify: true, logLevel: 'silent', ...options });
  return warnings.map(({ text }) => text);
}

/** Each builds `main.js` of a folder into `out/`, and resolves to its warnings. */
const BUNDLERS = {
  async vite(root) {
    const vite = await import('vite');
    const warnings = [];
    const customLogger = { ...vite.createLogger('error'), warn: (text) => warnings.push(text) };
    const output = { entryFileNames: 'main.js', chunkFileNames: '[name]-[hash].js' };
    const build = {
      outDir: 'out',
      target: 'es2022',
      chunkSizeWarningLimit: 1_000,
      rolldownOptions: { output },
    };
    await vite.build({ root, base: './', configFile: false, logLevel: 'warn', customLogger, build });
    return warnings;
  },
  /** It is no dependency of this package, so `WEBPACK` must name a folder in which it is installed. */
  async webpack(context) {
    const webpack = promisify(createRequire(resolve(process.env.WEBPACK, 'package.json'))('webpack'));
    const output = { path: join(context, 'out') };
    const stats = await webpack({
      mode: 'production',
      context,
      entry: './main.js',
      output,
      performance: false,
    });
    return [...stats.compilation.errors, ...stats.compilation.warnings].map(({ message }) => message);
  },
  esbuild: (folder) => withEsbuild(folder, { splitting: true, format: 'esm' }),
  'esbuild in one file': (folder) => withEsbuild(folder, {}),
};

export const BUNDLER_NAMES = Object.keys(BUNDLERS).filter(
  (name) => name !== 'webpack' || process.env.WEBPACK,
);

/** `scripts` has the texts by name, and `first` the names of those that load before `source` runs. */
export async function buildPage(
  bundler,
  source,
  { checkout = ROOT, body = '<main id="table"></main>' } = {},
) {
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-page-'));
  try {
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(resolve(checkout), join(folder, 'node_modules/quorumcast'), 'junction');
    symlinkSync(join(ROOT, 'node_modules/valibot'), join(folder, 'node_modules/valibot'), 'junction');
    const html = `<!doctype html><html lang="en"><head><title>A game</title><link rel="icon" href="data:,"></head>
      <body>${body}<script type="module" src="./main.js"></script></body></html>`;
    writeFileSync(join(folder, 'index.html'), html);
    writeFileSync(join(folder, 'main.js'), source);
    const warnings = await BUNDLERS[bundler](folder);
    const read = (name) => readFileSync(join(folder, 'out', name), 'utf8');
    const names = readdirSync(join(folder, 'out'));
    const scripts = new Map(names.filter((name) => name.endsWith('.js')).map((name) => [name, read(name)]));
    const first = new Set(['main.js']);
    for (const name of first)
      for (const [, other] of scripts.get(name).matchAll(/(?:from|import) ?"\.\/([^"]+)"/g)) first.add(other);
    return { html: names.includes('index.html') ? read('index.html') : html, scripts, first, warnings };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The names of the scripts with a text that only one stage has. */
export function scriptsOf({ scripts }, stage) {
  const sign = { rest: 'quorumcast/watch/2 ', engine: 'quorumcast/group-key-check/1' }[stage];
  return [...scripts].flatMap(([name, text]) => (text.includes(sign) ? name : []));
}

/** The gzipped bytes of these scripts. */
export function bytesOf({ scripts }, names = scripts.keys()) {
  return [...names].reduce((sum, name) => sum + gzipSync(scripts.get(name)).length, 0);
}

/** `intercept(name, response, send)` can refuse or delay a script. */
export async function servePage({ html, scripts }, intercept = (_name, _response, send) => send()) {
  const zipped = new Map([...scripts].map(([name, text]) => [name, gzipSync(text)]));
  const relay = await startRelay({
    onRequest({ url }, response) {
      const name = url.slice(1);
      if (!zipped.has(name))
        return void response.setHeader('content-type', 'text/html; charset=utf-8').end(html);
      const headers = { 'content-type': 'text/javascript', 'content-encoding': 'gzip' };
      intercept(name, response, () => response.writeHead(200, headers).end(zipped.get(name)));
    },
  });
  return { url: new URL('/', relay.url.replace('ws', 'http')), close: relay.close };
}
