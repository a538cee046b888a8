/**
 * Writes the lists of commands, routes and metrics in `docs/clusters/reference/` from `dist/`, as a part of `npm run api`. They are
 * committed, so that a git host shows them. So is the Worker's copy of the relay's lanes. A test compares.
 */
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { page as commands } from './reference/commands.mjs';
import { page as routes } from './reference/http-routes.mjs';
import { page as metrics } from './reference/metric-list.mjs';
import { text as workerLanes } from './reference/worker-lanes.mjs';

/** The text of each generated page, by its path from the root of the repository. */
export const GENERATED_PAGES = new Map([
  ['docs/clusters/reference/commands.md', commands],
  ['docs/clusters/reference/http-routes.md', routes],
  ['docs/clusters/reference/metric-list.md', metrics],
  ['examples/relay-worker/lanes.js', workerLanes],
]);

if (process.argv[1] === fileURLToPath(import.meta.url))
  for (const [path, text] of GENERATED_PAGES) writeFileSync(new URL(`../../${path}`, import.meta.url), text);
