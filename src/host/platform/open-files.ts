// How a process divides the files that it may open. Each connection counts as one, so without this division strangers
// could take the descriptors that the log needs.
import { readFileSync } from 'node:fs';

/** Below this limit a public listener runs out of connections before it runs out of memory for waiting pages. */
export const OPEN_FILES_ADVISED = 8_192;

/** The most files that this process may open. Infinity if that is unknown, as it is outside Linux. */
export function openFilesMax(): number {
  try {
    const [, soft] = /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1')) ?? [];
    return Number(soft ?? Number.POSITIVE_INFINITY);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}

/** The most connections of all listeners of each kind in a process. The last quarter is left to storage and links. */
export function connectionShares(filesMax: number): { readonly public: number; readonly operator: number } {
  return { public: Math.floor(filesMax / 2), operator: Math.floor(filesMax / 4) };
}
