// Which token a command sends to which address. A member's own token goes only to the listener that has made it.

import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Fetch } from '../../clusters/client/requests/endpoint.ts';
import { findOwnToken, listenerOf } from '../../clusters/server/own-token.ts';
import { nodeFetch } from './node-fetch.ts';

/** Reads the present token, which changes when its member restarts. With `url`, it looks further for one that may go there. */
export type TokenSource = (url?: string) => Promise<string | undefined>;

/** The own token of the member in `dataDir`. One that was started with `--data-dir` may be in a folder beside that. */
export function ownTokenNear(dataDir: string): TokenSource {
  return async (url) => {
    const expected = await findOwnToken(dataDir);
    if (url === undefined || addressed(url, expected).token !== undefined) return expected;
    const parent = dirname(dataDir);
    for (const name of await readdir(parent).catch(() => [])) {
      const { token } = addressed(url, await findOwnToken(join(parent, name)));
      if (token !== undefined) return token;
    }
    return undefined;
  };
}

/** Converts an address to listen on into one to connect to: 0.0.0.0 and [::] include loopback. */
export function reachableFrom(listen: string): string {
  return `http://${listen.replace(/^(0\.0\.0\.0|\[::\]):/, '127.0.0.1:')}`;
}

/** The origin of the listener that has made a token; undefined for a token that an operator has configured. */
export function originOf(token: string | undefined): string | undefined {
  const listener = token === undefined ? undefined : listenerOf(token);
  return listener === undefined ? undefined : new URL(reachableFrom(listener)).origin;
}

/**
 * Where to send a request for `url`, and the token if it may go there. `localhost` stands for two addresses, and another program
 * may listen on the other one. So it is replaced by the address of the token's listener.
 */
export function addressed(
  url: string,
  token: string | undefined,
): { readonly url: string; readonly token: string | undefined } {
  const own = originOf(token);
  if (own === undefined) return { url, token };
  const { origin } = new URL(url);
  if (origin === own) return { url, token };
  const byName = new URL(own);
  byName.hostname = 'localhost';
  return origin === byName.origin ? { url: url.replace(origin, own), token } : { url, token: undefined };
}

/** Sends requests with the token. One that is refused for its token is repeated once, if the source has another by then. */
export function fetchWithToken(source: TokenSource): Fetch {
  let known: string | undefined;
  return async (target, init) => {
    const send = (given: string | undefined): ReturnType<Fetch> => {
      // A request that begins after the abort would never hear of it.
      if (init.signal.aborted) return Promise.reject(init.signal.reason);
      const { url, token } = addressed(target, given);
      const headers = { ...init.headers, ...(token !== undefined && { authorization: `Bearer ${token}` }) };
      return nodeFetch(url, { ...init, headers }).catch((error: unknown) => {
        // The member may be down, and another program may take its port.
        known = undefined;
        throw error;
      });
    };
    known ??= await source();
    const sent = known;
    const answer = await send(sent);
    if (answer.status !== 401) return answer;
    known = await source(target);
    if (known === undefined || known === sent) return answer;
    const unread = answer.body?.getReader();
    while (unread !== undefined && (await unread.read()).done !== true);
    return send(known);
  };
}
