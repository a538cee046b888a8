import { fromHex, toHex } from '../../../../base/bytes.ts';
import { isWeakKey } from '../../../../base/crypto/ed25519.ts';
import { verifyBytes } from '../../../../host/signatures/signature.ts';
import type { SignedRecordKey } from '../../../../node/calls/epochs.ts';
import type { Identity } from './identity.ts';

const DOMAIN = 'quorumcast/record-key/1\0';

/** Returns the public key with which this member cosigns the record, signed with the member's identity key. */
export function signRecordKey(identity: Identity): SignedRecordKey {
  const { name } = identity;
  const recordKey = toHex(identity.recordKey);
  return { name, recordKey, recordKeySignature: toHex(identity.sign(signedBytes(name, recordKey))) };
}

/** Whether the owner of `publicKey` has signed this record key, and the key is not weak. */
export function verifyRecordKey(signed: SignedRecordKey, publicKey: Uint8Array): boolean {
  const key = fromHex(signed.recordKey);
  const signature = fromHex(signed.recordKeySignature);
  if (key === undefined || signature === undefined) return false;
  return verifyBytes(publicKey, signedBytes(signed.name, signed.recordKey), signature) && !isWeakKey(key);
}

function signedBytes(name: string, recordKey: string): Uint8Array {
  return Buffer.from(`${DOMAIN}${name}\0${recordKey}`);
}
