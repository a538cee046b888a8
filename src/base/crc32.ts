/** CRC-32 as in zlib, gzip and PNG (reflected polynomial 0xEDB88320) of `bytes[from, until)`. `before` is that of earlier bytes. */
export type Crc32 = (bytes: Uint8Array, from: number, until: number, before?: number) => number;

/**
 * Eight lookup tables of 256 entries, for processing 8 bytes per step. `TABLES[256 * k + byte]` is the CRC contribution
 * of a byte that is followed by k more bytes.
 */
const TABLES = /* @__PURE__ */ makeTables();

/** A `Crc32` in plain JavaScript. */
export function portableCrc32(bytes: Uint8Array, from: number, until: number, before = 0): number {
  let crc = ~before;
  let at = from;
  for (; until - at >= 8; at += 8) {
    const low = crc ^ (byte(bytes, at) | (byte(bytes, at + 1) << 8) | (byte(bytes, at + 2) << 16));
    const first = low ^ (byte(bytes, at + 3) << 24);
    crc =
      table(7, first & 255) ^
      table(6, (first >>> 8) & 255) ^
      table(5, (first >>> 16) & 255) ^
      table(4, first >>> 24) ^
      table(3, byte(bytes, at + 4)) ^
      table(2, byte(bytes, at + 5)) ^
      table(1, byte(bytes, at + 6)) ^
      table(0, byte(bytes, at + 7));
  }
  for (; at < until; at += 1) crc = table(0, (crc ^ byte(bytes, at)) & 255) ^ (crc >>> 8);
  return ~crc >>> 0;
}

function byte(bytes: Uint8Array, at: number): number {
  return bytes[at] as number;
}

function table(k: number, index: number): number {
  return TABLES[256 * k + index] as number;
}

function makeTables(): Int32Array {
  const tables = new Int32Array(8 * 256);
  for (let value = 0; value < 256; value += 1) {
    let crc = value;
    for (let bit = 0; bit < 8; bit += 1) crc = (crc & 1) === 1 ? (crc >>> 1) ^ 0xedb88320 : crc >>> 1;
    tables[value] = crc;
  }
  for (let index = 256; index < tables.length; index += 1) {
    const before = tables[index - 256] as number;
    tables[index] = (tables[before & 255] as number) ^ (before >>> 8);
  }
  return tables;
}
