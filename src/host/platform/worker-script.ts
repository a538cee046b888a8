// The only module that depends on the package's location on disk, which is unknown in bundles and in the single-file
// program.
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const SELF = 'host/platform/worker-script.js';

/** Finds the script of a thread by its path below `dist/`; undefined if quorumcast is bundled into this program. */
export function workerScript(path: string): string | undefined {
  const here: string | undefined = import.meta.url;
  // Build the path by hand, because a bundler would try to follow `new URL(path, import.meta.url)`.
  const script = here?.endsWith(`/${SELF}`) ? fileURLToPath(here.slice(0, -SELF.length) + path) : '';
  return existsSync(script) ? script : undefined;
}
