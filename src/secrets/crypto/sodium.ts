/** Loads libsodium. Bundlers put it into a file of its own, for which no first screen waits. */

import type Sodium from 'libsodium-wrappers-sumo';
import { assert } from '../../base/assert.ts';
import { requireWebAssembly, webAssemblyNeeds } from '../../group/ask/webassembly.ts';

let loaded: typeof Sodium | undefined;

export const isLoaded = (): boolean => loaded !== undefined;

/** @throws QuorumcastError ERR_CONFIG if WebAssembly is forbidden; the error of `import` */
export async function load(): Promise<void> {
  requireWebAssembly();
  const { default: library } = await import('libsodium-wrappers-sumo');
  await library.ready;
  loaded = library;
}

export function sodium(): typeof Sodium {
  assert(loaded !== undefined, 'libsodium must be loaded first');
  return loaded;
}

webAssemblyNeeds().loaders.push(load);
