import { fromByteString, toByteString } from './bytes.ts';

/** Declared here because this code is compiled without the types of any platform. */
declare function atob(text: string): string;
declare function btoa(bytes: string): string;

/** Standard base64 with padding. [RFC 4648, §4] */
export function toBase64(bytes: Uint8Array): string {
  return btoa(toByteString(bytes));
}

/** The bytes of a text that `toBase64` could have written; undefined for every other text, so no two texts give the same bytes. */
export function fromBase64(text: string): Uint8Array | undefined {
  try {
    const bytes = atob(text);
    // `atob` also accepts white space, missing padding and spare bits.
    return btoa(bytes) === text ? fromByteString(bytes) : undefined;
  } catch {
    return undefined;
  }
}
