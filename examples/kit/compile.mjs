import { fileURLToPath } from 'node:url';

/**
 * Node 20 cannot run TypeScript. Packages stay where they are installed. Without `outfile` it returns the program's text.
 * @param {URL} entry @param {string} [outfile]
 */
export async function compile(entry, outfile) {
  const { build, stop } = await import('esbuild-wasm').catch((cause) => {
    throw new Error('the example needs esbuild-wasm, an optional dependency of quorumcast: install it', {
      cause,
    });
  });
  /** @type {import('esbuild-wasm').Plugin} */
  const packages = {
    name: 'packages',
    setup: ({ onResolve }) =>
      onResolve({ filter: /^(quorumcast|@noble|valibot)/ }, ({ path }) => ({
        path: import.meta.resolve(path),
        external: true,
      })),
  };
  const entryPoints = [fileURLToPath(entry)];
  const output = outfile === undefined ? { write: false } : { outfile };
  const built = await build({
    entryPoints,
    ...output,
    bundle: true,
    format: 'esm',
    platform: 'node',
    plugins: [packages],
  });
  await stop();
  return built.outputFiles?.[0]?.text;
}
