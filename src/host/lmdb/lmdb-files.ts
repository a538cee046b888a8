import { createRequire } from 'node:module';
import { workerScript } from '../platform/worker-script.ts';

/** Finds the module of lmdb and the script of the thread that writes. @throws Error if one of them is not there */
export function lmdbFiles(): { readonly library: string; readonly worker: string } {
  const worker = workerScript('lmdb/lmdb-worker.js');
  if (worker === undefined) throw new Error('quorumcast is bundled into this program');
  return { library: createRequire(worker).resolve('lmdb'), worker };
}
