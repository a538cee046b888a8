import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { encodeUtf8, loneSurrogateIn } from '../../base/utf8.ts';

/**
 * Encodes a caller's text as UTF-8. @throws QuorumcastError ERR_USAGE for a lone surrogate, which readers
 * would receive as U+FFFD
 */
export function bytesOfText(text: string): Uint8Array {
  const index = loneSurrogateIn(text);
  if (index < 0) return encodeUtf8(text);
  throw new QuorumcastError(
    'ERR_USAGE',
    `the text has half a character at index ${index}: a lone surrogate`,
    {
      hint: 'the text may have been truncated inside a character: cut it between characters, repair it with `text.toWellFormed()`, or pass bytes',
    },
  );
}
