import { fileURLToPath } from 'node:url';

/** Node 20 cannot run TypeScript. Packages stay where they are installed. @param {URL} entry @param {string} outfile */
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
  await build({ entryPoints, outfile, bundle: true, format: 'esm', platform: 'node', plugins: [packages] });
  await stop();
}
