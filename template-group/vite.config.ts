import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Relay, startRelay } from 'quorumcast/relay';
import type { Plugin } from 'vite';
import { defineConfig } from 'vitest/config';

// `vite` and `vite preview` start a relay, and serve it at /relay/, where the page looks for it.
function relay(): Plugin {
  let running: Relay | undefined;
  return {
    name: 'relay',
    apply: (_, { command, mode }) => command === 'serve' && mode !== 'test',
    async config() {
      running = await startRelay();
      return { server: { proxy: { '/relay/': { target: running.url, ws: true } } } };
    },
    // A page that reloads cuts its connections, which Vite's proxy would report with stack traces.
    configResolved({ logger }) {
      const report = logger.error;
      logger.error = (message, options) => {
        const { code = '' } = (options?.error ?? {}) as { code?: string };
        if (!(message.includes('ws proxy') && ['ECONNRESET', 'EPIPE'].includes(code)))
          report(message, options);
      };
    },
    closeBundle: () => running?.close(),
  };
}

// Vite silently ignores a file in UTF-16, and the line after a byte order mark. Windows PowerShell writes both.
function checkEnvFiles(): Plugin {
  return {
    name: 'check-env-files',
    configResolved({ envDir, mode }) {
      for (const name of ['.env', '.env.local', `.env.${mode}`, `.env.${mode}.local`]) {
        const file = join(envDir || '.', name);
        const text = statSync(file, { throwIfNoEntry: false })?.isFile() ? readFileSync(file, 'utf8') : '';
        const advice = 'which Vite cannot read. Save it as UTF-8 without a byte order mark (BOM).';
        if (text.includes('\0')) throw new Error(`${file} is in UTF-16, ${advice}`);
        if (text.startsWith('\ufeff')) throw new Error(`${file} begins with a byte order mark, ${advice}`);
      }
    },
  };
}

export default defineConfig({
  root: 'page',
  // Relative paths, so that the built page works in any folder of a host.
  base: './',
  // `.env` is beside package.json.
  envDir: '..',
  plugins: [relay(), checkEnvFiles()],
  clearScreen: false,
  // Browsers keep the files of `assetsDir` for a year, so page/public/ must have no folder of that name.
  build: { outDir: '../dist', assetsDir: 'hashed', emptyOutDir: true, chunkSizeWarningLimit: 1_000 },
  test: { root: '.', testTimeout: 120_000, expect: { poll: { timeout: 100_000 } } },
});
