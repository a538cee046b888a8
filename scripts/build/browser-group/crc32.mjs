// The log's checksum, without native code.
export { portableCrc32 as crc32 } from '../../../dist/base/crc32.js';
