// The worker that `in-worker.ts` starts.
import { computeHere } from './jobs.ts';

addEventListener('message', ({ data: { id, name, args } }) => {
  computeHere(name, ...args).then(
    (result) => postMessage({ id, result }),
    (error) => postMessage({ id, error: `${error}` }),
  );
});
