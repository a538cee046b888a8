import { type IncomingMessage, ServerResponse } from 'node:http';

/** Headers of every response: forbid caching, framing, scripts and content sniffing. */
export const SECURITY_HEADERS: Readonly<Record<string, string>> = {
  'Cache-Control': 'no-store',
  'Content-Security-Policy': "default-src 'none'; frame-ancestors 'none'",
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
  'X-Frame-Options': 'DENY',
};

const ENTRIES = Object.entries(SECURITY_HEADERS);
/** A flat list of alternating header names and values. */
const SECURITY_LIST = ENTRIES.flat();

/** A response that gets each security header which its handler does not set. Node calls `writeHead` for implicit headers, too. */
export class HardenedResponse<
  Request extends IncomingMessage = IncomingMessage,
> extends ServerResponse<Request> {
  /** The value of the header `Vary`. Setting it here instead of with `setHeader` keeps `writeJson` fast. */
  varies: string | undefined;

  override writeHead(...args: unknown[]): this {
    if (this.varies !== undefined && !this.hasHeader('Vary')) this.setHeader('Vary', this.varies);
    for (const [name, value] of ENTRIES) if (!this.hasHeader(name)) this.setHeader(name, value);
    return Reflect.apply(super.writeHead, this, args);
  }
}

/** Answers with status 200 and JSON of this length. Node writes a list of headers directly, whereas `setHeader` builds a table. */
export function writeJson(outgoing: ServerResponse, body: string, bytes: number): void {
  const headers = ['Content-Type', 'application/json', 'Content-Length', bytes];
  // A header that the handler has set takes precedence, so only a response without any can skip `HardenedResponse.writeHead`.
  if (outgoing.getHeaderNames().length > 0) outgoing.writeHead(200, headers);
  else {
    const { varies } = outgoing as HardenedResponse;
    if (varies !== undefined) headers.push('Vary', varies);
    ServerResponse.prototype.writeHead.call(outgoing, 200, [...SECURITY_LIST, ...headers]);
  }
  outgoing.end(body);
}
