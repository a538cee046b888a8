import { crc32 as nativeCrc32 } from 'node:zlib';
import { portableCrc32 } from '../../base/crc32.ts';

/** Below this many bytes a call into native code costs more than it saves: measured on Node 20. */
const NATIVE_FROM_BYTES = 256;

/** The faster `Crc32` for this length. */
export function crc32(bytes: Uint8Array, from: number, until: number, before = 0): number {
  if (until - from < NATIVE_FROM_BYTES) return portableCrc32(bytes, from, until, before);
  return nativeCrc32(bytes.subarray(from, until), before);
}
