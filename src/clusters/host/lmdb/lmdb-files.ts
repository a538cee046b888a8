import { createRequire } from 'node:module';
import { workerScript } from '../../../host/platform/worker-script.ts';

/** Finds the lmdb module and the script of the writer thread. @throws Error if either is missing */
export function lmdbFiles(): { readonly library: string; readonly worker: string } {
  const worker = workerScript('clusters/host/lmdb/lmdb-worker.js');
  if (worker === undefined) throw new Error('quorumcast is bundled into this program');
  return { library: createRequire(worker).resolve('lmdb'), worker };
}
