import { toHex } from '../base/bytes.ts';
import { SIGNATURE_BYTES } from '../base/crypto/digest.ts';
import { QuorumcastError } from '../base/quorumcast-error.ts';
import { type ClientKey, fastSigners } from './key.ts';

/**
 * Signs with a user's key, which may never answer. Resolves to the signature in hexadecimal.
 * @throws QuorumcastError ERR_USAGE
 */
export async function signWith(key: ClientKey, bytes: Uint8Array): Promise<string> {
  const signature = await (fastSigners.get(key.sign)?.(bytes) ?? key.sign(bytes));
  if (signature?.length === SIGNATURE_BYTES) return toHex(signature);
  throw new QuorumcastError('ERR_USAGE', '`sign` of the key must return a Uint8Array of 64 bytes');
}
