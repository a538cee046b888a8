// Bundles what users copy or import, from the checkout that `quorumcast` is.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const manifest = import.meta.resolve('quorumcast/package.json');
const root = fileURLToPath(new URL('.', manifest));

/** Returns the URL of the bundle. */
async function bundle(contents, path, external) {
  const outfile = resolve(path);
  await createRequire(manifest)('esbuild-wasm').build({ absWorkingDir: root, stdin: { contents, loader: 'ts', resolveDir: root }, outfile, bundle: true, format: 'esm', minifyWhitespace: true, external });
  return pathToFileURL(outfile).href;
}

/** The screens, as a page has them. */
export const bundleScreens = (path) => bundle("export * from 'quorumcast/screens';", path);
/** The code under a heading of the guide to secrets. */
export const bundleRecipe = (heading, path) => bundle(new RegExp(`## ${heading}.*?\`\`\`ts\n(.*?)\`\`\``, 's').exec(readFileSync(`${root}/docs/guides/secrets.md`, 'utf8'))[1], path, ['quorumcast/group']);
