import { setTimeout } from 'node:timers';
import { QuorumcastError } from './errors.ts';

/** How long after a node has closed rejections caused by it are tolerated. */
const TOLERATED_MS = 1_000;
let closing = 0;

/**
 * Prevents unhandled rejections while a node closes: an async function that awaits one of its promises fails with
 * ERR_CLOSED, and so does its own promise, which the node does not know. That must not end the process. Other rejections are
 * not affected. Returns a function to call once the node has closed.
 */
export function tolerateClosed(): () => void {
  if (closing === 0) process.on('unhandledRejection', tolerate);
  closing += 1;
  return () => {
    const timer = setTimeout(() => {
      closing -= 1;
      if (closing === 0) process.off('unhandledRejection', tolerate);
    }, TOLERATED_MS);
    timer.unref();
  };
}

function tolerate(reason: unknown): void {
  if (reason instanceof QuorumcastError && reason.code === 'ERR_CLOSED') return;
  // Without this listener Node would have thrown the error. If there are other listeners, they decide.
  if (process.listenerCount('unhandledRejection') === 1) throw reason;
}
