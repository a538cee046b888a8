import { randomBytes } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { isError } from '../../base/realm.ts';
import type { NodePlatform } from '../../node/ports.ts';
import { nativeCrypto } from '../membership/identity/signature.ts';
import { nativeSha256, nativeTextHash, PLATFORM } from '../platform/sha256.ts';
import { tolerateClosed } from '../platform/wait.ts';

/** What Node.js provides for a node. */
export const NODE_PLATFORM: NodePlatform = {
  ...PLATFORM,
  sha256: nativeSha256,
  textHash: nativeTextHash,
  crypto: nativeCrypto,
  random: (length) => new Uint8Array(randomBytes(length)),
  listenerThrew: (message, error) =>
    process.emitWarning(message, {
      code: 'QUORUMCAST_LISTENER',
      ...(isError(error) && error.stack !== undefined ? { detail: error.stack } : {}),
    }),
  // Node warns about more than ten listeners; up to version 22 also about those of a signal.
  allowListeners: (target) => {
    if (target instanceof EventTarget) setMaxListeners(0, target);
  },
  tolerateClosed,
};

/** A random bit. */
export function coinToss(): 0 | 1 {
  return ((randomBytes(1)[0] ?? 0) & 1) === 0 ? 0 : 1;
}
