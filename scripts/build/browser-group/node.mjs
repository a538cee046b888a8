// What else the log takes from Node and from the files that call Node. An import that is missing here fails the build.

import { portableCrc32 } from '../../../dist/base/crc32.js';

export { portableSha256 as nativeSha256 } from '../../../dist/base/crypto/digest.js';

// A member's files lie in one folder, whose name is a single word.
export const join = (...parts) => parts.join('/');
export const resolve = (dir) => dir;
export const dirname = (path) => path.split('/')[0];

export const randomBytes = (length) => crypto.getRandomValues(new Uint8Array(length));
/** `end` must be a power of two. */
export const randomInt = (end) => crypto.getRandomValues(new Uint32Array(1))[0] % end;

export const crc32 = (bytes, before = 0) => portableCrc32(bytes, 0, bytes.length, before);

// The defaults for callers that pass no disk and no clock. A group passes both.
export const DISK = undefined;
export const LOG_DISK = undefined;
export const CLOCK = undefined;
