export { AssertionError, assert, unreachable } from './assert.ts';
export { fromBase64, toBase64 } from './base64.ts';
export type { Bit } from './bit.ts';
export type { Brand } from './brand.ts';
export {
  bytesEqual,
  bytesEqualAt,
  concatBytes,
  copyBytes,
  fromHex,
  RETAINED_PER_SIXTEEN,
  retained,
  toHex,
} from './bytes.ts';
export { checkCall, SIGNAL_ONLY } from './call-options.ts';
export { expandHome } from './home.ts';
export { JsonError, parseExactJson } from './json.ts';
export { Prng } from './prng.ts';
export {
  ERROR_CODES,
  type ErrorDetails,
  internalError,
  QuorumcastError,
  type QuorumcastErrorCode,
  UsageError,
} from './quorumcast-error.ts';
export { codeOf, isBytes, isError } from './realm.ts';
export { reasonOf, remedyOf } from './reason.ts';
export { onAbort, type Signal } from './signal.ts';
export { decodeText, parseBytes, parseDurationMs, startOfText, type TextStart } from './text.ts';
export { decodeUtf8, encodeUtf8, utf8Bytes } from './utf8.ts';
export { type TextPart, visible, visibleParts } from './visible.ts';
