/** Integers from 0 to 2^53 - 1 in LEB128: seven bits a byte, lowest first, and the top bit set if another byte follows. */

import type { ByteReader } from '../../base/codec/byte-reader.ts';
import type { ByteWriter } from '../../base/codec/byte-writer.ts';

export function writeVarint(writer: ByteWriter, value: number): void {
  let rest = value;
  for (; rest >= 128; rest = Math.floor(rest / 128)) writer.u8(128 + (rest % 128));
  writer.u8(rest);
}

/** Reads at most eight bytes. A longer or larger number is `out-of-range`. */
export function readVarint(reader: ByteReader): number {
  let value = 0;
  for (let unit = 1; unit <= Number.MAX_SAFE_INTEGER; unit *= 128) {
    const byte = reader.u8();
    value += unit * (byte & 127);
    if (byte < 128 && value <= Number.MAX_SAFE_INTEGER) return value;
  }
  reader.fail('out-of-range');
  return 0;
}
