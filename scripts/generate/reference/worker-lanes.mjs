/** The relay's lanes as one file without imports, so that the folder of the Worker stands alone. */
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';

const SOURCES = [
  'base/codec/lanes.ts',
  'host/access/network-of.ts',
  'relay/lanes/backlog.ts',
  'relay/lanes/outbox.ts',
  'relay/lanes/standing.ts',
];

export const text = buildSync({
  absWorkingDir: fileURLToPath(new URL('../../../', import.meta.url)),
  stdin: { contents: SOURCES.map((path) => `export * from './src/${path}';`).join('\n'), resolveDir: '.' },
  banner: {
    js: '// @ts-nocheck: `npm run api` generates this file from the sources named below, which have the types.',
  },
  bundle: true,
  format: 'esm',
  write: false,
}).outputFiles[0].text;
