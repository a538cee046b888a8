import { defineConfig } from 'vitest/config';

/** Tests in a real browser: `npm run test:browser`. They need one on this machine, which `npm test` does not. */
export default defineConfig({
  test: {
    globalSetup: ['test/house/build.setup.ts', 'test/system/browser/browser.setup.ts'],
    reporters: ['./scripts/check/closing-line.mjs', 'default'],
    include: ['test/system/browser/**/*.test.ts'],
    setupFiles: ['test/house/processor-time.setup.ts'],
    fileParallelism: false,
    // A failure then quotes enough of a page's text to show the cause.
    chaiConfig: { truncateThreshold: 300 },
    // The default is a second. A group that closes may serve its peers for longer.
    expect: { poll: { timeout: 60_000 } },
    testTimeout: 180_000,
    hookTimeout: 60_000,
  },
});
