import type { IncomingMessage } from 'node:http';
import { clearTimeout, setTimeout } from 'node:timers';
import { JsonError, parseExactJson } from '../../../base/json.ts';
import { onAbort } from '../../../base/signal.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { BodyLimits } from './body-budget.ts';
import { requireUtf8 } from './fields.ts';
import { HttpProblem } from './problem.ts';
import type { HttpConnection } from './route.ts';

const EMPTY = Buffer.alloc(0);

/**
 * Reads the body of a request, and checks its length meanwhile. The chunks are copied into one buffer, since each of them takes
 * hundreds of bytes however short it is.
 * @throws HttpProblem 400 for too many chunks, 408 if it stops arriving, 413 beyond `bytesMax`, 429 when `share` has no room
 * @throws QuorumcastError ERR_ABORTED if the client disconnected
 */
export function readBody(incoming: IncomingMessage, bytesMax: number, share: BodyLimits): Promise<Buffer> {
  const announced = Number(incoming.headers['content-length'] ?? bytesMax);
  if (announced > bytesMax) return Promise.reject(tooLarge(bytesMax));
  const { timeoutMs, chunksMax = Number.POSITIVE_INFINITY, revoked } = share;
  return new Promise((resolve, reject) => {
    let buffer = EMPTY;
    let bytes = 0;
    let chunks = 0;
    const timer = setTimeout(() => fail(new HttpProblem(408, 'the body did not arrive in time')), timeoutMs);
    const forget = revoked && onAbort(revoked, () => fail(noRoom()));
    const settle = (act: () => void): void => {
      clearTimeout(timer);
      forget?.();
      incoming.off('data', onData).off('end', onEnd).off('close', onGone).off('error', onGone);
      act();
      // Drop the buffer: the stack trace of an error would otherwise keep it alive through this scope.
      buffer = EMPTY;
    };
    const fail = (error: Error): void => {
      settle(() => {
        // The server drops the remaining bytes after the response.
        incoming.pause();
        reject(error);
      });
    };
    const makeRoom = (needed: number): boolean => {
      if (needed <= buffer.length) return true;
      const capacity = Math.max(needed, Math.min(announced, 2 * buffer.length));
      if (!share.reserve(capacity - buffer.length)) return false;
      buffer = Buffer.concat([buffer], capacity);
      return true;
    };
    const onData = (chunk: Buffer): void => {
      chunks += 1;
      if (bytes + chunk.length > bytesMax) fail(tooLarge(bytesMax));
      else if (chunks > chunksMax) fail(tooManyChunks(chunksMax));
      else if (!makeRoom(bytes + chunk.length)) fail(noRoom());
      else bytes += chunk.copy(buffer, bytes);
    };
    const onEnd = (): void =>
      settle(() => resolve(bytes === buffer.length ? buffer : Buffer.from(buffer.subarray(0, bytes))));
    const onGone = (): void => {
      settle(() =>
        reject(new QuorumcastError('ERR_ABORTED', 'the client disconnected before its request was complete')),
      );
    };
    incoming.on('data', onData).on('end', onEnd).on('close', onGone).on('error', onGone);
  });
}

/** Marks the refusal of a body that cannot be read. If a bridge has sent it, the fault lies with a proxy, and not with its rows. */
export const INVALID_BODY = { members: { reasonCode: 'invalid-body' } } as const;

function tooManyChunks(chunksMax: number): HttpProblem {
  return new HttpProblem(400, `the body comes in more than ${chunksMax} chunks`, {
    ...INVALID_BODY,
    hint: 'write it at once, with Content-Length',
  });
}

function tooLarge(bytesMax: number): HttpProblem {
  return new HttpProblem(413, `the body is longer than ${bytesMax} bytes`, {
    code: 'ERR_PAYLOAD_TOO_LARGE',
    hint: 'send less at once, or raise payloadBytes in the next cluster definition',
  });
}

function noRoom(): HttpProblem {
  return new HttpProblem(429, 'too many request bodies are being read', {
    code: 'ERR_BACKLOG_FULL',
    hint: 'wait and try again: the message had no effect',
    retryable: true,
    headers: { 'Retry-After': '1' },
  });
}

/** Reads a JSON body and passes it to `read`. The bytes count against the shared body budget until `read` has finished. */
export async function readJson<Value>(
  { api, incoming }: HttpConnection,
  bytesMax: number,
  read: (bytes: Buffer) => Value | Promise<Value>,
): Promise<Value> {
  const type = (incoming.headers['content-type'] ?? '').split(';')[0]?.trim().toLowerCase();
  if (type !== 'application/json') {
    throw new HttpProblem(415, `a body of type "${(type ?? '').slice(0, 64)}" is not supported`, {
      hint: 'use application/json',
      headers: { Accept: 'application/json' },
    });
  }
  const share = api.bodies.open();
  try {
    return await read(await readBody(incoming, bytesMax, share));
  } finally {
    share.release();
  }
}

const NESTING_MAX = 32;
const THE_BODY = 'the body';

/** What a JSON text is expected to be. */
export interface JsonExpected {
  readonly nestingMax?: number;
  /** What error messages call the text. */
  readonly what?: string;
  readonly hint?: string;
}

/** Parses JSON of limited depth, and refuses values that parsing would alter. @throws HttpProblem 400 */
export function parseJson(
  bytes: Buffer,
  {
    nestingMax = NESTING_MAX,
    what = THE_BODY,
    hint = 'send {"text":"..."} or {"base64":"..."}',
  }: JsonExpected = {},
): unknown {
  const details = what === THE_BODY ? INVALID_BODY : {};
  const text = requireUtf8(bytes);
  if (text === undefined) throw new HttpProblem(400, `${what} is not valid UTF-8`, details);
  try {
    return parseExactJson(text, nestingMax);
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    const { message, cause } = error;
    throw new HttpProblem(
      400,
      `${what} ${message}`,
      cause === undefined ? details : { ...details, hint, cause },
    );
  }
}
