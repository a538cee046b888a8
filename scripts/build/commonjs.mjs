/**
 * Writes prom-client as one ES module, `dist/bundled/prom-client.mjs`, for programs that are bundled: it is a CommonJS
 * package that requires modules of Node, which a bundled ES module cannot. All others use the package itself.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { builtinModules, createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const folder = fileURLToPath(new URL('../../dist/bundled', import.meta.url));
const output = 'prom-client.mjs';
const ENTRY = 'virtual:prom-client';

/** Replaces it at once: tests run beside each other. @param {string} name @param {string | Uint8Array} content */
function put(name, content) {
  const fresh = join(folder, `.${name}.${process.pid}`);
  writeFileSync(fresh, content);
  renameSync(fresh, join(folder, name));
}

/** @param {string} entry @param {string} banner */
async function bundled(entry, banner) {
  const { build, esmExternalRequirePlugin } = await import('vite');
  const result = await build({
    configFile: false,
    logLevel: 'warn',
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
      license: { fileName: 'LICENSES.md' },
      rolldownOptions: { input: ENTRY, output: { banner, entryFileNames: output } },
    },
  });
  if (!('output' in result)) throw new Error('one build has one output');
  return result.output;
}

/** Brings it up to date. */
export async function buildPromClient() {
  const manifest = createRequire(import.meta.url).resolve('prom-client/package.json');
  const { main, version } = JSON.parse(readFileSync(manifest, 'utf8'));
  const banner = `// prom-client ${version}, with what it needs. Licenses: LICENSES.md`;
  const made = join(folder, output);
  if (existsSync(made) && readFileSync(made, 'utf8').startsWith(banner)) return;
  const names = 'Counter, collectDefaultMetrics, Gauge, Histogram, Registry';
  const entry = `export { ${names} } from ${JSON.stringify(join(dirname(manifest), main))};`;
  const files = await bundled(entry, banner);
  mkdirSync(folder, { recursive: true });
  for (const file of files) if (file.type === 'asset') put(file.fileName, file.source);
  // Last: it says that all is there.
  for (const file of files) if (file.type === 'chunk') put(file.fileName, file.code);
}
