import { bytesEqual, concatBytes } from '../../base/bytes.ts';
import type { Sha256 } from '../../base/crypto/digest.ts';
import { encodeUtf8 } from '../../base/utf8.ts';

export const CHECKSUM_BYTES = 8;

/** Appends a checksum that also covers `place`, so that valid bytes in the wrong place count as damage. */
export function withChecksum(sha256: Sha256, place: string, bytes: Uint8Array): Uint8Array {
  return concatBytes(bytes, checksum(sha256, place, bytes));
}

/** Verifies and strips the checksum. Returns a view of the content, or undefined if the checksum is wrong. */
export function checked(sha256: Sha256, place: string, stored: Uint8Array): Uint8Array | undefined {
  if (stored.length < CHECKSUM_BYTES) return undefined;
  const bytes = stored.subarray(0, -CHECKSUM_BYTES);
  return bytesEqual(checksum(sha256, place, bytes), stored.subarray(-CHECKSUM_BYTES)) ? bytes : undefined;
}

function checksum(sha256: Sha256, place: string, bytes: Uint8Array): Uint8Array {
  return sha256(encodeUtf8(`${place}\0`), bytes).subarray(0, CHECKSUM_BYTES);
}
