import type { IncomingMessage, ServerResponse } from 'node:http';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { isOwn } from '../guard.ts';
import type { HardenedResponse } from '../hardened-response.ts';
import { HttpProblem } from '../problem.ts';

/** Which web pages may use the public listener. It has no cookies, so a page gains nothing that a program would lack. */
export class Cors {
  readonly #origins: ReadonlySet<string>;

  /**
   * `origins`: such as `https://shop.example`, `capacitor://localhost`, `http://localhost:*` for any port,
   * `moz-extension://*` for any host of a scheme that is not the web's, or `*`.
   * @throws QuorumcastError ERR_CONFIG
   */
  constructor(origins: readonly string[]) {
    this.#origins = new Set(origins.map(normalOrigin));
  }

  /** Adds the headers that let an allowed page read the answer. Returns the refusal for other pages. */
  allow(
    { headers: { origin, host = '' }, method }: IncomingMessage,
    outgoing: ServerResponse,
  ): HttpProblem | undefined {
    (outgoing as HardenedResponse).varies = 'Origin';
    if (origin === undefined) return undefined;
    const isAny = this.#origins.has('*');
    if (!(isAny || this.#isNamed(origin) || isOwn(origin, host)))
      return new HttpProblem(403, `pages of ${origin.slice(0, 256)} may not use this server`, {
        code: 'ERR_FORBIDDEN',
        hint: 'its operator can add them with --public-origins',
      });
    outgoing.setHeader('Access-Control-Allow-Origin', isAny ? '*' : origin);
    outgoing.setHeader('Access-Control-Expose-Headers', 'Retry-After');
    if (method !== 'OPTIONS') return undefined;
    outgoing.setHeader('Access-Control-Allow-Methods', 'GET, POST');
    outgoing.setHeader('Access-Control-Allow-Headers', 'Content-Type');
    outgoing.setHeader('Access-Control-Max-Age', '7200');
    return undefined;
  }

  #isNamed(given: string): boolean {
    // Safari writes the ids of extensions in capitals.
    const origin = given.toLowerCase();
    const patterns = [origin, `${origin.replace(/:\d+$/, '')}:*`, origin.replace(/:\/\/.+$/, '://*')];
    return patterns.some((pattern) => this.#origins.has(pattern));
  }
}

/** Apps and extensions have schemes of their own. `URL` gives all of those the origin "null". */
const APP_ORIGIN = /^(?!https?:|file:)[a-z][a-z0-9+.-]*:\/\/(?:\*|[a-z0-9._-]+(?::(?:\d{1,5}|\*))?)(?=\/?$)/i;

function normalOrigin(given: string): string {
  if (given === '*') return given;
  const [app] = APP_ORIGIN.exec(given) ?? [];
  if (app !== undefined) return app.toLowerCase();
  const base = given.replace(/:\*$/, '');
  const url = /^https?:\/\/[^/*?#@]+\/?$/i.test(base) && URL.canParse(base) ? new URL(base) : undefined;
  if (url !== undefined) return base === given ? url.origin : `${url.origin}:*`;
  throw new QuorumcastError('ERR_CONFIG', `"${given}" is not the origin of a web page or an app`, {
    hint: 'write for example https://shop.example, capacitor://localhost, http://localhost:* for any port, or * for all pages',
  });
}
