/**
 * The handshake `Noise_IX_25519_ChaChaPoly_SHA256`, as specified in The Noise Protocol Framework, revision 34:
 *
 *     -> e, s
 *     <- e, ee, se, s, es
 *
 * It proves that the other side holds the static key in its message. The caller must tie that key to a member.
 */

import { x25519 } from '@noble/curves/ed25519.js';
import { hkdf } from '@noble/hashes/hkdf.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { concatBytes } from '../../base/bytes.ts';
import { portableSha256 } from '../../base/crypto/digest.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { nativeX25519 } from '../../keys/platform-crypto.ts';
import { type Cipher, TAG_BYTES } from './cipher.ts';

/** The name has exactly the length of a hash, so it is the first handshake hash as it stands. */
const PROTOCOL_NAME = 'Noise_IX_25519_ChaChaPoly_SHA256';

/** The length of an X25519 key, secret or public. */
export const EXCHANGE_KEY_BYTES = 32;
/** What the first and the second message add to their payloads. */
export const FIRST_OVERHEAD_BYTES = 2 * EXCHANGE_KEY_BYTES;
export const SECOND_OVERHEAD_BYTES = 2 * EXCHANGE_KEY_BYTES + 2 * TAG_BYTES;

/** An X25519 key pair. */
export interface ExchangeKey {
  readonly secret: Uint8Array;
  readonly publicKey: Uint8Array;
}

/** Derives the key pair of 32 random bytes. */
export function exchangeKeyOf(secret: Uint8Array): ExchangeKey {
  return { secret, publicKey: nativeX25519(secret, x25519.GuBytes) ?? x25519.getPublicKey(secret) };
}

/** X25519. Returns undefined for a public key of small order, with which the result would be no secret. */
export function sharedSecret(
  { secret }: Pick<ExchangeKey, 'secret'>,
  publicKey: Uint8Array,
): Uint8Array | undefined {
  return nativeX25519(secret, publicKey) ?? portableSharedSecret(secret, publicKey);
}

/** Defines the result of `sharedSecret` on every platform. */
export function portableSharedSecret(secret: Uint8Array, publicKey: Uint8Array): Uint8Array | undefined {
  try {
    return x25519.getSharedSecret(secret, publicKey);
  } catch {
    return undefined;
  }
}

/** What one side brings to a handshake. The ephemeral key must be new. */
export interface NoiseSide {
  readonly cipher: Cipher;
  /** Bytes on which both sides must agree. */
  readonly prologue: Uint8Array;
  readonly staticKey: ExchangeKey;
  readonly ephemeralKey: ExchangeKey;
  /** What this side tells the other. That of the initiator is not encrypted. */
  readonly payload: Uint8Array;
}

/** The result of a handshake at one side. */
export interface NoiseResult {
  readonly sendKey: Uint8Array;
  readonly receiveKey: Uint8Array;
  /** The handshake hash, which is the same at both sides. */
  readonly hash: Uint8Array;
  /** The payload of the other side. */
  readonly payload: Uint8Array;
}

/** Returns the initiator's message. */
export function initiate({ ephemeralKey, staticKey, payload }: NoiseSide): Uint8Array {
  return concatBytes(ephemeralKey.publicKey, staticKey.publicKey, payload);
}

/** Reads the initiator's message, and returns the responder's. Returns undefined if the message is invalid. */
export function respond(
  side: NoiseSide,
  first: Uint8Array,
): (NoiseResult & { readonly message: Uint8Array }) | undefined {
  if (first.length < FIRST_OVERHEAD_BYTES) return undefined;
  const { ephemeralKey, staticKey } = side;
  const [theirEphemeral, theirStatic, payload] = partsOf(first, EXCHANGE_KEY_BYTES);
  const state = new SymmetricState(side, [theirEphemeral, theirStatic, payload, ephemeralKey.publicKey]);
  if (!state.mixKey(ephemeralKey, theirEphemeral) || !state.mixKey(ephemeralKey, theirStatic))
    return undefined;
  const sealedStatic = state.encrypt(staticKey.publicKey);
  if (!state.mixKey(staticKey, theirEphemeral)) return undefined;
  const message = concatBytes(ephemeralKey.publicKey, sealedStatic, state.encrypt(side.payload));
  const [receiveKey, sendKey] = state.split();
  return { sendKey, receiveKey, hash: state.hash, payload, message };
}

/** Reads the responder's message at the side that called `initiate`. Returns undefined if the message is invalid. */
export function conclude(side: NoiseSide, second: Uint8Array): NoiseResult | undefined {
  if (second.length < SECOND_OVERHEAD_BYTES) return undefined;
  const { ephemeralKey, staticKey } = side;
  const [theirEphemeral, sealedStatic, sealedPayload] = partsOf(second, EXCHANGE_KEY_BYTES + TAG_BYTES);
  const state = new SymmetricState(side, [
    ephemeralKey.publicKey,
    staticKey.publicKey,
    side.payload,
    theirEphemeral,
  ]);
  if (!state.mixKey(ephemeralKey, theirEphemeral) || !state.mixKey(staticKey, theirEphemeral))
    return undefined;
  const theirStatic = state.decrypt(sealedStatic);
  if (theirStatic === undefined || !state.mixKey(ephemeralKey, theirStatic)) return undefined;
  const payload = state.decrypt(sealedPayload);
  const [sendKey, receiveKey] = state.split();
  return payload && { sendKey, receiveKey, hash: state.hash, payload };
}

/** Splits a message into its ephemeral key, its static key and its payload. */
function partsOf(message: Uint8Array, staticBytes: number): readonly [Uint8Array, Uint8Array, Uint8Array] {
  const payloadAt = EXCHANGE_KEY_BYTES + staticBytes;
  return [
    message.subarray(0, EXCHANGE_KEY_BYTES),
    message.subarray(EXCHANGE_KEY_BYTES, payloadAt),
    message.subarray(payloadAt),
  ];
}

/** Section 5.2 of the specification. In IX each key encrypts once, so its counter is always 0. */
class SymmetricState {
  hash: Uint8Array = encodeUtf8(PROTOCOL_NAME);
  #chainingKey = this.hash;
  #key: Uint8Array = new Uint8Array(0);
  readonly #cipher: Cipher;

  /** `unencrypted` are the parts of the messages that come before the first key. */
  constructor({ cipher, prologue }: NoiseSide, unencrypted: readonly Uint8Array[]) {
    this.#cipher = cipher;
    for (const part of [prologue, ...unencrypted]) this.hash = portableSha256(this.hash, part);
  }

  /** Returns false if the other side's key is invalid. */
  mixKey(own: ExchangeKey, theirs: Uint8Array): boolean {
    const secret = sharedSecret(own, theirs);
    if (secret !== undefined) [this.#chainingKey, this.#key] = this.#derive(secret);
    return secret !== undefined;
  }

  encrypt(plain: Uint8Array): Uint8Array {
    const sealed = concatBytes(plain, new Uint8Array(TAG_BYTES));
    this.#cipher.seal(this.#key, 0, this.hash, sealed);
    this.hash = portableSha256(this.hash, sealed);
    return sealed;
  }

  decrypt(sealed: Uint8Array): Uint8Array | undefined {
    const plain = this.#cipher.open(this.#key, 0, this.hash, sealed);
    this.hash = portableSha256(this.hash, sealed);
    return plain;
  }

  /** The key for the initiator's packets, and the one for the responder's. */
  split(): readonly [Uint8Array, Uint8Array] {
    return this.#derive(new Uint8Array(0));
  }

  #derive(input: Uint8Array): [Uint8Array, Uint8Array] {
    const both = hkdf(sha256, input, this.#chainingKey, undefined, 64);
    return [both.slice(0, 32), both.slice(32)];
  }
}
