import { randomBytes } from 'node:crypto';
import { nativeTextHash } from '../../../host/platform/sha256.ts';
import { PROCESS_PLATFORM } from '../../../host/ports/process.ts';
import { nativeCrypto } from '../../../host/signatures/signature.ts';
import type { NodePlatform } from '../../../node/ports.ts';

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
