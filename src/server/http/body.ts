import type { IncomingMessage } from 'node:http';
import { clearTimeout, setTimeout } from 'node:timers';
import { JsonError, parseExactJson } from '../../base/json.ts';
import { onAbort, type Signal } from '../../base/signal.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import { HttpProblem } from './problem.ts';
import type { HttpConnection } from './route.ts';

/** Limits the memory of all request bodies together. */
export class BodyBudget {
  readonly #bytesMax: number;
  readonly #timeoutMs: number;
  #bytes = 0;

  /** `timeoutMs`: how long receiving a body may take. */
  constructor(bytesMax: number, timeoutMs: number) {
    this.#bytesMax = bytesMax;
    this.#timeoutMs = timeoutMs;
  }

  /** Opens a share for one request. Call `release` afterwards. */
  open(): BodyShare {
    let held = 0;
    return {
      timeoutMs: this.#timeoutMs,
      take: (bytes) => {
        if (this.#bytes > held && this.#bytes + bytes > this.#bytesMax) return false;
        this.#bytes += bytes;
        held += bytes;
        return true;
      },
      release: () => {
        this.#bytes -= held;
        held = 0;
      },
    };
  }
}

/** The limits under which one body is read. */
export interface BodyLimits {
  readonly timeoutMs: number;
  /** Default: any number. */
  readonly chunksMax?: number;
  /** Fires if the memory is taken back. */
  readonly revoked?: Signal;
  /** False if there is no room for this many more bytes. */
  take(bytes: number): boolean;
}

/** The part of a `BodyBudget` that one request uses. A single request always gets room. */
export interface BodyShare extends BodyLimits {
  release(): void;
}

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
    let buffer = Buffer.alloc(0);
    let bytes = 0;
    let chunks = 0;
    const timer = setTimeout(() => fail(new HttpProblem(408, 'the body did not come in time')), timeoutMs);
    const forget = revoked && onAbort(revoked, () => fail(noRoom()));
    const settle = (act: () => void): void => {
      clearTimeout(timer);
      forget?.();
      incoming.off('data', onData).off('end', onEnd).off('close', onGone).off('error', onGone);
      act();
      // The stack trace of an error keeps this scope alive.
      buffer = Buffer.alloc(0);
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
      if (!share.take(capacity - buffer.length)) return false;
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
        reject(new QuorumcastError('ERR_ABORTED', 'the client went away before its request ended')),
      );
    };
    incoming.on('data', onData).on('end', onEnd).on('close', onGone).on('error', onGone);
  });
}

function tooManyChunks(chunksMax: number): HttpProblem {
  return new HttpProblem(400, `the body comes in more than ${chunksMax} chunks`, {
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

/** Reads a JSON body with `read`. Its bytes count against the budget of all bodies until that has ended. */
export async function readJson<Value>(
  { api, incoming }: HttpConnection,
  bytesMax: number,
  read: (bytes: Buffer) => Value | Promise<Value>,
): Promise<Value> {
  const type = (incoming.headers['content-type'] ?? '').split(';')[0]?.trim().toLowerCase();
  if (type !== 'application/json') {
    throw new HttpProblem(415, `a body of type "${(type ?? '').slice(0, 64)}" is not taken`, {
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

/** What a JSON text is expected to be. */
export interface JsonExpected {
  readonly nestingMax?: number;
  /** Its name in errors. */
  readonly what?: string;
  readonly hint?: string;
}

/** Parses a JSON text of limited depth, and changes no value. @throws HttpProblem 400 */
export function parseJson(
  bytes: Buffer,
  {
    nestingMax = NESTING_MAX,
    what = 'the body',
    hint = 'send {"text":"..."} or {"base64":"..."}',
  }: JsonExpected = {},
): unknown {
  const text = requireUtf8(bytes);
  if (text === undefined) throw new HttpProblem(400, `${what} is not valid UTF-8`);
  try {
    return parseExactJson(text, nestingMax);
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    const { message, cause } = error;
    throw new HttpProblem(400, `${what} ${message}`, cause === undefined ? {} : { hint, cause });
  }
}

const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Decodes UTF-8, keeping a byte order mark; undefined if the bytes are invalid. */
export function requireUtf8(bytes: Uint8Array): string | undefined {
  try {
    return UTF8.decode(bytes);
  } catch {
    return undefined;
  }
}

/** The size of one write to a socket: a client that reads this much is not stuck. */
export const SLICE_BYTES = 65_536;

/** Options of a sliced response. */
export interface SlicedOptions {
  readonly status?: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Called with the number of bytes that are not sent yet. */
  readonly left?: (bytes: number) => void;
}

/** A response with a complete body. Long ones are sent in slices. */
export function sliced(
  body: string | Buffer<ArrayBuffer>,
  { status = 200, headers, left = () => undefined }: SlicedOptions,
): Response {
  // A code unit takes at most three bytes in UTF-8.
  if (3 * body.length <= SLICE_BYTES) return new Response(body, { status, headers });
  let rest = typeof body === 'string' ? Buffer.from(body) : body;
  const all = { ...headers, 'Content-Length': String(rest.length) };
  const stream = new ReadableStream<Uint8Array>({
    pull(controller) {
      left(rest.length);
      if (rest.length === 0) return controller.close();
      controller.enqueue(rest.subarray(0, SLICE_BYTES));
      rest = rest.subarray(SLICE_BYTES);
    },
  });
  return new Response(stream, { status, headers: all });
}
