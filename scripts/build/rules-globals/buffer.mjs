import { Buffer } from 'buffer/index.js';

// The package lacks the encoding `base64url`. Its decoder for `base64` accepts both alphabets.
const isUrlSafe = (encoding) => typeof encoding === 'string' && encoding.toLowerCase() === 'base64url';
const known = (encoding) => (isUrlSafe(encoding) ? 'base64' : encoding);
const { byteLength, from, isEncoding } = Buffer;
const { toString: decode, write } = Buffer.prototype;
// Node stops at the first pair that is not hexadecimal. The package would read "1g" as 1, and "-3" as 253.
const leadingHex = (text) => text.slice(0, text.search(/[^\da-f]|$/i) & ~1);
// Node decodes an incomplete UTF-8 sequence as one replacement character, and the package as one for each byte.
const TRUNCATED =
  /(?:\xe0[\xa0-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]|\xed[\x80-\x9f]|(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]?)(?![\x80-\xbf])/g;

Buffer.isEncoding = (encoding) => isEncoding(known(encoding));
Buffer.byteLength = (value, encoding) => byteLength(value, known(encoding));
Buffer.from = (value, encoding, length) => from(value, known(encoding), length);
Buffer.prototype.write = function (text, ...rest) {
  const isHex = rest.some((one) => typeof one === 'string' && one.toLowerCase() === 'hex');
  return write.call(this, isHex ? leadingHex(text) : text, ...rest.map(known));
};
Buffer.prototype.toString = function (encoding, start, end) {
  const text = decode.call(this, known(encoding), start, end);
  if (text.includes('\ufffd') && /^utf-?8$/i.test(encoding ?? 'utf8'))
    return decode.call(from(decode.call(this, 'latin1', start, end).replace(TRUNCATED, '\xff'), 'latin1'));
  return isUrlSafe(encoding) ? text.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '') : text;
};
// Node takes any Uint8Array where the package demands a Buffer. The view shares its memory, so `copy` writes through.
const viewOf = (value) =>
  value instanceof Uint8Array && !Buffer.isBuffer(value)
    ? from(value.buffer, value.byteOffset, value.length)
    : value;
for (const name of ['copy', 'equals']) {
  const method = Buffer.prototype[name];
  Buffer.prototype[name] = function (other, ...rest) {
    return method.call(this, viewOf(other), ...rest);
  };
}
// `includes` calls `indexOf`. Node finds an empty value at the place where the search begins, and the package nowhere.
for (const name of ['indexOf', 'lastIndexOf']) {
  const search = Buffer.prototype[name];
  Buffer.prototype[name] = function (given, offset, encoding) {
    const value = viewOf(given);
    if (value !== '' && !(Buffer.isBuffer(value) && value.length === 0))
      return search.call(this, value, offset, encoding);
    const start = typeof offset === 'string' ? Number.NaN : Math.trunc(offset);
    if (Number.isNaN(start)) return name === 'indexOf' ? 0 : this.length;
    return Math.max(0, Math.min(this.length, start < 0 ? this.length + start : start));
  };
}
// Node has each of these methods under two names, and the package lacks some of the lower-case ones.
for (const name of Object.keys(Buffer.prototype).filter((key) => key.includes('UInt')))
  Buffer.prototype[name.replace('UInt', 'Uint')] ??= Buffer.prototype[name];

export { Buffer };
