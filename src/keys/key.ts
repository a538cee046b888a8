import { fromHex, toHex } from '../base/bytes.ts';
import { KEY_BYTES, portableCrypto } from '../base/crypto/ed25519.ts';
import { QuorumcastError } from '../base/quorumcast-error.ts';
import { encodeUtf8 } from '../base/utf8.ts';
import { parseObject } from '../proof/lines.ts';
import { signerOf } from './platform-crypto.ts';

/**
 * Signs a user's commands. The key may belong to WebCrypto or to a device, so that the program never sees the secret.
 */
export interface ClientKey {
  /** The raw Ed25519 key as 64 hexadecimal digits in lower case. Rules see it as `context.client`. */
  readonly publicKey: string;
  sign(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>;
}

/** A key whose secret is in memory. The secret does not appear when the key is logged or converted to JSON. */
export interface LocalKey extends ClientKey {
  /** Returns the text that `loadKey` reads. Whoever has that text can sign as this user. */
  save(): string;
}

/** For the `sign` of each local key, which is synchronous and slow, a function that signs with the platform's Ed25519. */
export const fastSigners: WeakMap<ClientKey['sign'], ClientKey['sign']> = new WeakMap();

/** Makes a new key from the platform's random bytes. */
export function generateKey(): LocalKey {
  return keyOf(randomBytes(KEY_BYTES));
}

/** Reads what `save` has returned, as text or as the bytes of a file. @throws QuorumcastError ERR_IDENTITY */
export function loadKey(saved: string | Uint8Array): LocalKey {
  let file: Readonly<Record<string, unknown>>;
  try {
    file = parseObject(saved, 'client-key');
  } catch (cause) {
    throw unreadable((cause as Error).message);
  }
  const seed = typeof file['seed'] === 'string' ? fromHex(file['seed']) : undefined;
  const key = seed?.length === KEY_BYTES ? keyOf(seed) : undefined;
  if (key !== undefined && key.publicKey === file['publicKey']) return key;
  throw unreadable('the client-key is damaged: its "seed" does not match its "publicKey"');
}

/** Derives a key from a name, so that it is the same in every test and at `dev`. Such a key is not secret. */
export function keyNamed(name: string): ClientKey {
  const pair = portableCrypto.keyPair(portableCrypto.sha256(encodeUtf8(`quorumcast/test-client/1\0${name}`)));
  return { publicKey: toHex(pair.publicKey), sign: pair.sign };
}

export function randomBytes(length: number): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(length));
}

function keyOf(seed: Uint8Array): LocalKey {
  const pair = portableCrypto.keyPair(seed);
  const publicKey = toHex(pair.publicKey);
  const save = (): string =>
    `${JSON.stringify({ quorumcast: 'client-key', version: 1, publicKey, seed: toHex(seed) })}\n`;
  fastSigners.set(pair.sign, signerOf(seed, pair.sign));
  return { publicKey, sign: pair.sign, save };
}

function unreadable(message: string): QuorumcastError {
  return new QuorumcastError('ERR_IDENTITY', message, {
    hint: 'give the whole text that `key.save()` returned',
  });
}
