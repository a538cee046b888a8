// What else the log takes from Node and from the files that call Node. An import that is missing here fails the build.

export { portableSha256 as nativeSha256 } from '../../../dist/base/crypto/digest.js';

// A member's files lie in one folder, whose name is a single word.
export const join = (...parts) => parts.join('/');
export const resolve = (dir) => dir;
export const dirname = (path) => path.split('/')[0];

export const randomBytes = (length) => crypto.getRandomValues(new Uint8Array(length));
/** `end` must be a power of two. */
export const randomInt = (end) => crypto.getRandomValues(new Uint32Array(1))[0] % end;

const TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  return crc;
});

export function crc32(bytes, before = 0) {
  let crc = ~before;
  for (let at = 0; at < bytes.length; at += 1) crc = TABLE[(crc ^ bytes[at]) & 255] ^ (crc >>> 8);
  return ~crc >>> 0;
}

// The defaults for callers that pass no disk and no clock. A group passes both.
export const DISK = undefined;
export const LOG_DISK = undefined;
export const CLOCK = undefined;
