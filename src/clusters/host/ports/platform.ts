import { randomBytes } from 'node:crypto';
import type { NodePlatform } from '../../node/ports.ts';
import { nativeCrypto } from '../membership/identity/signature.ts';
import { nativeTextHash } from '../platform/sha256.ts';
import { PROCESS_PLATFORM } from './process.ts';

/** What Node.js provides for a node of a cluster. */
export const NODE_PLATFORM: NodePlatform = {
  ...PROCESS_PLATFORM,
  textHash: nativeTextHash,
  crypto: nativeCrypto,
  loadRules: async (bytes) => (await import('../rules/load.ts')).loadRulesInThread(bytes),
};

/** A random bit. */
export function coinToss(): 0 | 1 {
  return ((randomBytes(1)[0] ?? 0) & 1) === 0 ? 0 : 1;
}
