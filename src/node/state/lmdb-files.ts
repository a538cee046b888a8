// The only module that asks where the package lies: bundlers and the program of one file cannot answer that.
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

/** Finds the module of lmdb and the script of the thread that writes. @throws Error if one of them is not there */
export function lmdbFiles(): { readonly library: string; readonly worker: string } {
  const here: string | undefined = import.meta.url;
  // A bundler would try to follow `new URL(path, import.meta.url)`.
  const worker = here?.endsWith('/lmdb-files.js')
    ? fileURLToPath(here.replace(/files\.js$/, 'worker.js'))
    : '';
  if (!existsSync(worker)) throw new Error('quorumcast is bundled into this program');
  return { library: createRequire(worker).resolve('lmdb'), worker };
}
