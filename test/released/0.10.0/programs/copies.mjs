// Bundles code that users copy, from the checkout that `quorumcast` is.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';

const manifest = import.meta.resolve('quorumcast/package.json');
const root = fileURLToPath(new URL('.', manifest));

async function bundle(contents, outfile) {
  await createRequire(manifest)('esbuild-wasm').build({ absWorkingDir: root, stdin: { contents, loader: 'ts', resolveDir: root }, outfile, bundle: true, format: 'esm', minifyWhitespace: true, external: ['quorumcast/group', 'node:*'] });
  return import(pathToFileURL(outfile));
}

export const bundleSigning = (outfile, names = ['generate', 'share-file', 'sign']) => bundle(names.map((name) => `export * from './examples/signing/${name}.ts';`).join('\n'), outfile);
export const bundleCommit = (outfile) => bundle(/## Commit now.*?```ts\n(.*?)```/s.exec(readFileSync(`${root}/docs/guides/secrets.md`, 'utf8'))[1], outfile);
