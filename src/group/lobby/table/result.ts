/** The result of a game, which is all that one sitting hands to the next. It travels as JSON. */

import { toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { encodeUtf8, utf8Bytes } from '../../../base/utf8.ts';
import { derive } from '../invitation.ts';

export const RESULT_BYTES_MAX = 4_096;

/** @throws QuorumcastError ERR_USAGE if JSON would change the result, ERR_PAYLOAD_TOO_LARGE */
export function encodeResult(result: unknown): string {
  checkPlain(result, 'the result', []);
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

/** A property may be undefined, since it reads the same when it is missing. */
function checkPlain(value: unknown, path: string, parents: readonly unknown[]): void {
  if (value === null || typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value))
    return;
  if (typeof value !== 'object')
    throw notPlain(path, typeof value === 'number' || value === undefined ? `${value}` : `a ${typeof value}`);
  if (parents.includes(value)) throw notPlain(path, 'a cycle');
  const isList = Array.isArray(value);
  // Another realm has another `Object.prototype`.
  const prototype: unknown = Object.getPrototypeOf(value);
  if (!isList && prototype !== null && Object.getPrototypeOf(prototype) !== null)
    throw notPlain(path, `an instance of ${value.constructor?.name}`);
  for (const [key, item] of isList ? value.entries() : Object.entries(value))
    if (isList || item !== undefined)
      checkPlain(item, `${path}[${JSON.stringify(key)}]`, [...parents, value]);
}

function notPlain(path: string, what: string): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', `\`play\` must return plain JSON, but ${path} is ${what}`, {
    hint: 'return what the next game needs, or null. `Object.fromEntries` converts a Map',
  });
}
