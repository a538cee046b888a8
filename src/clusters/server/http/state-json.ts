// Responses that contain application values. Unlike the node's own figures, these are never rounded, and only this module
// limits their size.

import { types } from 'node:util';
import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response';
import { isError } from '../../../base/realm.ts';
import { reasonOf } from '../../../base/reason.ts';
import { lostKind } from '../../machine/executor/json/exact-json.ts';
import { writeJson } from './hardened-response.ts';
import { HttpProblem } from './problem.ts';
import type { HttpConnection } from './route.ts';
import type { JsonOf, SchemaName } from './schemas.ts';
import { SLICE_BYTES, sliced } from './sliced.ts';

const JSON_TYPE = 'application/json';

/** Longest answer with results or values of a state machine. */
export const STATE_ANSWER_BYTES_MAX = 4_194_304;

/**
 * Writes a value as JSON, and gives up as soon as that is too long.
 * @throws HttpProblem 422 if it is too long, or if JSON would lose a part of it
 */
export function boundedJson(value: object, bytesMax = STATE_ANSWER_BYTES_MAX): string {
  // This underestimates the length of the text, so nothing that fits is refused.
  let length = 0;
  function check(this: unknown, name: string, part: unknown): unknown {
    if (part !== undefined)
      length += 1 + (Array.isArray(this) ? 0 : name.length) + (typeof part === 'string' ? part.length : 0);
    else if (Array.isArray(this)) length += 1;
    if (length > bytesMax) throw tooLong(bytesMax);
    // A promise that rejects without a handler would end the process.
    if (typeof part === 'object' && types.isPromise(part)) part.catch(() => undefined);
    const lost = lostKind(part);
    if (lost !== undefined) throw new TypeError(`it contains ${lost}`);
    return part;
  }
  try {
    const text = JSON.stringify(value, check);
    if (Buffer.byteLength(text) > bytesMax) throw tooLong(bytesMax);
    return text;
  } catch (cause) {
    if (cause instanceof HttpProblem) throw cause;
    throw new HttpProblem(
      422,
      `the response is not valid JSON: ${isError(cause) ? reasonOf(cause) : 'it throws'}`,
      {
        hint: 'the rules must return plain objects, lists, texts, finite numbers and booleans',
        cause,
      },
    );
  }
}

function tooLong(bytesMax: number): HttpProblem {
  return new HttpProblem(422, `the response is longer than ${bytesMax} bytes`, {
    code: 'ERR_PAYLOAD_TOO_LARGE',
    hint: 'request less data at once',
  });
}

/** Responds with the result of `read`. A long response waits for memory without holding its text, so `read` is then called twice. */
export async function respondRead<Name extends SchemaName>(
  call: HttpConnection,
  _name: Name,
  read: () => (JsonOf<Name> & object) | Promise<JsonOf<Name> & object>,
): Promise<Response> {
  const readText = async (): Promise<string> => {
    // Await only a real promise. A plain-object state must be serialised at once, because commands may change it during
    // any await.
    const answer = read();
    return boundedJson('then' in answer ? await answer : answer);
  };
  const bytes = (): number => Buffer.byteLength(text);
  let text = await readText();
  if (bytes() >= SLICE_BYTES) {
    const room = call.share.reserve(bytes());
    text = '';
    await room;
    if (!call.gone.aborted) text = await readText();
  }
  return respondText(call, text);
}

/** Answers with JSON that exists already. It counts against the memory of all responses until it is sent. */
export function respondText({ share, outgoing }: HttpConnection, json: string): Response {
  const body = `${json}\n`;
  const bytes = Buffer.byteLength(body);
  if (bytes > SLICE_BYTES) {
    share.left(json.length);
    return sliced(body, { headers: { 'Content-Type': JSON_TYPE }, left: share.left });
  }
  // Write a short body directly: a `Response` would put it through a stream, which costs more than applying a command.
  writeJson(outgoing, body, bytes);
  share.left(outgoing.writableLength);
  return RESPONSE_ALREADY_SENT;
}
