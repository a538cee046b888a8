/**
 * Generates the lists of commands, routes and metrics in `docs/reference/` from `dist/`. Git ignores them. They are part
 * of the build, so a clone, the site, the packed file and an install from a git URL all have them.
 */

/** Each generated page, with the module that exports its text as `page`. */
export const GENERATED_PAGES = new Map([
  ['docs/reference/commands.md', './reference/commands.mjs'],
  ['docs/reference/http-routes.md', './reference/http-routes.mjs'],
  ['docs/reference/metric-list.md', './reference/metric-list.mjs'],
]);

/** @param {(path: string, text: string) => void} write takes a path from the root of the repository */
export async function buildReference(write) {
  for (const [path, module] of GENERATED_PAGES) write(path, (await import(module)).page);
}
