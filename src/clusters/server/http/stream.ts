import { clearInterval, setInterval } from 'node:timers';
import { readerState, sharedPayload } from '../../../node/calls/deliveries.ts';
import type { Delivery } from '../../host/options/api.ts';
import { Deadline } from './deadline.ts';
import { serverSentEvent } from './event-hub.ts';
import { HttpProblem, problemOf } from './problem.ts';
import type { HttpConnection } from './route.ts';
import { SLICE_BYTES } from './sliced.ts';

/** The memory to reserve for a delivery as JSON, as a multiple of its payload, which it holds as text and in base64. */
export const JSON_FACTOR = 4;

/** A response that is produced chunk by chunk as the client reads it. */
export interface ResponseStream {
  readonly contentType: string;
  /** Sent immediately. */
  readonly opening?: string;
  /** Sent when nothing else was sent for a heartbeat interval. */
  readonly heartbeat?: string;
  /** Opens the source of chunks, which the signal ends. If this throws, an error response is sent. */
  readonly open: (signal: AbortSignal) => AsyncIterator<string>;
  /** Creates a text that reports an error to the reader. Without it the connection is closed. */
  readonly broken?: (problem: HttpProblem) => string;
}

/**
 * Sends a response at the pace of its reader: requests the next chunk when the socket has accepted the last one. So a
 * slow reader needs memory for one chunk, which counts towards the server's shared memory limit. The response takes one
 * of the server's limited slots for streams until the connection is closed.
 * @throws HttpProblem 503 if all slots are taken
 */
export function streamed(call: HttpConnection, stream: ResponseStream): Response {
  // Otherwise nginx would hold back data until its buffer is full.
  const headers = { 'Content-Type': stream.contentType, 'X-Accel-Buffering': 'no' };
  // Hono answers HEAD with its GET route, where nothing would read or end the stream.
  if (call.incoming.method === 'HEAD') return new Response(null, { headers });
  const { api } = call;
  const giveBack = api.streams.acquire();
  if (giveBack === undefined) throw tooManyStreams();
  const deadline = new Deadline([call.gone, api.closing]);
  try {
    const pieces = stream.open(deadline.signal);
    const body = new ReadableStream<Uint8Array>(sourceOf(call, stream, pieces, deadline, giveBack), {
      highWaterMark: 0,
    });
    return new Response(body, { headers });
  } catch (error) {
    deadline.release();
    giveBack();
    throw error;
  }
}

/** The part of the source of a `ReadableStream` that is needed. */
interface ByteSource {
  start(controller: ReadableStreamDefaultController<Uint8Array>): void;
  pull(controller: ReadableStreamDefaultController<Uint8Array>): Promise<void>;
  cancel(): void;
}

function sourceOf(
  call: HttpConnection,
  stream: ResponseStream,
  pieces: AsyncIterator<string>,
  deadline: Deadline,
  giveBack: () => void,
): ByteSource {
  const encoder = new TextEncoder();
  const { api, outgoing, share } = call;
  /** The rest of the last piece. */
  let rest: Uint8Array = new Uint8Array(0);
  const enqueue = (controller: ReadableStreamDefaultController<Uint8Array>): void => {
    controller.enqueue(rest.subarray(0, SLICE_BYTES));
    rest = rest.subarray(SLICE_BYTES);
  };
  let beat: NodeJS.Timeout | undefined;
  const end = (): void => {
    clearInterval(beat);
    deadline.end();
    giveBack();
    pieces.return?.().catch((error: unknown) => api.logger.debug('http.stream-end', { cause: error }));
  };
  outgoing.once('close', end);
  return {
    start(controller) {
      if (stream.opening !== undefined) controller.enqueue(encoder.encode(stream.opening));
      if (stream.heartbeat === undefined) return;
      const comment = encoder.encode(stream.heartbeat);
      // Skip the heartbeat while earlier data is still unsent, since it would only add to the queue.
      beat = setInterval(() => {
        if (rest.length === 0 && (controller.desiredSize ?? -1) >= 0) controller.enqueue(comment);
      }, api.limits.heartbeatMs);
    },
    async pull(controller) {
      share.left(rest.length);
      if (rest.length > 0) return enqueue(controller);
      try {
        const piece = await pieces.next();
        if (piece.done !== true) {
          rest = encoder.encode(piece.value);
          share.left(rest.length);
          return enqueue(controller);
        }
      } catch (error) {
        if (!deadline.signal.aborted) tellBroken(call, stream, controller, error);
      }
      end();
      closeQuietly(controller);
    },
    cancel: end,
  };
}

function tellBroken(
  { api, outgoing }: HttpConnection,
  stream: ResponseStream,
  controller: ReadableStreamDefaultController<Uint8Array>,
  error: unknown,
): void {
  const problem = problemOf(error);
  api.logger.warn('http.stream-broken', { code: problem.code, cause: error });
  if (stream.broken === undefined) outgoing.destroy();
  else controller.enqueue(new TextEncoder().encode(stream.broken(problem)));
}

/** Reads deliveries for a response, each when there is memory for its JSON form. */
export function roomyReader(
  { share, api }: HttpConnection,
  reader: AsyncIterableIterator<Delivery>,
): AsyncIterableIterator<Delivery> {
  const state = readerState(reader);
  return {
    async next() {
      if (state?.isPageRead === true) {
        // The reader has used up its page of deliveries. Release that memory now, because the next one may never come.
        share.kept(0);
        if (state.isBehind) await share.reserve(api.limits.payloadBytes);
      }
      const result = await reader.next();
      share.kept(state?.pageBytes ?? 0);
      // Reserve memory for the delivery's JSON. Most deliveries are short and get it at once, so await only if needed.
      const room =
        result.done === true ? undefined : share.reserve(JSON_FACTOR * sharedPayload(result.value).length);
      if (room !== undefined) await room;
      return result;
    },
    return: async () => (await reader.return?.()) ?? { done: true, value: undefined },
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}

/** Closes a stream, unless it has already failed, in which case `close` would throw. */
function closeQuietly(controller: ReadableStreamDefaultController<Uint8Array>): void {
  if (controller.desiredSize !== null) controller.close();
}

function tooManyStreams(): HttpProblem {
  return new HttpProblem(503, 'too many streams are open on this HTTP server', {
    code: 'ERR_BACKLOG_FULL',
    hint: 'close one, or try again later',
    retryable: true,
    headers: { 'Retry-After': '5' },
  });
}

/** Options shared by all streams of server-sent events. */
export const EVENT_STREAM = {
  contentType: 'text/event-stream',
  heartbeat: ':\n\n',
  broken: (problem: HttpProblem): string => serverSentEvent('problem', problem),
} as const;
