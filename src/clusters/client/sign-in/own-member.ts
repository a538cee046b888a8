import { HASHING } from '#runtime-crypto';
import { visible } from '../../../base/visible.ts';
import type { ClientKey } from '../../../keys/key.ts';
import { signWith } from '../../../keys/sign.ts';
import { isProviderUrl, signInBytes } from '../../../proof/sign-in.ts';
import { PSEUDONYM_PATTERN } from '../../machine/users/terms.ts';
import { Endpoint, type Fetch, type HttpError, type HttpRequest } from '../requests/endpoint.ts';
import { posting } from '../source.ts';
import { SignInError } from './error.ts';
import type { Provider } from './login.ts';

const LIMITS = { deadlineMs: 25_000, bytesMax: 16_384 };
/** A little longer than a member waits between two downloads of its provider's keys. */
const RETRY_MS = 5_500;

/** The member of the user's own organisation. No other member ever gets the token. */
export class OwnMember {
  readonly name: string;
  readonly #url: string;
  readonly #endpoint: Endpoint;

  constructor(name: string, url: string, machine: string, fetch: Fetch | undefined) {
    this.name = name;
    this.#url = url;
    this.#endpoint = new Endpoint(`${url.replace(/\/$/, '')}/v1/machines/${machine}/sign-in`, { fetch });
  }

  /** @throws SignInError */
  async provider(): Promise<Provider> {
    const { member, issuer, audience, scopes, clientSecret, maxAuthAgeSeconds } = await this.#ask({});
    if (member !== this.name) throw this.#failed(`its URL leads to ${wordsOf(member)}`, false, CHECK_OPTIONS);
    if (!isProviderUrl(issuer) || typeof audience !== 'string' || !Array.isArray(scopes))
      throw this.#failed('it names no valid provider', false);
    return {
      issuer,
      audience,
      scopes,
      clientSecret: typeof clientSecret === 'string' ? clientSecret : undefined,
      maxAuthAgeSeconds: typeof maxAuthAgeSeconds === 'number' ? maxAuthAgeSeconds : undefined,
    };
  }

  /** Resolves to the user's pseudonym once the member has vouched for the key. @throws SignInError */
  async vouch(token: string, key: ClientKey, salt: string): Promise<string> {
    const signature = await signWith(key, signInBytes(HASHING.sha256, token));
    const request = posting({ token, client: key.publicKey, salt, signature });
    const { user } = await this.#ask(request).catch(async (error: SignInError) => {
      if (!error.retryable) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      return this.#ask(request);
    });
    if (typeof user === 'string' && PSEUDONYM_PATTERN.test(user)) return user;
    throw this.#failed('it names no user', false);
  }

  async #ask(request: HttpRequest): Promise<Readonly<Record<string, unknown>>> {
    const answer = await this.#endpoint
      .json('', { ...request, ...LIMITS, accept: [403, 503] })
      .catch(({ failure, message, problem, response }: HttpError) => {
        if (response?.status === 413)
          throw new SignInError('token', "the provider's token is too long", { hint: TOO_LONG });
        const retryable = problem?.retryable ?? true;
        if (failure === 'garbled' || response?.status === 404)
          throw this.#failed(wordsOf(message), retryable, CHECK_OPTIONS);
        throw this.#failed(wordsOf(message), retryable);
      });
    const { reason, detail, hint, retryable } = Object(answer);
    if (detail === undefined) return Object(answer);
    if (typeof reason !== 'string') throw this.#failed(wordsOf(detail), retryable === true);
    throw new SignInError(wordsOf(reason), wordsOf(detail), {
      hint: wordsOf(hint),
      retryable: retryable === true,
    });
  }

  /** A browser does not tell a page whether the member is down or has refused its origin. */
  #failed(
    cause: string,
    retryable: boolean,
    hint = `only this member can; its public listener ${this.#url} must be up, and have this page's origin in public.origins`,
  ): SignInError {
    return new SignInError('member', `the member ${this.name} cannot sign you in: ${cause}`, {
      hint,
      retryable,
    });
  }
}

const CHECK_OPTIONS = 'check the options member, memberUrl and machine';
const TOO_LONG = 'let the provider put fewer groups into it';

function wordsOf(text: unknown): string {
  return visible(String(text).slice(0, 512));
}
