import { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { Signal } from '../../base/signal.ts';
import { visible } from '../../base/visible.ts';
import { ProofError } from '../../proof/error.ts';
import { fileBytesMax } from '../../proof/layout.ts';
import type { FetchPath } from '../../proof/reader.ts';
import { isBrowser } from './hold-slots.ts';
import { copyOf } from './options.ts';
import { type Endpoint, type FetchResponse, HttpError, type HttpRequest } from './requests/endpoint.ts';
import type { FaultKind } from './types.ts';

const DETAIL_MAX = 300;
/** The size limit of a response: a command and its result have at most 64 KiB each, and proofs are shorter. */
const ANSWER_BYTES_MAX = 1_048_576;
/**
 * The longest time for which a member is asked to hold a request. Members allow a minute, but many proxies time out at
 * exactly that.
 */
const HOLD_MS_MAX = 50_000;
/** The extra time allowed for the answer to arrive after the member has held the request. */
const TRAVEL_MS = 10_000;

/** A listener accepts as many commands in a list as its rate per second, and at least `LIST_MIN`. */
const LIST_MIN = 16;
/** Longer lists save little more, and leave the members idle while the client works on one. */
const LIST_MAX = 32;

/** The rate limit that each member last stated. */
const rates = new WeakMap<Endpoint, number>();

/**
 * With text/plain a browser sends no CORS preflight, but web application firewalls refuse that type by default. So a
 * browser tries the other type after a failure, and keeps for each member the one that got through.
 */
const [JSON_TYPE, TEXT_TYPE] = ['application/json', 'text/plain'];
const bodyTypes = new WeakMap<Endpoint, string>();

/** The failure of one attempt at one member. */
export class Miss extends Error {
  readonly kind: FaultKind;
  /**
   * True if the member will probably give the same answer again. A call gives up early only if this holds for all
   * members.
   */
  readonly isFinal: boolean;

  constructor(kind: FaultKind, detail: string, isFinal = false, cause?: unknown) {
    super(visible(detail.slice(0, DETAIL_MAX)), { cause });
    this.kind = kind;
    this.isFinal = isFinal;
  }

  get isLie(): boolean {
    return this.kind === 'lied' || this.kind === 'flooded';
  }

  /** Whether the request has not reached a running member: the network has failed, or a proxy or a starting member says so. */
  get isOutage(): boolean {
    if (!(this.cause instanceof HttpError)) return this.kind === 'unreachable';
    const { response, problem } = this.cause;
    return this.kind === 'busy' && response?.status !== 429 && problem?.code !== 'ERR_BACKLOG_FULL';
  }

  /** Whether the member has not seen the request: there is an outage, or a proxy answers in its place. */
  get isUnserved(): boolean {
    if (!(this.cause instanceof HttpError) || this.cause.failure !== 'status') return this.isOutage;
    return !isOfMember(this.cause);
  }

  /**
   * Whether the member claims that the cluster was recovered. Anybody can claim that, so one claim alone does not stop
   * the client.
   */
  get isRecovery(): boolean {
    return this.cause instanceof ProofError && this.cause.reason === 'recovered';
  }
}

/** Sends the HTTP requests of one attempt to one member. None of the returned data is verified yet. */
export class Source {
  /** Fires when the attempt is cancelled. */
  readonly signal: Signal;
  readonly endpoint: Endpoint;
  readonly #request: HttpRequest;
  readonly #holdMs: number;

  /** `deadlineMs` limits requests that a member can answer at once, and `waitMs` those for which it must wait. */
  constructor(endpoint: Endpoint, signal: Signal, deadlineMs: number, waitMs: number) {
    this.signal = signal;
    this.endpoint = endpoint;
    this.#request = { signal, deadlineMs, bytesMax: ANSWER_BYTES_MAX };
    this.#holdMs = Math.ceil(Math.min(waitMs, HOLD_MS_MAX));
  }

  /** Fetches the member's unverified description of itself, such as its epoch, from the route `/`. */
  async offer(): Promise<Readonly<Record<string, unknown>>> {
    const offer = Object(await this.endpoint.json('/', this.#request));
    if (Number.isInteger(offer.limits?.rate)) rates.set(this.endpoint, offer.limits.rate);
    return offer;
  }

  /** The most commands to send to the member in one list. */
  get listMax(): number {
    return Math.min(LIST_MAX, Math.max(LIST_MIN, rates.get(this.endpoint) ?? 0));
  }

  /** The epoch in which the member claims to be. */
  async epoch(): Promise<number> {
    const { epoch } = await this.offer();
    if (Number.isSafeInteger(epoch)) return epoch as number;
    throw foreign('it names no epoch');
  }

  /** Calls a route of a machine as a long poll: the member holds the request until it has an answer with a receipt. */
  async proven(
    path: string,
    query: Readonly<Record<string, string | number>>,
    request: HttpRequest = {},
  ): Promise<Readonly<Record<string, unknown>> & { readonly receipt: string }> {
    const answer = await this.held(path, query, request);
    const { receipt } = answer;
    if (typeof receipt === 'string') return { ...answer, receipt };
    throw foreign('it has no receipt');
  }

  /** Calls a route of a machine as a long poll, like `proven`, but accepts an answer without a receipt. */
  async held(
    path: string,
    query: Readonly<Record<string, string | number>>,
    request: HttpRequest = {},
  ): Promise<Readonly<Record<string, unknown>>> {
    const search = Object.entries({ ...query, timeout: `${this.#holdMs}ms` })
      .map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
      .join('&');
    const held = { ...this.#request, ...request, deadlineMs: this.#holdMs + TRAVEL_MS };
    const { endpoint } = this;
    const send = async (type: string): Promise<Readonly<Record<string, unknown>>> =>
      Object(
        await endpoint.json(
          `${path}?${search}`,
          held.body ? { ...held, headers: { 'content-type': type } } : held,
        ),
      );
    if (!held.body || !isBrowser()) return send(JSON_TYPE);
    const type = bodyTypes.get(endpoint) ?? TEXT_TYPE;
    return send(type).catch(async (error: HttpError) => {
      // A page cannot read a refusal that lacks CORS headers, so that looks like a failure of the network.
      const isRefused = [403, 406, 415].includes(error.response?.status ?? 0) && !isOfMember(error);
      if (!isRefused && error.failure !== 'unreachable') throw error;
      const other = type === TEXT_TYPE ? JSON_TYPE : TEXT_TYPE;
      const answer = await send(other);
      bodyTypes.set(endpoint, other);
      return answer;
    });
  }

  /**
   * Fetches a file of the record. The result is undefined only if the member itself reports the file missing, not for a
   * proxy's 404.
   */
  readonly file: FetchPath = async (path) => {
    try {
      const request = { ...this.#request, bytesMax: fileBytesMax(path) };
      const answer = await this.endpoint.bytes(`/v1/record/${path}`, request);
      if (isPage(answer)) throw foreign('it is a web page');
      // No file of the record is empty, and a proxy's JSON in place of a tile would be mistaken for a damaged tile.
      const isJson = /json/i.test(answer.headers.get('content-type') ?? '');
      if (answer.bytes.length === 0 || (isJson && /^(tile|payloads)\//.test(path)))
        throw foreign('it is not a file of the record');
      return answer.bytes;
    } catch (error) {
      if (error instanceof HttpError && error.response?.status === 404 && isOfMember(error)) return undefined;
      throw error;
    }
  };
}

/** The facts about a request that `missOf` needs to classify an error. */
export interface Circumstances {
  /** The kind of fault for a member that does not answer in time. */
  readonly silence: FaultKind;
  /** True if the machine is known to exist, so that a member without it is probably starting. */
  readonly isMachineKnown: boolean;
}

/**
 * Classifies the error of an attempt. Only a well-formed answer that does not verify counts as a lie. Anything else may
 * be caused by a proxy, a captive portal or the platform, and is retried.
 */
export function missOf(error: unknown, circumstances: Circumstances): Miss {
  if (error instanceof Miss) return error;
  if (error instanceof HttpError) return missOfRequest(error, circumstances);
  const message = String((error as Error | undefined)?.message);
  if (!(error instanceof ProofError))
    return error instanceof QuorumcastError ? foreign(message) : new Miss('unreachable', message);
  const { reason } = error;
  if (reason === 'malformed') return foreign(message);
  // Members sign an epoch's handover only just after the epoch has changed, so a missing file may appear soon. Retry.
  if (reason === 'missing') return new Miss('withheld', message);
  // These reasons do not show that the member lied: the user's digest or URL, for example, may be wrong.
  const isExcusable = reason === 'other-record' || reason === 'unknown-version' || reason === 'recovered';
  return new Miss(isExcusable ? 'withheld' : 'lied', message, true, error);
}

function missOfRequest(error: HttpError, { silence, isMachineKnown }: Circumstances): Miss {
  const { failure, message, response } = error;
  const status = response?.status ?? 0;
  if (failure === 'unreachable') return new Miss('unreachable', message);
  if (failure === 'garbled') return foreign('it is not valid JSON');
  if (failure === 'too-long')
    return response && isPage(response) ? foreign('it is a web page') : new Miss('flooded', message, true);
  if (failure !== 'status' || status === 408 || status === 504)
    return new Miss(silence, message, false, error);
  if (status === 429 || status >= 500) return new Miss('busy', message, false, error);
  if (isOfMember(error)) return new Miss('withheld', message, status !== 404 || !isMachineKnown);
  // A browser gives a redirect the status 0.
  return foreign(status < 400 ? 'it is a redirect, and those are not followed' : `HTTP ${status}`);
}

export function foreign(why: string): Miss {
  return new Miss('unreachable', `the response does not come from a member: ${why}`);
}

/** Copies a result or a value from a member's answer. @throws Miss if no machine could have produced it */
export function claimed(value: unknown): unknown {
  try {
    return value === undefined ? undefined : copyOf(value);
  } catch (error) {
    throw new Miss('lied', (error as Error).message, true);
  }
}

function isOfMember({ problem }: HttpError): boolean {
  return problem?.code.startsWith('ERR_') === true;
}

function isPage({ headers }: Pick<FetchResponse, 'headers'>): boolean {
  return /^text\/html/i.test(headers.get('content-type') ?? '');
}

/** Builds a request for `Source.held` with a value, or with its JSON. */
export function posting(value: object | string): HttpRequest {
  const body = typeof value === 'string' ? value : JSON.stringify(value);
  return { method: 'POST', body };
}
