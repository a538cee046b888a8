import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { encodeUtf8 } from '../../base/utf8.ts';

/** The UTF-8 of a caller's text. @throws QuorumcastError ERR_USAGE: readers would get U+FFFD in place of a lone surrogate */
export function bytesOfText(text: string): Uint8Array {
  return encodeUtf8(text, refuse);
}

function refuse(index: number): never {
  throw new QuorumcastError(
    'ERR_USAGE',
    `the text has half a character at index ${index}: a lone surrogate`,
    {
      hint: 'was it cut there? Cut it between characters, replace them with `text.toWellFormed()`, or pass bytes',
    },
  );
}
