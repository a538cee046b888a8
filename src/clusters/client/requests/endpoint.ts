import { onAbort, type Signal } from '../../../base/signal.ts';

declare global {
  /** Names the platform's type, so that the client's types compile without it. */
  interface AbortSignal {}
}

/** What is passed to `fetch`. */
export interface FetchInit {
  readonly method: string;
  readonly headers: Record<string, string>;
  readonly body?: Uint8Array<ArrayBuffer> | string;
  readonly signal: AbortSignal;
  readonly redirect: 'manual';
}

/** The part of a `Response` that is read. */
export interface FetchResponse {
  readonly status: number;
  readonly headers: { get(name: string): string | null };
  readonly body: {
    getReader(): { read(): Promise<{ readonly done?: boolean; readonly value?: Uint8Array | undefined }> };
  } | null;
}

/** The part of `fetch` that is used. */
export type Fetch = (url: string, init: FetchInit) => Promise<FetchResponse>;

export interface EndpointOptions {
  readonly token?: string | undefined;
  /** Default: the platform's `fetch`. */
  readonly fetch?: Fetch | undefined;
}

/** The options of one request. */
export interface HttpRequest {
  readonly method?: 'GET' | 'POST' | 'DELETE';
  readonly body?: Uint8Array | string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: Signal;
  /** Time until the response begins. */
  readonly timeoutMs?: number;
  /** Time until the response is complete. Without it a server can hold the caller by sending slowly. */
  readonly deadlineMs?: number;
  /** The longest body that is read as a whole. Default: 256 MiB. */
  readonly bytesMax?: number;
  /** Status codes besides 2xx that are not errors. */
  readonly accept?: readonly number[];
}

/** A whole response. */
export interface Answer {
  readonly status: number;
  readonly headers: FetchResponse['headers'];
  readonly bytes: Uint8Array;
}

/** The problem document (RFC 9457) that a node returns for a failed request. Nothing in it is verified or safe to print. */
export interface Problem {
  readonly code: string;
  readonly reasonCode?: string;
  readonly detail: string;
  readonly hint: string;
  readonly definite: boolean;
  readonly retryable: boolean;
}

/** `status`: the status code is not a success. `garbled`: the body is not valid JSON. */
export type HttpFailure = 'aborted' | 'unreachable' | 'silent' | 'too-long' | 'status' | 'garbled';

/** A failed request. Callers translate it into an error for their own users. */
export class HttpError extends Error {
  override readonly name = 'HttpError';
  readonly failure: HttpFailure;
  /** The response, if its status or its length is the failure. */
  readonly response: Omit<FetchResponse, 'body'> | undefined;
  /** The body of the response, if it is a node's problem document. */
  readonly problem: Problem | undefined;

  constructor(
    failure: HttpFailure,
    message: string,
    details: { cause?: unknown; response?: FetchResponse; problem?: Problem | undefined } = {},
  ) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.failure = failure;
    this.response = details.response;
    this.problem = details.problem;
  }
}

const BYTES_MAX = 256 * 1_048_576;
const PROBLEM_BYTES_MAX = 1_048_576;
const LINE_FEED = 0x0a;

/**
 * Asks one HTTP server, which may be slow, broken or hostile. It follows no redirect, so the server cannot choose which other
 * addresses are asked. Every method throws HttpError.
 */
export class Endpoint {
  /** The base URL of all paths. It may end with the path prefix of a proxy. */
  readonly url: string;
  readonly #options: EndpointOptions;

  constructor(url: string, options: EndpointOptions = {}) {
    this.url = url;
    this.#options = options;
  }

  async bytes(path: string, request: HttpRequest = {}): Promise<Answer> {
    const exchange = new Exchange(request);
    try {
      const response = await this.open(path, request, exchange);
      const { status, headers } = response;
      return { status, headers, bytes: await whole(response, request.bytesMax ?? BYTES_MAX, exchange) };
    } finally {
      exchange.end();
    }
  }

  async text(path: string, request: HttpRequest = {}): Promise<string> {
    return textOf((await this.bytes(path, request)).bytes);
  }

  /** Requests JSON. The response is not validated against the type. */
  async json<Value>(path: string, request: HttpRequest = {}): Promise<Value> {
    const text = await this.text(path, request);
    try {
      return JSON.parse(text) as Value;
    } catch (cause) {
      throw new HttpError('garbled', 'the response is not valid JSON', { cause });
    }
  }

  protected async open(path: string, request: HttpRequest, exchange: Exchange): Promise<FetchResponse> {
    const { token, fetch: send = fetch } = this.#options;
    const response = await exchange.begin(() =>
      send(this.url + path, {
        method: request.method ?? 'GET',
        headers: { ...request.headers, ...(token === undefined ? {} : { authorization: `Bearer ${token}` }) },
        ...(request.body === undefined ? {} : { body: request.body as Uint8Array<ArrayBuffer> | string }),
        signal: exchange.signal,
        redirect: 'manual',
      }),
    );
    const { status } = response;
    if ((status >= 200 && status < 300) || request.accept?.includes(status) === true) return response;
    // Report the status as the failure, even if a proxy's error page exceeds the size limit.
    const problem = await whole(response, PROBLEM_BYTES_MAX, exchange).then(
      (bytes) => problemOf(textOf(bytes)),
      (error: HttpError) => (error.failure === 'too-long' ? undefined : Promise.reject(error)),
    );
    throw new HttpError('status', problem?.detail ?? `HTTP ${status}`, { response, problem });
  }
}

/** An endpoint that also reads streams. Clients read none, so their bundles leave this class out. */
export class StreamingEndpoint extends Endpoint {
  /** Yields the lines of a stream as they come. Their length has no limit, so the server must be trusted. */
  async *lines(path: string, request: HttpRequest = {}): AsyncGenerator<string> {
    const exchange = new Exchange(request);
    // The parts of an incomplete line. They are joined only once, since a line may be as long as the longest message.
    let begun: Uint8Array[] = [];
    try {
      for await (const chunk of exchange.chunks(await this.open(path, request, exchange))) {
        const end = chunk.lastIndexOf(LINE_FEED);
        if (end >= 0) {
          const lines = textOf(joined([...begun, chunk.subarray(0, end)])).split('\n');
          begun = [];
          for (const line of lines) yield line;
        }
        if (end + 1 < chunk.length) begun.push(chunk.subarray(end + 1));
      }
    } finally {
      exchange.end();
    }
    if (begun.length > 0) yield textOf(joined(begun));
  }
}

/** The state of one request: its timers, the caller's signal, and why it was aborted. */
class Exchange {
  readonly #controller = new AbortController();
  readonly #request: HttpRequest;
  readonly #deadline: ReturnType<typeof setTimeout> | undefined;
  readonly #forget: (() => void) | undefined;
  #cutBy: HttpError | undefined;
  /** Ends the present wait for `fetch`, which may ignore its signal. */
  #interrupt: ((error: HttpError) => void) | undefined;
  #isComplete = false;

  constructor(request: HttpRequest) {
    const { signal, deadlineMs } = request;
    const abort = (): void => this.#cut(new HttpError('aborted', 'interrupted', { cause: signal?.reason }));
    this.#request = request;
    this.#deadline = this.#limit(deadlineMs);
    if (signal?.aborted === true) abort();
    else this.#forget = signal && onAbort(signal, abort);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  async begin(send: () => Promise<FetchResponse>): Promise<FetchResponse> {
    const timer = this.#limit(this.#request.timeoutMs);
    try {
      return await this.#await(send);
    } finally {
      clearTimeout(timer);
    }
  }

  async *chunks(response: FetchResponse): AsyncGenerator<Uint8Array> {
    const read = await this.#await(async () => readerOf(response));
    for (;;) {
      const { value } = await this.#await(read);
      if (value === undefined) break;
      yield value;
    }
    this.#isComplete = true;
  }

  /** Closes the connection unless all was read. */
  end(): void {
    clearTimeout(this.#deadline);
    this.#forget?.();
    if (!this.#isComplete) this.#controller.abort();
  }

  #await<Value>(step: () => Promise<Value>): Promise<Value> {
    return new Promise((resolve, reject) => {
      if (this.#cutBy !== undefined) return reject(this.#cutBy);
      this.#interrupt = reject;
      const run = async (): Promise<Value> => step();
      run().then(resolve, (cause: unknown) => reject(unreachable(cause)));
    });
  }

  #limit(ms: number | undefined): ReturnType<typeof setTimeout> | undefined {
    if (ms === undefined) return undefined;
    return setTimeout(() => this.#cut(new HttpError('silent', `no response within ${ms / 1_000} s`)), ms);
  }

  #cut(error: HttpError): void {
    this.#cutBy ??= error;
    this.#interrupt?.(this.#cutBy);
    this.#controller.abort();
  }
}

function unreachable(error: unknown): HttpError {
  // The `fetch` of Node says only "fetch failed", and has the system's error as the cause.
  const cause = (error as Error | undefined)?.cause ?? error;
  const { code, message } = Object(cause) as { code?: unknown; message?: unknown };
  return new HttpError('unreachable', String(typeof code === 'string' ? code : message), { cause });
}

/**
 * Returns a function that reads the next chunk. Not every browser can iterate over a stream, the body of node-fetch has no
 * reader, and the responses of React Native and of polyfills have no body at all.
 */
function readerOf(response: FetchResponse): () => Promise<{ readonly value?: Uint8Array | undefined }> {
  const { body } = response;
  if (typeof body?.getReader === 'function') {
    const reader = body.getReader();
    return () => reader.read();
  }
  const chunks = (async function* (): AsyncGenerator<Uint8Array, undefined> {
    if (Symbol.asyncIterator in Object(body)) yield* body as unknown as AsyncIterable<Uint8Array>;
    else if (body !== null)
      yield new Uint8Array(await (response as unknown as Pick<Response, 'arrayBuffer'>).arrayBuffer());
  })();
  return () => chunks.next();
}

async function whole(response: FetchResponse, bytesMax: number, exchange: Exchange): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of exchange.chunks(response)) {
    length += chunk.length;
    if (length > bytesMax)
      throw new HttpError('too-long', `the response is longer than ${bytesMax} bytes`, { response });
    chunks.push(chunk);
  }
  return joined(chunks);
}

/** Concatenates chunks. They come as a list, since a server can send more chunks than a call can have arguments. */
function joined(chunks: readonly Uint8Array[]): Uint8Array {
  if (chunks.length === 1) return chunks[0] as Uint8Array;
  const bytes = new Uint8Array(chunks.reduce((length, chunk) => length + chunk.length, 0));
  let at = 0;
  for (const chunk of chunks) {
    bytes.set(chunk, at);
    at += chunk.length;
  }
  return bytes;
}

function textOf(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes);
}

function problemOf(text: string): Problem | undefined {
  try {
    const { code, reasonCode, detail, hint, definite, retryable } = JSON.parse(text) as Record<
      string,
      unknown
    >;
    if (typeof code !== 'string') return undefined;
    return {
      code,
      ...(typeof reasonCode === 'string' && { reasonCode }),
      detail: String(detail),
      hint: String(hint ?? ''),
      definite: definite !== false,
      retryable: retryable === true,
    };
  } catch {
    return undefined;
  }
}
