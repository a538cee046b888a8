import { hash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { headerValues } from './headers.ts';
import { HttpProblem } from './problem.ts';

/** Options that decide which clients may use this server. */
export interface GuardOptions {
  /** Allowed host names and bracketed addresses, lower case, without port. */
  readonly hosts: ReadonlySet<string>;
  /** Whether any IP address is allowed, too, because the server listens on all of them. */
  readonly anyAddress: boolean;
}

const PATH = /^(?:\/|(?:\/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)+)$/;

/** The beginning of an absolute request target, as sent through proxies (RFC 9112, section 3.2.2). */
const ABSOLUTE = /^https?:\/\/([^/?#]*)(.*)$/i;

/**
 * Refuses invalid requests before they are routed or read: from a page of another origin, for a foreign host name (DNS
 * rebinding), or with an ambiguous path. Reduces an absolute request target to its path.
 * @throws HttpProblem
 */
export function guard(incoming: IncomingMessage, options: GuardOptions): void {
  const targetHost = takeAbsoluteTarget(incoming);
  const given = targetHost === undefined ? headerValues(incoming, 'host') : [targetHost];
  // HTTP/1.0 has no Host header. Health checks use it, but browsers do not, so no page can have sent this.
  const host = incoming.httpVersion === '1.0' && given.length === 0 ? '' : requireHost(given, options);
  requireOwnOrigin(incoming, host);
  requirePlainTarget(incoming);
}

/** The checks of `guard` that also apply to the public listener. @throws HttpProblem */
export function requireTarget(incoming: IncomingMessage): void {
  takeAbsoluteTarget(incoming);
  requirePlainTarget(incoming);
}

/** An absolute target takes precedence over the Host header. Returns its host. */
function takeAbsoluteTarget(incoming: IncomingMessage): string | undefined {
  const match = ABSOLUTE.exec(incoming.url ?? '');
  if (match === null) return undefined;
  const [, host = '', rest = ''] = match;
  incoming.url = rest.startsWith('/') ? rest : `/${rest}`;
  incoming.headers.host = host;
  return host;
}

function requireHost(given: readonly string[], { hosts, anyAddress }: GuardOptions): string {
  const [host = ''] = given;
  const match = /^(\[[0-9a-f:.]{2,45}\]|[a-z0-9._-]{1,253})(?::[0-9]{1,5})?$/i.exec(host);
  if (given.length !== 1 || match === null) {
    throw new HttpProblem(400, 'a request needs exactly one Host header that names a host', {
      hint: 'ordinary HTTP clients send it by themselves',
    });
  }
  const name = (match[1] ?? '').toLowerCase().replace(/\.$/, '');
  const address = name.startsWith('[') ? name.slice(1, -1) : name;
  if (!hosts.has(name) && !(anyAddress && isIP(address) !== 0)) {
    throw new HttpProblem(421, `this server is not called "${name}", the name in the Host header`, {
      code: 'ERR_FORBIDDEN',
      hint: 'use localhost or the listen address, or add the name to the allowed hosts',
    });
  }
  return host;
}

function requireOwnOrigin({ headers }: IncomingMessage, host: string): void {
  const { origin } = headers;
  const foreign = origin !== undefined && !isOwn(origin, host);
  const crossSite = headers['sec-fetch-site'] === 'cross-site' && headers['sec-fetch-mode'] !== 'navigate';
  if (!foreign && !crossSite) return;
  throw new HttpProblem(403, `pages of ${origin ?? 'another site'} may not use this server`, {
    code: 'ERR_FORBIDDEN',
    hint: 'only pages from this server are allowed; programs send no Origin header',
  });
}

/** Whether a page of this origin came from the server with this Host header. */
export function isOwn(origin: string, host: string): boolean {
  const own = URL.canParse(`http://${host}`) ? new URL(`http://${host}`).host : undefined;
  if (!URL.canParse(origin)) return false;
  const url = new URL(origin);
  return (url.protocol === 'http:' || url.protocol === 'https:') && url.host === own;
}

function requirePlainTarget({ url: target = '', method }: IncomingMessage): void {
  // The target `*` means the whole server.
  if (target === '*' && method === 'OPTIONS') return;
  if (!target.startsWith('/')) {
    throw new HttpProblem(400, 'the request line must name a path of this server, beginning with "/"');
  }
  const [path = ''] = target.split('?', 1);
  // Refuse escapes, dot segments and other unusual spellings. No route needs them, and two spellings of one path invite
  // mistakes.
  if (!PATH.test(path)) throw notFound();
}

/** The response for an unknown path. */
export function notFound(): HttpProblem {
  return new HttpProblem(404, 'there is nothing under this path', {
    code: 'ERR_NOT_FOUND',
    hint: 'GET / lists the routes, GET /openapi.json describes them',
  });
}

/** The response to a request without a valid token. */
export function unauthorized(): HttpProblem {
  return new HttpProblem(401, 'the token is missing or wrong', {
    code: 'ERR_FORBIDDEN',
    hint: 'send "Authorization: Bearer TOKEN" with the token from http.tokenFile, or without that setting from http/token in the data directory',
    headers: { 'WWW-Authenticate': 'Bearer realm="quorumcast"' },
  });
}

/** Checks whether a request contains the token, in constant time. */
export class TokenCheck {
  /** Whether the listener makes its own token. */
  readonly isOwn: boolean;
  #expected: Buffer | undefined;

  /** Without a given token it accepts nothing, until `replace` sets the listener's own. */
  constructor(given: string | undefined) {
    this.isOwn = given === undefined;
    if (given !== undefined) this.replace(given);
  }

  /** Replaces the valid token. */
  replace(token: string): void {
    this.#expected = sha256(token);
  }

  accepts({ headers }: IncomingMessage): boolean {
    const given = /^Bearer +([^\s]+) *$/i.exec(headers.authorization ?? '')?.[1];
    return (
      given !== undefined && this.#expected !== undefined && timingSafeEqual(sha256(given), this.#expected)
    );
  }
}

function sha256(text: string): Buffer {
  return Buffer.from(hash('sha256', text, 'binary'), 'latin1');
}
