// Bundles the signing example's `exchange.ts`, which users copy, from the checkout that `quorumcast` is.
import { createRequire } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';

export async function bundleExchange(outfile) {
  const manifest = import.meta.resolve('quorumcast/package.json');
  const absWorkingDir = fileURLToPath(new URL('.', manifest));
  await createRequire(manifest)('esbuild-wasm').build({ absWorkingDir, entryPoints: ['examples/signing/exchange.ts'], outfile, bundle: true, format: 'esm', minifyWhitespace: true });
  return import(pathToFileURL(outfile));
}
