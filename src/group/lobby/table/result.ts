/** The result of a game, which is all that one sitting hands to the next. It travels as JSON. */

import { toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { encodeUtf8, utf8Bytes } from '../../../base/utf8.ts';
import { derive } from '../invitation.ts';
import { flawOfJson } from './plain-json.ts';

export const RESULT_BYTES_MAX = 4_096;

/** @throws QuorumcastError ERR_USAGE if JSON would change the result, ERR_PAYLOAD_TOO_LARGE */
export function encodeResult(result: unknown): string {
  const flaw = flawOfJson(result, 'the result');
  if (flaw !== undefined)
    throw new QuorumcastError('ERR_USAGE', `\`play\` must return plain JSON, but ${flaw}`, {
      hint: 'return what the next game needs, or null. `Object.fromEntries` converts a Map',
    });
  const text = JSON.stringify(result);
  if (utf8Bytes(text) <= RESULT_BYTES_MAX) return text;
  throw new QuorumcastError(
    'ERR_PAYLOAD_TOO_LARGE',
    `\`play\` has returned ${utf8Bytes(text)} bytes of JSON, and the limit is ${RESULT_BYTES_MAX}`,
    { hint: 'return the standings, and only a hash of anything larger' },
  );
}

/** Returns a new copy; undefined before the first game, or if the text is no JSON. */
export function decodeResult(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

export function hashOfResult(text: string): string {
  return toHex(derive('table-result', encodeUtf8(text)));
}
