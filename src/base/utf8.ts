import { utf8ToBytes } from '@noble/hashes/utils.js';

/** Declared here because this code is compiled without the types of any platform. */
declare const TextDecoder: new (
  encoding: string,
  options: { readonly ignoreBOM: boolean },
) => { decode(bytes: Uint8Array): string };

const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });
const NOT_ASCII = /[\u0080-\uffff]/;
/** With the flag `u`, a pair is one code point, and so does not match. */
const LONE_SURROGATE = /[\ud800-\udfff]/u;

/** The UTF-8 of a text. A lone surrogate becomes U+FFFD. */
export function encodeUtf8(text: string): Uint8Array {
  return utf8ToBytes(text);
}

/** The text of UTF-8 bytes. Invalid bytes become U+FFFD, and a byte order mark stays. */
export function decodeUtf8(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** How long `encodeUtf8(text)` is. */
export function utf8Bytes(text: string): number {
  return NOT_ASCII.test(text) ? encodeUtf8(text).length : text.length;
}

/** The index of the first lone surrogate, which UTF-8 cannot hold; -1 if there is none. */
export function loneSurrogateIn(text: string): number {
  return LONE_SURROGATE.exec(text)?.index ?? -1;
}
