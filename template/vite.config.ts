import { defineConfig } from 'vitest/config';

export default defineConfig({
  root: 'page',
  // `quorumcast dev --exec` sets CLUSTER_DIGEST and CLUSTER_URLS.
  envPrefix: 'CLUSTER_',
  clearScreen: false,
  // This keeps the members' keys in .dev from being served.
  server: { fs: { allow: ['.', '../node_modules'] } },
  build: { outDir: '../dist', emptyOutDir: true },
  test: { root: '.', testTimeout: 60_000 },
});
