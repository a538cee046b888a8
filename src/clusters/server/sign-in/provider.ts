import { createLocalJWKSet, type JWTVerifyGetKey } from 'jose';
import * as oauth from 'oauth4webapi';
import { reasonOf } from '../../../base/reason.ts';
import { visible } from '../../../base/visible.ts';
import { monotonicMs } from '../../../host/platform/clock.ts';
import { isProviderUrl } from '../../../proof/sign-in.ts';
import { Endpoint, HttpError } from '../../client/requests/endpoint.ts';
import { SignInRefusal } from './refusal.ts';

/** The pause after each download of the keys, whether it has succeeded or not. */
const PAUSE_MS = 5_000;
/** A key that the provider has withdrawn is accepted for at most this long. */
const KEYS_AGE_MS = 600_000;
const DEADLINE_MS = 5_000;
const RESPONSE_BYTES_MAX = 262_144;

/** What a provider publishes. */
export interface Published {
  readonly metadata: oauth.AuthorizationServer;
  readonly keys: JWTVerifyGetKey;
  /** How far the provider's clock is ahead of this one; NaN if it sends no date. */
  readonly clockAheadMs: number;
}

/** Downloads a provider's metadata and keys. Follows no redirect. @throws SignInRefusal */
export async function downloadPublished(issuer: string, deadlineMs = DEADLINE_MS): Promise<Published> {
  const get = async (url: string): Promise<Response> => {
    const { bytes, headers } = await new Endpoint(url).bytes('', {
      deadlineMs,
      bytesMax: RESPONSE_BYTES_MAX,
    });
    return new Response(bytes, {
      headers: { 'content-type': 'application/json', date: headers.get('date') ?? '' },
    });
  };
  let what = 'its metadata';
  try {
    const url = new URL(issuer);
    const response = await oauth.discoveryRequest(url, {
      [oauth.customFetch]: get,
      // The settings allow HTTP only on this computer.
      [oauth.allowInsecureRequests]: true,
    });
    const clockAheadMs = Date.parse(response.headers.get('date') ?? '') - Date.now();
    const named: unknown = Object(await response.clone().json()).issuer;
    if (named !== issuer) throw new Error(`it names the issuer ${JSON.stringify(named)}`);
    const metadata = await oauth.processDiscoveryResponse(url, response);
    const { jwks_uri: keysUrl } = metadata;
    if (!isProviderUrl(keysUrl) || (url.protocol === 'https:' && !keysUrl.startsWith('https:')))
      throw new Error('its "jwks_uri" is not an https URL');
    what = 'its keys';
    const keys = createLocalJWKSet(Object(await (await get(keysUrl)).json()));
    return { metadata, keys, clockAheadMs };
  } catch (error) {
    const message = `the provider ${issuer} has not given ${what}: ${visible(causeOf(error).slice(0, 256))}`;
    const hint =
      'try again later; the operator can check signIn.issuer and the provider with `quorumcast doctor`';
    throw new SignInRefusal('provider', message, hint, true);
  }
}

function causeOf(error: unknown): string {
  if (error instanceof SyntaxError) return 'the response is not JSON';
  if (!(error instanceof HttpError)) return reasonOf(error);
  const status = error.response?.status ?? 0;
  if (error.failure !== 'status') return error.message;
  return status >= 300 && status < 400 ? `it redirects with HTTP ${status}` : `it answers HTTP ${status}`;
}

/**
 * The signing keys of a provider, downloaded when a token needs them. Whatever tokens strangers send, there is one download
 * at a time, and a pause after each. jose's own remote key set has no pause after a failure.
 */
export class ProviderKeys {
  readonly #download: () => Promise<Published>;
  readonly #nowMs: () => number;
  #known: { readonly keys: JWTVerifyGetKey; readonly atMs: number } | undefined;
  #last: Promise<JWTVerifyGetKey> | undefined;
  /** Infinite while a download is running. */
  #nextAtMs = Number.NEGATIVE_INFINITY;

  constructor(download: () => Promise<Published>, nowMs: () => number = monotonicMs) {
    this.#download = download;
    this.#nowMs = nowMs;
  }

  /** The keys, if they are recent. */
  get known(): JWTVerifyGetKey | undefined {
    const known = this.#known;
    return known !== undefined && this.#nowMs() - known.atMs < KEYS_AGE_MS ? known.keys : undefined;
  }

  /** Downloads the keys. During the pause it repeats the last outcome, and `isNew` is false. @throws SignInRefusal */
  async refresh(): Promise<{ readonly keys: JWTVerifyGetKey; readonly isNew: boolean }> {
    if (this.#last !== undefined && this.#nowMs() < this.#nextAtMs)
      return { keys: await this.#last, isNew: false };
    this.#nextAtMs = Number.POSITIVE_INFINITY;
    this.#last = this.#download()
      .then(({ keys }) => {
        this.#known = { keys, atMs: this.#nowMs() };
        return keys;
      })
      .finally(() => {
        this.#nextAtMs = this.#nowMs() + PAUSE_MS;
      });
    return { keys: await this.#last, isNew: true };
  }
}
