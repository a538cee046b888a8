import { assert } from '../../../base/assert.ts';
import { bytesEqual, concatBytes, toHex } from '../../../base/bytes.ts';
import { portableSha256, type Sign } from '../../../base/crypto/digest.ts';
import { type KeyPair, portableCrypto } from '../../../base/crypto/ed25519.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import type { CosigningCrypto } from '../../../node/record/cosigning.ts';
import type { RecordDefinition } from '../../../proof/definition.ts';

/** By member number. All test clusters share these keys, so a process derives each only once. They are not secret. */
const keyPairs: KeyPair[] = [];

function keyPairOf(member: number): KeyPair {
  keyPairs[member] ??= portableCrypto.keyPair(portableSha256(encodeUtf8(`quorumcast/test-key/1\0${member}`)));
  return keyPairs[member];
}

/** The origin and signing keys of the record of a test cluster with `n` members. */
export function testRecord(name: string, digest: Uint8Array, epoch: number, n: number): RecordDefinition {
  const keys = Array.from({ length: n }, (_, member) => keyPairOf(member).publicKey);
  return { origin: `quorumcast/${name}/${toHex(digest.subarray(0, 16))}`, keys, since: epoch, midway: false };
}

/**
 * A hash that members exchange instead of a signature, because signing in plain JavaScript takes longer than a whole
 * round of the order.
 */
function standIn(publicKey: Uint8Array, message: Uint8Array): Uint8Array {
  const hash = portableSha256(publicKey, message);
  return concatBytes(hash, hash);
}

export function testCosigner(member: number): Sign {
  return (message) => standIn(keyPairOf(member).publicKey, message);
}

/**
 * Cryptography for test clusters. It accepts the hashes that members use instead of signatures as well as the real
 * signatures of clients, and puts real signatures into receipts.
 */
export const TEST_CRYPTO: CosigningCrypto = {
  ...portableCrypto,
  verify: (publicKey, message, signature) =>
    bytesEqual(signature, standIn(publicKey, message)) ||
    portableCrypto.verify(publicKey, message, signature),
  signerOf: (publicKey) => {
    const pair = keyPairs.find((known) => bytesEqual(known.publicKey, publicKey));
    assert(pair !== undefined, 'a test cluster must know the keys of all its members');
    return pair.sign;
  },
};
