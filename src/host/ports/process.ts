import { randomBytes } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { setTimeout } from 'node:timers';
import { isError } from '../../base/realm.ts';
import type { NodePlatform } from '../../node/ports.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { nativeSha256, PLATFORM } from '../platform/sha256.ts';

/** How long after a node has closed its ERR_CLOSED rejections are still ignored. */
const TOLERATED_MS = 1_000;
let closing = 0;

/**
 * Suppresses unhandled ERR_CLOSED rejections while a node closes. An application's async function that awaits one of
 * the node's promises rejects too, and the node cannot attach a handler to that outer promise. This must not end the
 * process. Other rejections are not affected. Returns a function to call once the node has closed.
 */
function tolerateClosed(): () => void {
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

/** What Node.js provides for every node, in a group or in a cluster. */
export const PROCESS_PLATFORM: Omit<NodePlatform, 'textHash' | 'crypto' | 'loadRules'> = {
  ...PLATFORM,
  sha256: nativeSha256,
  random: (length) => new Uint8Array(randomBytes(length)),
  listenerThrew: (message, error) =>
    process.emitWarning(message, {
      code: 'QUORUMCAST_LISTENER',
      ...(isError(error) && error.stack !== undefined ? { detail: error.stack } : {}),
    }),
  // Lift the listener limit. Node warns about more than ten listeners, and up to version 22 also on an AbortSignal.
  allowListeners: (target) => {
    try {
      setMaxListeners(0, target as EventTarget);
    } catch {
      // Node refuses targets that are not its own, such as those of jsdom. They have no limit.
    }
  },
  tolerateClosed,
};
