import { patchedCopy } from '../../scripts/lab/patched-copy.mjs';

/** Loads a module from a copy of the built code that has these patches. `atEnd` gets the function that removes the copy. */
export function loadPatched(
  entry: string,
  patches: Parameters<typeof patchedCopy>[0],
  atEnd: (remove: () => void) => void,
) {
  const { load, remove } = patchedCopy(patches);
  atEnd(remove);
  return load(entry);
}
