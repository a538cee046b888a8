import { Poly1305 } from '@noble/ciphers/_poly1305.js';
import { chacha20 } from '@noble/ciphers/chacha.js';
import { equalBytes } from '@noble/ciphers/utils.js';

/** The length of the authentication tag that follows a ciphertext. */
export const TAG_BYTES = 16;

/**
 * ChaCha20-Poly1305 (RFC 8439) with the nonce of the Noise specification, which is made from a counter. A key must never
 * seal two different texts under one counter.
 */
export interface Cipher {
  /** Encrypts `text` in place. Its last `TAG_BYTES` bytes are not part of the plaintext, and receive the tag. */
  seal(key: Uint8Array, counter: number, associated: Uint8Array, text: Uint8Array): void;
  /**
   * Returns the plaintext in a new array, or undefined if `sealed` is not authentic. With `mayLend`, the next such call may overwrite
   * the array.
   */
  open(
    key: Uint8Array,
    counter: number,
    associated: Uint8Array,
    sealed: Uint8Array,
    mayLend?: boolean,
  ): Uint8Array | undefined;
}

/** Four zeros, then the counter in eight bytes, least significant first. `nonce` may be an earlier one, which is overwritten. */
export function nonceOf(counter: number, nonce = new Uint8Array(12)): Uint8Array {
  for (let at = 4, rest = counter; at < 12; at += 1, rest = Math.floor(rest / 256)) nonce[at] = rest % 256;
  return nonce;
}

/** The first block of the key stream gives the key of the tag, and the text is encrypted with the following ones. */
const BLOCK_BYTES = 64;
const TAG_KEY_BYTES = 32;
const NONCE = new Uint8Array(12);
const TAG = new Uint8Array(TAG_BYTES);
/** Every packet fits into these two arrays. The first is cleared after each call, and the second holds nothing secret. */
const STREAM = new Uint8Array(66_000);
const TAGGED = new Uint8Array(66_000);

function zeros(reused: Uint8Array, length: number): Uint8Array {
  return length > reused.length ? new Uint8Array(length) : reused.subarray(0, length).fill(0);
}

/** Returns the first block of the key stream, followed by `text` under the rest. */
function applyStream(key: Uint8Array, counter: number, text: Uint8Array): Uint8Array {
  const stream = zeros(STREAM, BLOCK_BYTES + text.length);
  stream.set(text, BLOCK_BYTES);
  return chacha20(key, nonceOf(counter, NONCE), stream, stream);
}

/** Section 2.8 of the RFC. The result is valid until the next call. */
function tagOf(stream: Uint8Array, associated: Uint8Array, encrypted: Uint8Array): Uint8Array {
  const textAt = 16 * Math.ceil(associated.length / 16);
  const lengthsAt = textAt + 16 * Math.ceil(encrypted.length / 16);
  const tagged = zeros(TAGGED, lengthsAt + 16);
  tagged.set(associated);
  tagged.set(encrypted, textAt);
  for (let i = 0; i < 4; i += 1) {
    tagged[lengthsAt + i] = associated.length >>> (8 * i);
    tagged[lengthsAt + 8 + i] = encrypted.length >>> (8 * i);
  }
  new Poly1305(stream.subarray(0, TAG_KEY_BYTES)).update(tagged).digestInto(TAG);
  return TAG;
}

/**
 * The cipher in plain JavaScript. WebCrypto has no synchronous one. It joins the library's two primitives itself, with one call of
 * each: for a short packet, the library's own construction spends most of its time on temporary arrays.
 */
export const portableCipher: Cipher = {
  seal(key, counter, associated, text) {
    const stream = applyStream(key, counter, text.subarray(0, -TAG_BYTES));
    const encrypted = stream.subarray(BLOCK_BYTES);
    text.set(encrypted);
    text.set(tagOf(stream, associated, encrypted), encrypted.length);
    stream.fill(0);
  },
  open(key, counter, associated, sealed) {
    if (sealed.length < TAG_BYTES) return undefined;
    const encrypted = sealed.subarray(0, -TAG_BYTES);
    const stream = applyStream(key, counter, encrypted);
    const isAuthentic = equalBytes(tagOf(stream, associated, encrypted), sealed.subarray(-TAG_BYTES));
    const plain = isAuthentic ? stream.slice(BLOCK_BYTES) : undefined;
    stream.fill(0);
    return plain;
  },
};
