/**
 * Writes prom-client and ws as one ES module each, `dist/bundled/NAME.mjs`, for programs that are bundled: they are CommonJS
 * packages that require modules of Node, which a bundled ES module cannot. All programs use this ws, since it has our masks.
 */
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { builtinModules, createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const folder = fileURLToPath(new URL('../../dist/bundled', import.meta.url));
const ENTRY = 'virtual:entry';
const PACKAGES = [
  {
    name: 'prom-client',
    names: 'Counter, collectDefaultMetrics, Gauge, Histogram, Registry',
    licenses: 'LICENSES.md',
  },
  { name: 'ws', names: 'Sender, WebSocket, WebSocketServer', licenses: 'ws.LICENSES.md' },
];
/** It stands in for ws's add-on `bufferutil`. */
const MASKS = fileURLToPath(new URL('../../src/host/transport/masks.ts', import.meta.url));
/** Keeps ws from looking for its other add-on, which would need `require`. */
const ADD_ONS = { 'process.env.WS_NO_BUFFER_UTIL': 'false', 'process.env.WS_NO_UTF_8_VALIDATE': 'true' };

/** Replaces it at once: tests run beside each other. @param {string} name @param {string | Uint8Array} content */
function put(name, content) {
  const fresh = join(folder, `.${name}.${process.pid}`);
  writeFileSync(fresh, content);
  renameSync(fresh, join(folder, name));
}

/** @param {string} entry @param {string} banner @param {string} output @param {string} licenses */
async function bundled(entry, banner, output, licenses) {
  const { build, esmExternalRequirePlugin } = await import('vite');
  const result = await build({
    configFile: false,
    logLevel: 'warn',
    define: ADD_ONS,
    resolve: { alias: { bufferutil: MASKS } },
    plugins: [
      esmExternalRequirePlugin({ external: [/^node:/, ...builtinModules] }),
      {
        name: 'entry',
        resolveId: (id) => (id === ENTRY ? id : undefined),
        load: (id) => (id === ENTRY ? entry : undefined),
      },
    ],
    ssr: { noExternal: true },
    build: {
      ssr: true,
      write: false,
      target: 'node20',
      license: { fileName: licenses },
      rolldownOptions: {
        input: ENTRY,
        output: { banner, entryFileNames: output, comments: { jsdoc: false } },
      },
    },
  });
  if (!('output' in result)) throw new Error('one build has one output');
  return result.output;
}

/** Brings them up to date. */
export async function buildCommonJs() {
  for (const one of PACKAGES) await buildPackage(one);
}

/** @param {(typeof PACKAGES)[number]} one */
async function buildPackage({ name, names, licenses }) {
  const output = `${name}.mjs`;
  const manifest = createRequire(import.meta.url).resolve(`${name}/package.json`);
  const { main, version } = JSON.parse(readFileSync(manifest, 'utf8'));
  const masks = name === 'ws' ? ` and masks ${hash('sha256', names + readFileSync(MASKS)).slice(0, 8)}` : '';
  const banner = `// ${name} ${version}${masks}, with what it needs, and without docstrings. Licenses: ${licenses}`;
  const made = join(folder, output);
  if (existsSync(made) && readFileSync(made, 'utf8').startsWith(banner)) return;
  const entry = `export { ${names} } from ${JSON.stringify(join(dirname(manifest), main))};`;
  const files = await bundled(entry, banner, output, licenses);
  mkdirSync(folder, { recursive: true });
  for (const file of files) if (file.type === 'asset') put(file.fileName, file.source);
  // Last: it says that all is there.
  for (const file of files) if (file.type === 'chunk') put(file.fileName, file.code);
}
