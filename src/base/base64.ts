const ALPHABET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const PADDING = 0x3d;
/** The value of each ASCII character; -1 if the character is not in the alphabet. */
const VALUES = Int8Array.from({ length: 128 }, (_, code) => ALPHABET.indexOf(String.fromCharCode(code)));

/** Standard base64 with padding. [RFC 4648, §4] */
export function toBase64(bytes: Uint8Array): string {
  const { length } = bytes;
  let text = '';
  for (let at = 0; at < length; at += 3) {
    const hasSecond = at + 1 < length;
    const hasThird = at + 2 < length;
    let bits = (bytes[at] as number) << 16;
    if (hasSecond) bits |= (bytes[at + 1] as number) << 8;
    if (hasThird) bits |= bytes[at + 2] as number;
    text += String.fromCharCode(
      ALPHABET.charCodeAt(bits >> 18),
      ALPHABET.charCodeAt((bits >> 12) & 63),
      hasSecond ? ALPHABET.charCodeAt((bits >> 6) & 63) : PADDING,
      hasThird ? ALPHABET.charCodeAt(bits & 63) : PADDING,
    );
  }
  return text;
}

/** The bytes of a text that `toBase64` could have written; undefined for every other text, so no two texts give the same bytes. */
export function fromBase64(text: string): Uint8Array | undefined {
  if (text.length % 4 !== 0) return undefined;
  const padding = text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0;
  const bytes = new Uint8Array((text.length / 4) * 3 - padding);
  let bits = 0;
  let count = 0;
  let length = 0;
  for (let i = 0; i < text.length - padding; i += 1) {
    const value = VALUES[text.charCodeAt(i)] ?? -1;
    if (value < 0) return undefined;
    bits = (bits << 6) | value;
    count += 6;
    if (count < 8) continue;
    count -= 8;
    bytes[length] = bits >> count;
    length += 1;
    bits &= (1 << count) - 1;
  }
  return bits === 0 ? bytes : undefined;
}
