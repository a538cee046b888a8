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
  const names = Array.from(relays, (one, at) => namedRelay(one, at).name);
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
  const all = single === undefined ? [] : [checked(single(invitation.room + suffix), 'transport')];
  for (const [at, one] of (relays ?? []).map(namedRelay).entries())
    all.push(checked(one.transport(roomAt(one.name, invitation) + suffix), `relays[${at}].transport`));
  const [first, ...more] = all;
  return { transport: checked(first, 'transport'), moreTransports: relays && more };
}

function checked(transport: GroupTransport | undefined, option: string): GroupTransport {
  if (transport !== undefined && isTransport(transport)) return transport;
  throw invalid(`\`${option}\` must return an object with the functions \`send\` and \`listen\``);
}

function roomAt(name: string, { packetKey }: Invitation): string {
  return toHex(derive('relay-room', packetKey, encodeUtf8(name)).subarray(0, 16));
}

/** An error names the entry by its index, since a URL can contain a token. */
function namedRelay(given: string | NamedRelay, at: number): NamedRelay {
  const entry = `\`relays[${at}]\``;
  if (typeof given === 'string') {
    try {
      webSocketTransport(given);
    } catch (error) {
      const { message, hint } = error as QuorumcastError;
      throw invalid(`${entry}: ${message}`, hint);
    }
    const url = new URL(given);
    return { name: url.host + pathOf(url), transport: throughUrl(given) };
  }
  const hasName = typeof given?.name === 'string' && (bytesOfText(given.name)?.length ?? 0) > 0;
  if (hasName && typeof given.transport === 'function') return given;
  throw invalid(
    `${entry}: each of \`relays\` must be a URL as a text, or \`{ name, transport }\` with a text and a function`,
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
