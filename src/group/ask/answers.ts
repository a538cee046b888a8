/** Turns the values of `ask` into texts and back, and checks them against the application's schema. */

import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { reasonOf } from '../../base/reason.ts';
import { decodeUtf8, encodeUtf8 } from '../../base/utf8.ts';
import { ANSWER_BYTES_MAX } from '../../protocol/ask/codec.ts';
import type { Mistake } from '../member/warnings.ts';
import type { AskOptions } from './types.ts';

/** A recursive schema could overflow the stack on a deeper value, and at some members only. */
const DEPTH_MAX = 32;

/** The kinds of objects that JSON writes with their content. */
const JSON_KINDS = ['Object', 'Array', 'String', 'Number', 'Boolean'];

type Schema = AskOptions['schema'];
type Reading = { readonly value: unknown } | { readonly reason: string };
export type OnMistake = (code: Mistake, text: string) => void;

/** What `validate` of a Standard Schema returns. */
interface Validated {
  readonly value?: unknown;
  readonly issues?: readonly { readonly message?: unknown }[];
  readonly then?: unknown;
}

/** The value of a text, or the reason why it is no answer. Never throws, since a liar chooses the text. */
export function readAnswer(text: Uint8Array, schema: Schema, onMistake?: OnMistake): Reading {
  const read = readOnce(text, schema);
  // The second run also rewinds a pattern with the flag g that has matched the whole text.
  const again = schema !== undefined && 'value' in read ? readOnce(text, schema) : undefined;
  if (again !== undefined && 'reason' in again)
    onMistake?.('schema-unstable', 'the schema accepts a value once, and refuses it the next time');
  return read;
}

function readOnce(text: Uint8Array, schema: Schema): Reading {
  try {
    const parsed: unknown = JSON.parse(decodeUtf8(text), onlyWritable);
    if (isDeeper(parsed, DEPTH_MAX))
      return { reason: `it must have at most ${DEPTH_MAX} levels of arrays and objects` };
    if (schema === undefined) return { value: parsed };
    const result = schema['~standard'].validate(parsed) as Validated;
    if (typeof result.then === 'function') {
      // zod returns a rejected promise when a refinement throws. Unhandled, it would end the process.
      Promise.resolve(result).catch(() => undefined);
      return { reason: 'the schema is asynchronous, or one of its functions threw' };
    }
    if (result.issues) return { reason: String(result.issues[0]?.message ?? 'the schema refuses it') };
    return 'value' in result ? { value: result.value } : { reason: 'the schema returned no value' };
  } catch (error) {
    return { reason: reasonOf(error) };
  }
}

function isDeeper(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return levels === 0 || Object.values(value).some((inner) => isDeeper(inner, levels - 1));
}

/** `JSON.parse` reads `1e999` and `-0`, which no correct member can send. */
function onlyWritable(_: string, value: unknown): unknown {
  if (typeof value === 'number' && !Number.isFinite(value)) throw new RangeError('a number must be finite');
  return value === 0 ? 0 : value;
}

/** The text of this member's own answer. @throws QuorumcastError ERR_USAGE, ERR_PAYLOAD_TOO_LARGE */
export function writeAnswer(value: unknown, schema: Schema, onMistake?: OnMistake): Uint8Array {
  let json: string | undefined;
  try {
    json = JSON.stringify(value, (key, inner: unknown) => {
      const kind = Object.prototype.toString.call(inner).slice('[object '.length, -1);
      if (typeof inner === 'object' && inner !== null && !JSON_KINDS.includes(kind))
        throw new TypeError(
          `JSON cannot hold its ${kind}. Use arrays and plain objects, such as \`[...set]\``,
        );
      // Without the check, NaN would be sent as null.
      return onlyWritable(key, inner);
    });
  } catch (cause) {
    throw invalid(reasonOf(cause), cause);
  }
  if (json === undefined)
    throw invalid('it must be a JSON value. To allow passing, let the schema accept null');
  const text = encodeUtf8(json);
  if (text.length > ANSWER_BYTES_MAX)
    throw new QuorumcastError(
      'ERR_PAYLOAD_TOO_LARGE',
      `an answer must have at most ${ANSWER_BYTES_MAX} bytes as JSON, not ${text.length}`,
      { hint: 'broadcast larger data, and answer with its hash' },
    );
  const read = readAnswer(text, schema, onMistake);
  if ('reason' in read) throw invalid(read.reason);
  return text;
}

function invalid(reason: string, cause?: unknown): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', `the answer is invalid: ${reason}`, {
    hint: 'nothing was sent, and this member can still answer',
    cause,
  });
}
