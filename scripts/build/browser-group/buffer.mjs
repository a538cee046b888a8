// The part of Node's `Buffer` that the log uses. The package `buffer` would add 8 kB to every page.
// `test/system/browser/group.test.ts` continues in Node from a log that was written with this, and the reverse.

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export class Buffer extends Uint8Array {
  static alloc = (length) => new Buffer(length);
  static allocUnsafe = Buffer.alloc;
  static allocUnsafeSlow = Buffer.alloc;
  static byteLength = (text) => encoder.encode(text).length;

  /** Takes a text with its encoding, an `ArrayBuffer` with a range, or bytes to copy. */
  static from(source, encodingOrOffset, length) {
    if (typeof source !== 'string') return new Buffer(source, encodingOrOffset, length);
    if (encodingOrOffset === 'latin1') return new Buffer(Array.from(source, (char) => char.charCodeAt(0)));
    return new Buffer(encoder.encode(source));
  }

  static concat(parts) {
    const whole = new Buffer(parts.reduce((sum, { length }) => sum + length, 0));
    let at = 0;
    for (const part of parts) {
      whole.set(part, at);
      at += part.length;
    }
    return whole;
  }

  get #view() {
    return new DataView(this.buffer, this.byteOffset, this.length);
  }

  toString() {
    return decoder.decode(this);
  }

  write(text, at) {
    return encoder.encodeInto(text, this.subarray(at)).written;
  }

  copy(target) {
    target.set(this);
  }

  equals(other) {
    return this.length === other.length && this.every((byte, at) => byte === other[at]);
  }

  /** Also finds a sequence of bytes. */
  indexOf(wanted, from) {
    if (typeof wanted === 'number') return super.indexOf(wanted, from);
    for (let at = super.indexOf(wanted[0], from); at >= 0; at = super.indexOf(wanted[0], at + 1))
      if (this.subarray(at, at + wanted.length).equals(wanted)) return at;
    return -1;
  }

  readUInt32LE(at = 0) {
    return this.#view.getUint32(at, true);
  }

  readDoubleLE(at) {
    return this.#view.getFloat64(at, true);
  }

  writeUInt32LE(value, at) {
    this.#view.setUint32(at, value, true);
  }

  writeUInt32BE(value, at = 0) {
    this.#view.setUint32(at, value);
  }

  writeDoubleLE(value, at) {
    this.#view.setFloat64(at, value, true);
  }
}

export function isUtf8(bytes) {
  return Buffer.from(decoder.decode(bytes)).equals(bytes);
}
