import { readFile } from 'node:fs/promises';

/**
 * The text of a file in `dist/web/`, which `npm run build` creates; undefined if it does not exist. `scripts/build/program.mjs`
 * replaces this whole module in the single-file program, so nothing else belongs in it.
 */
export async function pageText(name: string): Promise<string | undefined> {
  try {
    // This relative path works from both `src/clusters/server/http/` and `dist/clusters/server/http/`, which have the same depth.
    return await readFile(new URL(`../../../../dist/web/${name}`, import.meta.url), 'utf8');
  } catch {
    return undefined;
  }
}
