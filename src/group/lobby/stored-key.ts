/** A person's key for one lobby. In a browser it is kept as a key of WebCrypto, which scripts can use but not read. */

import { fromHex, toHex } from '../../base/bytes.ts';
import { KEY_BYTES, portableCrypto } from '../../base/crypto/ed25519.ts';
import { changeRecord } from '../../keys/browser-store.ts';
import type { ClientKey } from '../../keys/key.ts';
import { importSeed, type SigningKey, signerOf, signWithKey } from '../../keys/platform-crypto.ts';

/** Records are named by their public key, so none is ever replaced. */
const PLACE = { database: 'quorumcast-lobby-keys', store: 'keys' };

export interface StoredKey {
  readonly publicKey: string;
  /** Absent if the secret is in the browser's database of keys. */
  readonly seed?: string;
}

export async function makeKey(storage: string, random: (length: number) => Uint8Array): Promise<StoredKey> {
  const seed = random(KEY_BYTES);
  const publicKey = toHex(portableCrypto.keyPair(seed).publicKey);
  if (storage === 'indexeddb') {
    try {
      const privateKey = await importSeed(seed);
      await changeRecord(PLACE, publicKey, () => ({ version: 1, privateKey }));
      // Reading it back finds a browser that accepts such a key, and then loses it.
      if (await (await openKey({ publicKey }))?.sign(new Uint8Array(1))) return { publicKey };
    } catch {
      // This browser's WebCrypto has no Ed25519, or cannot store its keys.
    }
  }
  return { publicKey, seed: toHex(seed) };
}

/** Resolves to undefined if the secret is gone. */
export async function openKey({ publicKey, seed }: StoredKey): Promise<ClientKey | undefined> {
  if (seed !== undefined) {
    const bytes = fromHex(seed) as Uint8Array;
    return { publicKey, sign: signerOf(bytes, (message) => portableCrypto.keyPair(bytes).sign(message)) };
  }
  const record = await changeRecord(
    PLACE,
    publicKey,
    (found) => found as { privateKey: SigningKey } | undefined,
  );
  return record ? { publicKey, sign: (bytes) => signWithKey(record.privateKey, bytes) } : undefined;
}

export async function deleteKey({ publicKey, seed }: StoredKey): Promise<void> {
  if (seed === undefined) await changeRecord(PLACE, publicKey, () => undefined);
}
