// Bundles what users copy or import, from the checkout that `quorumcast` is.
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const manifest = import.meta.resolve('quorumcast/package.json');
const root = fileURLToPath(new URL('.', manifest));

/** Returns the URL of the bundle. */
async function bundle(contents, path) {
  const outfile = resolve(path);
  await createRequire(manifest)('esbuild-wasm').build({ absWorkingDir: root, stdin: { contents, loader: 'ts', resolveDir: root }, outfile, bundle: true, format: 'esm', minifyWhitespace: true });
  return pathToFileURL(outfile).href;
}

/** The screens and secrets, as a page has them. */
export const bundleScreens = (path) => bundle("export * from 'quorumcast/screens'; export * from 'quorumcast/secrets'; export { ask } from 'quorumcast/group';", path);
