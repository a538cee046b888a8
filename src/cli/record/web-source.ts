// Reads a record over HTTP, from a member or from any host of static files.
import { bytesEqual } from '../../base/bytes.ts';
import { reasonOf } from '../../base/reason.ts';
import { visible } from '../../base/visible.ts';
import { Endpoint, HttpError } from '../../clusters/client/requests/endpoint.ts';
import { pause } from '../../clusters/client/requests/pause.ts';
import { ProofError } from '../../proof/error.ts';
import { CONTENTS_PATH, fileBytesMax, parseLongPayloadPath } from '../../proof/layout.ts';
import type { FetchPath } from '../../proof/reader.ts';
import { interrupted } from '../http/http-client.ts';
import { CommandError, usage } from '../shell/command-error.ts';

/** The path under which a node serves the same files that an exported folder holds. */
export const RECORD_ROUTE = '/v1/record/';

/** The path of a member's machine API, relative to `RECORD_ROUTE`. An export has no such files. */
export const MACHINES_PATH = '../machines/';

const TIMEOUT_MS = 120_000;
/** The minimum pause after a 429 or 503, also used if the response has no Retry-After. */
const PAUSE_MS = 1_000;
/** No record contains this file, so requesting it shows how the host reports a missing file. */
const ABSENT_PATH = 'no-such-file';

/** Options of `WebSource`. */
export interface WebSourceOptions {
  readonly token: string | undefined;
  /** The timeout for one file, including all pauses that the server asks for. */
  readonly timeoutMs: number | undefined;
  readonly signal: AbortSignal;
}

/** A file, or the status 403, 404 or 410. */
interface Reply {
  readonly status: number;
  readonly bytes: Uint8Array;
}

/** The files under a URL, which is that of an exported folder or of a member. It pauses when the server asks for that. */
export class WebSource {
  readonly #options: WebSourceOptions;
  readonly #base: URL;
  /** The URL of the folder that holds the record's table of contents (`CONTENTS_PATH`), once that file is found. */
  #folder: URL | undefined;
  #absent: Reply | undefined;
  /** No request is sent before this time. The pause applies to all files, because rate limits are per client address. */
  #pausedUntilMs = 0;

  /** @throws CommandError */
  constructor(text: string, options: WebSourceOptions) {
    const url = URL.canParse(text) ? new URL(text) : undefined;
    if (url === undefined || url.search !== '' || url.username !== '' || url.password !== '')
      throw usage(
        'this is not a valid folder URL',
        'write it without a query and a password; --token-file gives a token',
      );
    url.pathname = url.pathname.replace(/\/*$/, '/');
    this.#base = url;
    this.#options = options;
  }

  /** @throws CommandError, ProofError */
  readonly read: FetchPath = async (path) => {
    this.#folder ??= await this.#findFolder();
    if (this.#folder === undefined) return undefined;
    if (path.startsWith(MACHINES_PATH) && !this.#folder.pathname.endsWith(RECORD_ROUTE)) return undefined;
    const url = new URL(path, this.#folder);
    const reply = await this.#get(url, fileBytesMax(path));
    if (reply.status === 200 && !isPage(reply)) return reply.bytes;
    if (reply.status !== 200 && reply.status !== 403) return undefined;
    // Compare with the response for a file that cannot exist: storage buckets answer 403 for a missing file, and hosts
    // of single-page apps send their front page.
    this.#absent ??= await this.#get(new URL(ABSENT_PATH, this.#folder), fileBytesMax(ABSENT_PATH));
    if (reply.status === 403) {
      if (this.#absent.status === 403) return undefined;
      throw refusal(url, 403, null);
    }
    // Only a payload can legitimately be an HTML page.
    const isPayload =
      parseLongPayloadPath(path) !== undefined && !bytesEqual(reply.bytes, this.#absent.bytes);
    return isPage(this.#absent) && !isPayload ? undefined : reply.bytes;
  };

  async #findFolder(): Promise<URL | undefined> {
    let forbidden: URL | undefined;
    for (const folder of [this.#base, new URL(`.${RECORD_ROUTE}`, this.#base)]) {
      const url = new URL(CONTENTS_PATH, folder);
      const reply = await this.#get(url, fileBytesMax(CONTENTS_PATH));
      if (reply.status === 200 && !isPage(reply)) return folder;
      if (reply.status === 403) forbidden ??= url;
    }
    if (forbidden === undefined) return undefined;
    throw refusal(forbidden, 403, null);
  }

  async #get(url: URL, bytesMax: number): Promise<Reply> {
    const { token, signal, timeoutMs = TIMEOUT_MS } = this.#options;
    const endMs = performance.now() + timeoutMs;
    for (;;) {
      if (this.#pausedUntilMs >= endMs) throw tooBusy(url, this.#pausedUntilMs - performance.now());
      const waitMs = this.#pausedUntilMs - performance.now();
      if (waitMs > 0) await pause(waitMs, signal);
      try {
        const deadlineMs = Math.max(1, Math.ceil(endMs - performance.now()));
        const request = { signal, bytesMax, deadlineMs, accept: [403, 404, 410] };
        const reply = await new Endpoint(url.href, { token }).bytes('', request);
        if (reply.status === 200 || reply.status > 400) return reply;
        throw refusal(url, reply.status, null);
      } catch (error) {
        if (!(error instanceof HttpError)) throw error;
        const { response } = error;
        if (response?.status !== 429 && response?.status !== 503) throw failure(url, error, bytesMax);
        const untilMs = performance.now() + pauseOf(response.headers.get('retry-after'));
        this.#pausedUntilMs = Math.max(this.#pausedUntilMs, untilMs);
      }
    }
  }
}

/** `Retry-After` is a number of seconds or a date. [RFC 9110, 10.2.3] */
function pauseOf(retryAfter: string | null): number {
  const text = retryAfter?.trim() ?? '';
  const ms = /^\d+$/.test(text) ? 1_000 * Number(text) : Date.parse(text) - Date.now();
  // Cap the pause, so that one absurd Retry-After cannot stall `audit --follow` for ever.
  return ms > PAUSE_MS ? Math.min(ms, 3_600_000) : PAUSE_MS;
}

function isPage({ status, bytes }: Reply): boolean {
  return (
    status === 200 &&
    /^\s*<(?:!doctype|!--|html|head)/i.test(new TextDecoder().decode(bytes.subarray(0, 256)))
  );
}

export function tooLarge(name: string, bytesMax: number): ProofError {
  return new ProofError(
    'too-large',
    `${name} is longer than ${bytesMax} bytes, the limit for this kind of file`,
  );
}

function tooBusy(url: URL, pauseMs: number): CommandError {
  return new CommandError(
    'ERR_UNREACHABLE',
    `${url.origin} asks for a longer wait than the timeout for one file allows`,
    {
      hint: `it is busy or limits requests: try again in ${Math.ceil(pauseMs / 1_000)} s, and an audit resumes where it stopped`,
      retryable: true,
    },
  );
}

function failure(url: URL, error: HttpError, bytesMax: number): Error {
  const { response, cause } = error;
  if (error.failure === 'aborted') return interrupted();
  if (error.failure === 'too-long') return tooLarge(url.href, bytesMax);
  if (response !== undefined) return refusal(url, response.status, response.headers.get('location'));
  return new CommandError('ERR_UNREACHABLE', `${url.href} cannot be fetched: ${reasonOf(cause ?? error)}`, {
    hint:
      error.failure === 'silent'
        ? 'try again; on a slow connection give `record audit` a longer --timeout'
        : 'check the URL',
    retryable: true,
    cause: error,
  });
}

function refusal(url: URL, status: number, location: string | null): CommandError {
  const hints: Partial<Record<number, string>> = {
    400: 'a member returns this status if its cluster has no record',
    401: 'name the token with --token-file',
    403: 'check the URL, and that the server allows reading this file',
  };
  return new CommandError(
    status === 401 || status === 403 ? 'ERR_FORBIDDEN' : 'ERR_UNREACHABLE',
    `${url.href} answers with status ${status}`,
    {
      hint:
        location === null
          ? (hints[status] ?? '')
          : `it points to ${visible(location)}: name that folder if you want it`,
      retryable: status >= 500,
    },
  );
}
