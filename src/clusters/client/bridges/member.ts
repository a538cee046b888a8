import { parseJson } from '../../../base/parse-json.ts';
import { ERROR_CODES, QuorumcastError } from '../../../base/quorumcast-error.ts';
import { visible } from '../../../base/visible.ts';
import {
  FEED_FORMAT,
  type FeedHead,
  type HistoryPage,
  type OrderPageHead,
  type StateChanges,
} from '../../../node/calls/feed.ts';
import { Endpoint, HttpError, type HttpRequest } from '../requests/endpoint.ts';

/** How long one request waits for something new. */
const WAIT = '25s';
/** How long to wait for a broadcast before the delay is reported to the operator. */
const BROADCAST_TIMEOUT = '5s';
/** How long to wait for a quorum to sign outcomes before the delay is reported to the operator. */
const SIGNING_WAIT = '10s';
/**
 * The deadline of a request. It exceeds the minute for which a member may hold a request while waiting for its state.
 */
const DEADLINE_MS = 70_000;
const LINE_FEED = 0x0a;
const OPENING_BRACE = 0x7b;
/** Error codes that also come with status 503, but are permanent. */
const LASTING: readonly string[] = [
  'ERR_CONFIG',
  'ERR_DATA_DIR',
  'ERR_STORAGE_CORRUPT',
  'ERR_STATE_LOST',
  'ERR_STATE_ROLLED_BACK',
];

/** Ordered messages. `payloads` has them one after another. */
export interface OrderPage extends OrderPageHead {
  readonly payloads: Buffer;
}

export type StatePage = FeedHead & StateChanges;

/** A position in the total order, up to which a copy is complete. */
export interface OrderPlace {
  readonly index: number;
  readonly cursor: string | undefined;
}

/** A member's response to a list of broadcasts that it has accepted. */
export interface Accepted {
  readonly messages: readonly { readonly seq: number }[];
  readonly delivered: boolean;
}

/**
 * The HTTP client with which a bridge (the PostgreSQL sink or outbox relay) calls its member. Every method throws
 * QuorumcastError.
 */
export class Member {
  readonly #endpoint: Endpoint;
  readonly #signal: AbortSignal;
  /** The paths for which the member has responded successfully before. */
  readonly #served = new Set<string>();

  constructor(url: string, token: string | undefined, signal: AbortSignal) {
    const parsed = URL.canParse(url) ? new URL(url) : undefined;
    // The error does not quote the text, which may be the database URL with its password.
    if (parsed?.protocol !== 'http:' && parsed?.protocol !== 'https:')
      throw new QuorumcastError('ERR_USAGE', '`member` is not a valid HTTP URL', {
        hint: 'write it like http://127.0.0.1:7480',
      });
    this.#endpoint = new Endpoint(parsed.origin + parsed.pathname.replace(/\/+$/, ''), { token });
    this.#signal = signal;
  }

  /**
   * Reads the ordered messages after a position. `skip` returns only the end position, without messages; `wait` waits
   * while there are no new messages.
   */
  async order({ index, cursor }: OrderPlace, how?: 'skip' | 'wait'): Promise<OrderPage> {
    const query = new URLSearchParams({
      after: String(index),
      ...(cursor !== undefined && { fingerprint: cursor }),
      ...(how === 'skip' && { skip: 'true' }),
      ...(how === 'wait' && { wait: WAIT }),
    });
    const bytes = await this.#ask(`/v1/feeds/order?${query}`);
    const lineEnd = bytes.indexOf(LINE_FEED);
    const head = this.#head<OrderPageHead>(bytes.subarray(0, lineEnd));
    const payloads = bytes.subarray(lineEnd + 1);
    const lengths = head.runs.flatMap((run) => run.lengths);
    const isWhole = lengths.reduce((sum, length) => sum + length, 0) === payloads.length;
    if (!isWhole || (how !== 'skip' && index + lengths.length !== head.index)) throw this.#stranger();
    return { ...head, payloads };
  }

  /** Reads the changes after a cursor. `current` includes all that the member has applied; `wait` waits while there are none. */
  async state(machine: string, cursor: string | undefined, how?: 'current' | 'wait'): Promise<StatePage> {
    const query = new URLSearchParams({
      ...(cursor !== undefined && { cursor }),
      ...(how === 'current' && { current: 'true' }),
      ...(how === 'wait' && { wait: WAIT }),
    });
    return this.#head(await this.#ask(`/v1/machines/${encodeURIComponent(machine)}/feed?${query}`));
  }

  /**
   * Reads a machine's outcomes and events after a position. `current` includes all that the member has applied; `wait`
   * waits while there are no new ones.
   */
  async history(
    machine: string,
    { index, cursor }: OrderPlace,
    how: 'current' | 'wait',
  ): Promise<FeedHead & HistoryPage> {
    const query = new URLSearchParams({
      after: String(index),
      ...(cursor !== undefined && { cursor }),
      ...(how === 'current' ? { current: 'true', wait: SIGNING_WAIT } : { wait: WAIT }),
    });
    return this.#head(await this.#ask(`/v1/machines/${encodeURIComponent(machine)}/history?${query}`));
  }

  async machines(): Promise<{ name: string; form: string }[]> {
    return this.#json<{ machines: { name: string; form: string }[] }>(await this.#ask('/v1/machines'))
      .machines;
  }

  /**
   * Advances the consumer's cursor at the member. The member retains the messages after this index for the consumer.
   */
  async acknowledge(consumer: string, index: number): Promise<void> {
    await this.#ask(`/v1/consumers/${encodeURIComponent(consumer)}/ack?cursor=o${index}`, { method: 'POST' });
  }

  /** Broadcasts all or none, and waits a while until they are ordered or delivered. */
  async broadcast(
    rows: readonly { readonly key: string; readonly payload: Buffer }[],
    wait: 'ordered' | 'delivered',
  ): Promise<Accepted> {
    const messages = rows.map(({ key, payload }) => ({ key, base64: payload.toString('base64') }));
    const body = JSON.stringify({ messages });
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body } as const;
    return this.#json(
      await this.#ask(`/v1/broadcasts/list?wait=${wait}&timeout=${BROADCAST_TIMEOUT}`, request),
    );
  }

  /** Whether the member remembers a broadcast with this idempotency key. */
  async knows(key: string): Promise<boolean> {
    const bytes = await this.#ask(`/v1/broadcasts?${new URLSearchParams({ key })}`, { accept: [404] });
    const { seq, code } = this.#json<{ seq?: number; code?: unknown }>(bytes);
    // A gateway may answer 404 in JSON while the member is away.
    if (seq === undefined && !ERROR_CODES.some((known) => known === code))
      throw this.#withoutMember(404, 'HTTP 404');
    return seq !== undefined;
  }

  async #ask(path: string, request: HttpRequest = {}): Promise<Buffer> {
    const [route = ''] = path.split('?');
    try {
      const { bytes } = await this.#endpoint.bytes(path, {
        ...request,
        signal: this.#signal,
        deadlineMs: DEADLINE_MS,
      });
      // A proxy may show a page of its own while the member is down.
      if (bytes[0] !== OPENING_BRACE) throw new HttpError('garbled', 'the response is not valid JSON');
      this.#served.add(route);
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    } catch (error) {
      throw error instanceof HttpError ? this.#failure(error, route) : error;
    }
  }

  #failure({ problem, response, message }: HttpError, route: string): QuorumcastError {
    const { url } = this.#endpoint;
    const status = response?.status ?? 0;
    if (problem === undefined) return this.#withoutMember(status, message);
    const code = ERROR_CODES.find((known) => known === problem.code) ?? 'ERR_INTERNAL';
    if (status === 404 && route.startsWith('/v1/feeds/'))
      return new QuorumcastError(
        'ERR_NOT_FOUND',
        `the member at ${url} has no feeds (the HTTP routes that bridges read from)`,
        {
          hint:
            new URL(url).pathname === '/'
              ? 'upgrade that member; the others may stay as they are'
              : 'the proxy must strip its path prefix from requests; or the member runs an earlier release',
        },
      );
    if (status === 404 && route.endsWith('/history') && !this.#served.has(route))
      return new QuorumcastError(
        'ERR_NOT_FOUND',
        `the member at ${url} keeps no history of this machine (past commands and their outcomes)`,
        {
          hint: 'upgrade that member; the others may stay as they are',
        },
      );
    if (status === 410 && route.startsWith('/v1/feeds/'))
      return new QuorumcastError('ERR_GAP', `a gap: ${visible(problem.detail)}`, {
        hint: 'name a member that still has these messages',
      });
    // A 408 carries the error code of an invalid request, which would make the outbox reject the row permanently.
    if (status === 408)
      return new QuorumcastError('ERR_TIMEOUT', `the request took too long to reach ${url}`, {
        hint: 'check the network between the bridge and its member',
        retryable: true,
      });
    // These errors show that the request was altered in transit, so the outbox rows in it must not be rejected.
    if (code === 'ERR_USAGE' && ([405, 411, 415].includes(status) || problem.reasonCode === 'invalid-body'))
      return new QuorumcastError('ERR_CONFIG', visible(problem.detail), {
        hint: `check whether a proxy in front of ${url} modifies requests`,
      });
    // A program that restarts may serve HTTP before it has started its machine again.
    const isStarting = status === 404 && this.#served.has(route);
    return new QuorumcastError(code, visible(problem.detail), {
      hint: status === 401 ? 'give the token of that member, with --token-file' : visible(problem.hint),
      retryable: ([429, 503, 504].includes(status) && !LASTING.includes(code)) || isStarting,
    });
  }

  /** The error for a request that no member has answered: the connection failed, or a proxy answered with this status. */
  #withoutMember(status: number, message: string): QuorumcastError {
    const { url } = this.#endpoint;
    if (status === 413)
      return new QuorumcastError(
        'ERR_PAYLOAD_TOO_LARGE',
        `the request is too long for the proxy at ${url} (HTTP 413)`,
        {
          hint: 'raise its limit, in nginx client_max_body_size',
        },
      );
    if (status >= 300 && status < 500 && ![404, 408, 425, 429].includes(status))
      return new QuorumcastError(
        'ERR_CONFIG',
        `a proxy or another program at ${url} answers HTTP ${status}`,
        {
          hint:
            status < 400
              ? 'redirects are not followed: give the final URL with --http, perhaps with https://'
              : 'check the URL, and that the proxy lets the requests of the bridge pass',
        },
      );
    return new QuorumcastError('ERR_UNREACHABLE', `no member answers at ${url}: ${visible(message)}`, {
      hint: 'start it, or name another with --http URL',
      // An address that has never answered is more likely wrong than down.
      retryable: this.#served.size > 0 || status === 429,
    });
  }

  #json<Value>(bytes: Buffer): Value {
    try {
      return parseJson(bytes.toString('utf8')) as Value;
    } catch {
      throw this.#stranger();
    }
  }

  #head<Head extends FeedHead>(bytes: Buffer): Head {
    const head = this.#json<Head | null>(bytes);
    if (head?.format !== FEED_FORMAT) throw this.#stranger();
    return head;
  }

  #stranger(): QuorumcastError {
    return new QuorumcastError(
      'ERR_UNREACHABLE',
      `the response from ${this.#endpoint.url} cannot be parsed`,
      {
        hint: 'another program has that port, or the member runs a later release than this program',
      },
    );
  }
}
