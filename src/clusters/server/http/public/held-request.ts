import type { IncomingMessage, ServerResponse } from 'node:http';
import { onAbort, type Signal, Trigger } from '../../../../base/signal.ts';
import { readBody } from '../body.ts';
import type { FairPool, PoolShare } from '../fair-pool.ts';
import { HttpProblem } from '../problem.ts';

/** The longest body of any public route. */
export const BODY_BYTES_MAX = 262_144;
/**
 * The most chunks in which a body may arrive, since each chunk costs the same work however short it is. Networks split
 * the longest body into at most 500.
 */
const CHUNKS_MAX = 4_096;
/** A refused body is drained, so that the client can read the refusal. Beyond these totals the connection is closed. */
const DISCARDED_CHUNKS_MAX = 2 * CHUNKS_MAX;
const DISCARDED_BYTES_MAX = 4_194_304;
/** The fixed memory cost of a request: its objects, its connection and a short response. */
export const REQUEST_BYTES = 32_768;
const SHORT_ANSWER_BYTES = 16_384;
/** Caps the memory that is counted for one payload, so that the longest allowed payload still fits into the share of one address. */
const COUNTED_BYTES_MAX = 50_331_648;
/** How many copies of a request's headers count towards its memory: Node keeps them as a list and as objects. */
const HEADER_COPIES = 3;

const OVER = new DOMException('the request is over', 'AbortError');

export interface HeldRequestOptions {
  readonly incoming: IncomingMessage;
  readonly outgoing: ServerResponse;
  /** The client address that the request is charged to. */
  readonly address: string;
  readonly memory: FairPool;
  /**
   * Fires when the request's connection closes. This is needed because a pipelined request that was never handled gets
   * no `close` event of its own.
   */
  readonly disconnected: Signal;
  readonly bodyTimeoutMs: number;
  /** Called for each chunk of the body, with the totals so far. The bytes include the framing. */
  readonly onRead: (chunks: number, bytes: number) => void;
}

/**
 * Accounts for the memory of one public request, from its arrival until its response is sent: headers, body, waiting and
 * response. The body is read at once on every route, because Node would otherwise buffer each chunk without that memory
 * being counted.
 */
export class HeldRequest {
  readonly address: string;
  /** Fires when the response was sent, the client has disconnected, or the request is evicted in favour of another address. */
  readonly gone = new Trigger();
  /** Fires only when the request is aborted to free its memory for another client address. */
  readonly evicted = new Trigger();
  readonly #outgoing: ServerResponse;
  readonly #share: PoolShare;
  readonly #baseBytes: number;
  #bytes = 0;
  #body: Promise<Buffer> | undefined;
  #isHandled = false;

  constructor(options: HeldRequestOptions) {
    const { incoming, outgoing, address, memory, disconnected } = options;
    const { url = '', rawHeaders, headers } = incoming;
    this.address = address;
    this.#outgoing = outgoing;
    this.#baseBytes =
      REQUEST_BYTES + HEADER_COPIES * rawHeaders.reduce((sum, { length }) => sum + length, url.length);
    this.#share = memory.open(address, () => this.#evict(incoming));
    const end = (): void => {
      forget();
      this.gone.fire(OVER);
      if (!this.#isHandled) this.#release();
    };
    const forget = onAbort(disconnected, end);
    outgoing.once('close', end);
    if (!this.#grow(this.#baseBytes)) this.#evict(incoming);
    if (headers['transfer-encoding'] !== undefined || Number(headers['content-length']) > 0)
      this.#read(options);
  }

  /** @throws HttpProblem as `readBody` */
  async body(): Promise<Buffer> {
    return this.#body ?? Buffer.alloc(0);
  }

  /** Counts more memory, until the handler ends. @throws HttpProblem 429 */
  hold(bytes: number): void {
    if (!this.#grow(Math.min(bytes, COUNTED_BYTES_MAX))) throw noMemory();
  }

  /** Runs the route handler. Afterwards only the response is counted, until the client has read it. @throws HttpProblem 429 */
  async handle(run: () => Response | Promise<Response>): Promise<Response> {
    this.#isHandled = true;
    try {
      const response = await run();
      const { headersSent, writableLength } = this.#outgoing;
      const answerBytes = headersSent ? writableLength : Number(response.headers.get('Content-Length'));
      this.#bytes = this.#baseBytes + Math.min(answerBytes, COUNTED_BYTES_MAX);
      if (this.#share.resize(this.#bytes) || answerBytes <= SHORT_ANSWER_BYTES) return response;
      if (!headersSent) throw noMemory();
      this.#outgoing.destroy();
      return response;
    } catch (error) {
      throw this.evicted.aborted ? noMemory() : error;
    } finally {
      this.#isHandled = false;
      if (this.gone.aborted) this.#release();
    }
  }

  #grow(bytes: number): boolean {
    const fits = this.#share.resize(this.#bytes + bytes);
    if (fits) this.#bytes += bytes;
    return fits;
  }

  #release(): void {
    this.#share.release();
    this.#body = undefined;
  }

  /**
   * Aborts this request to free its memory for another client address. The client gets a 429 if one can be sent now. If
   * the response has begun, or must wait behind an earlier pipelined request, the connection is closed instead.
   */
  #evict({ socket }: IncomingMessage): void {
    if (this.#outgoing.headersSent || this.#outgoing.socket === null) socket.destroy();
    this.evicted.fire(OVER);
    this.gone.fire(OVER);
    this.#release();
  }

  #read({ incoming, bodyTimeoutMs, onRead }: HeldRequestOptions): void {
    const { socket } = incoming;
    const before = socket.bytesRead;
    let chunks = 0;
    incoming.on('data', () => {
      chunks += 1;
      onRead(chunks, socket.bytesRead - before);
      if (chunks > DISCARDED_CHUNKS_MAX || socket.bytesRead - before > DISCARDED_BYTES_MAX) socket.destroy();
    });
    if (this.gone.aborted) return;
    this.#body = readBody(incoming, BODY_BYTES_MAX, {
      timeoutMs: bodyTimeoutMs,
      chunksMax: CHUNKS_MAX,
      revoked: this.gone,
      reserve: (bytes) => this.#grow(bytes),
    });
    // Most routes never ask for the body. The rest of a refused one is discarded as it comes.
    this.#body.catch(() => incoming.resume());
  }
}

/**
 * The 429 for a client address that holds too much memory. `definite` is false, meaning that the request may have had
 * an effect: its command may already have been relayed.
 */
export function noMemory(): HttpProblem {
  return new HttpProblem(429, 'this address holds too much of the memory for requests', {
    code: 'ERR_BACKLOG_FULL',
    hint: 'send fewer requests at once, or ask another member',
    definite: false,
    retryable: true,
    headers: { 'Retry-After': '1' },
  });
}
