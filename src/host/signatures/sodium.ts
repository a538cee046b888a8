// Loads `sodium-native`, an optional dependency whose Ed25519 is two to four times as fast as Node's.
import { createRequire } from 'node:module';
import { reasonOf } from '../../base/reason.ts';
import { workerScript } from '../platform/worker-script.ts';

/** The functions of libsodium that quorumcast uses. They throw for arguments of the wrong length. */
export interface Sodium {
  crypto_core_ed25519_is_valid_point(point: Uint8Array): boolean;
  crypto_sign_verify_detached(signature: Uint8Array, message: Uint8Array, publicKey: Uint8Array): boolean;
  crypto_sign_seed_keypair(publicKey: Uint8Array, secretKey: Uint8Array, seed: Uint8Array): void;
  crypto_sign_detached(signature: Uint8Array, message: Uint8Array, secretKey: Uint8Array): void;
  /** Both take the output first. Decryption throws if the input is not authentic. */
  readonly crypto_aead_chacha20poly1305_ietf_encrypt: (
    ...call: [
      sealed: Uint8Array,
      plain: Uint8Array,
      associated: Uint8Array,
      unused: null,
      nonce: Uint8Array,
      key: Uint8Array,
    ]
  ) => number;
  readonly crypto_aead_chacha20poly1305_ietf_decrypt: (
    ...call: [
      plain: Uint8Array,
      unused: null,
      sealed: Uint8Array,
      associated: Uint8Array,
      nonce: Uint8Array,
      key: Uint8Array,
    ]
  ) => number;
}

/** The library and the script of a thread that uses it, or the reason why the library is not used. */
export type FoundSodium =
  | { readonly library: Sodium; readonly worker: string }
  | { readonly library?: undefined; readonly missing: string };

/** The base point, which is the public key of the secret scalar 1. */
const BASE = `58${'66'.repeat(31)}`;
/** The sum of the base point and the point of order 2. */
const MIXED = `95${'99'.repeat(31)}`;
/** Signatures of the empty message by `BASE`. The second is valid only for a verifier that multiplies by the cofactor. */
const VALID = `${BASE}6a903b5a7e2425be930561a81a11ee345b2dd7f3249d4c1a64bbfcf5bc16ad06`;
const VALID_WITH_COFACTOR = `${MIXED}cb88090fe116309da75e53b628dfe8dc7ba29364f7510b2fbd7888bc0987c501`;

let found: FoundSodium | undefined;

/** Loads the library at the first call. */
export function findSodium(): FoundSodium {
  found ??= load();
  return found;
}

function load(): FoundSodium {
  const worker = workerScript('clusters/host/membership/identity/verifier-worker.js');
  if (worker === undefined) return { missing: 'quorumcast is bundled into this program' };
  try {
    const library = createRequire(worker)('sodium-native') as Sodium;
    if (followsTheRule(library)) return { library, worker };
    return { missing: 'the installed version accepts signatures that other members reject' };
  } catch (error) {
    return { missing: reasonOf(error).split('\n')[0] ?? '' };
  }
}

/**
 * Tries keys and signatures of mixed order, on which Ed25519 libraries differ. A project can override the version of a
 * dependency, and a member whose verdicts differed from the others' would diverge.
 */
function followsTheRule(library: Sodium): boolean {
  const bytesOf = (hex: string): Uint8Array => Buffer.from(hex, 'hex');
  const isKey = (hex: string): boolean => library.crypto_core_ed25519_is_valid_point(bytesOf(hex));
  const verifies = (hex: string): boolean =>
    library.crypto_sign_verify_detached(bytesOf(hex), bytesOf(''), bytesOf(BASE));
  return isKey(BASE) && verifies(VALID) && !isKey(MIXED) && !verifies(VALID_WITH_COFACTOR);
}
