import { bytesToHex, randomBytes } from '@noble/hashes/utils.js';
import type { Group } from 'quorumcast/group';
import { hash, scalarOf, VERSION } from './crypto/curve.ts';

const LABEL = `${VERSION} secret `;

/** This member's secret key, which is the same after a reload. It is kept as a private message from the member to itself. */
export async function storedSecret(group: Group): Promise<bigint> {
  await group
    .sendPrivate(group.name, LABEL + bytesToHex(randomBytes(32)), { idempotencyKey: LABEL })
    .catch((error) => {
      // An earlier start has stored its secret, and that one counts.
      if (error.code !== 'ERR_IDEMPOTENCY_CONFLICT') throw error;
    });
  for await (const { senderName, payload } of group.privateMessages()) {
    if (senderName === group.name && new TextDecoder().decode(payload).startsWith(LABEL))
      return scalarOf(hash('key', payload));
  }
  throw new Error('the group has closed before the cards were open');
}
