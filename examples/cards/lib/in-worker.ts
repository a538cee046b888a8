import type { Compute } from './jobs.ts';

/** Starts a worker for the life of this page, so that proofs do not freeze it. Pass the result to `openCards` as `compute`. */
export function computeInWorker(): Compute {
  const worker = new Worker(new URL('./worker.ts', import.meta.url), { type: 'module' });
  const open = new Map<number, { resolve(result: unknown): void; reject(error: Error): void }>();
  let lastId = 0;
  let failure: Error | undefined;
  worker.addEventListener('message', ({ data: { id, result, error } }) => {
    if (error === undefined) open.get(id)?.resolve(result);
    else open.get(id)?.reject(new Error(`this device could not compute the cards: ${error}`));
    open.delete(id);
  });
  function fail(): void {
    failure = new Error('the worker for the cards could not run: reload the page');
    for (const { reject } of open.values()) reject(failure);
    open.clear();
  }
  worker.addEventListener('error', fail);
  worker.addEventListener('messageerror', fail);
  return (name, ...args) =>
    new Promise((resolve, reject) => {
      if (failure !== undefined) throw failure;
      lastId += 1;
      worker.postMessage({ id: lastId, name, args });
      open.set(lastId, { resolve, reject });
    });
}
