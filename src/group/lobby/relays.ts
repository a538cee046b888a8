/**
 * Turns the options `relay`, `transport` and `relays` of a lobby into transports.
 *
 * Invariant: no relay can compute the rooms at another, and so fill them. See `docs/reference/formats/lobby.md`.
 */

import { toHex } from '../../base/bytes.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { bytesOfText } from '../../node/calls/text.ts';
import type { GroupTransport } from '../member/transport.ts';
import { isTransport, TRANSPORTS_MAX, type TransportOptions } from '../transports/combine.ts';
import { webSocketTransport } from '../transports/web-socket.ts';
import { derive, type Invitation } from './invitation.ts';
import type { LobbyOptions } from './types.ts';

type NamedRelay = Exclude<NonNullable<LobbyOptions['relays']>[number], string>;

/** @throws QuorumcastError ERR_CONFIG */
export function checkRelays({ relay, transport, relays }: LobbyOptions): void {
  const singles = [relay, transport].filter((one) => one !== undefined).length;
  if (singles === 2 || (singles === 0 && relays === undefined))
    throw invalid('give either `relay` or `transport`', 'several relays go into the list `relays`');
  if ('renew' in Object(relay)) throw invalid('`relay` must be a URL', 'use `transport` to renew a token');
  if (relay !== undefined) webSocketTransport(String(relay));
  if (relays === undefined) return;
  if (!Array.isArray(relays) || relays.length === 0)
    throw invalid('`relays` must be a list of at least one relay');
  if (singles + relays.length > TRANSPORTS_MAX)
    throw invalid(`a lobby can use at most ${TRANSPORTS_MAX} relays, not ${singles + relays.length}`);
  const names = Array.from(relays, (one) => namedRelay(one).name);
  const second = names.findIndex((name, at) => names.indexOf(name) < at);
  if (second >= 0)
    throw invalid(
      `\`relays[${second}]\` has the same name as an earlier entry`,
      'the name of a URL is its host, port and path; `{ name, transport }` gives a relay another',
    );
}

/** Makes new transports for the lobby's rooms or, without a suffix, for those of its group. */
export function transportsFor(
  { relay, transport, relays }: LobbyOptions,
  invitation: Invitation,
  suffix: '' | '-lobby',
): TransportOptions {
  const single = relay === undefined ? transport : throughUrl(relay);
  const all = single === undefined ? [] : [single(invitation.room + suffix)];
  for (const one of (relays ?? []).map(namedRelay))
    all.push(one.transport(roomAt(one.name, invitation) + suffix));
  const [first, ...more] = all;
  if (first === undefined || !all.every(isTransport))
    throw invalid('`transport` must return an object with the functions `send` and `listen`');
  return { transport: first, moreTransports: relays && more };
}

function roomAt(name: string, { packetKey }: Invitation): string {
  return toHex(derive('relay-room', packetKey, encodeUtf8(name)).subarray(0, 16));
}

function namedRelay(given: string | NamedRelay): NamedRelay {
  if (typeof given === 'string') {
    webSocketTransport(given);
    const url = new URL(given);
    return { name: url.host + pathOf(url), transport: throughUrl(given) };
  }
  const hasName = typeof given?.name === 'string' && (bytesOfText(given.name)?.length ?? 0) > 0;
  if (hasName && typeof given.transport === 'function') return given;
  throw invalid(
    'each of `relays` must be a URL as a text, or `{ name, transport }` with a text and a function',
  );
}

function throughUrl(relay: string): (room: string) => GroupTransport {
  return (room) => {
    const url = new URL(relay);
    url.pathname = `${pathOf(url)}/${room}`;
    return webSocketTransport(url);
  };
}

function pathOf({ pathname }: URL): string {
  return pathname.replace(/\/$/, '');
}

function invalid(message: string, hint = ''): QuorumcastError {
  return new QuorumcastError('ERR_CONFIG', message, { hint });
}
