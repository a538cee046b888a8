/** The text of an invitation, and all that is derived from it. See `docs/reference/formats/lobby.md`. */

import { fromBase32, toBase32 } from '../../base/base32.ts';
import { bytesEqual, concatBytes, toHex } from '../../base/bytes.ts';
import { portableSha256 } from '../../base/crypto/digest.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { LobbyError } from './error.ts';

export const SECRET_BYTES = 16;
const VERSION = 1;
const CHECKSUM_BYTES = 6;
/** 55 bytes fill 88 characters exactly, so no character has bits that the checksum misses. */
const CHARACTERS = 88;
/** At how many words of a fragment an invitation may begin. */
const STARTS_MAX = 256;

export interface Invitation {
  /** The canonical text: lower-case letters and digits. */
  readonly text: string;
  /** The host's public key, hexadecimal. */
  readonly host: string;
  /** Binds signatures and the fingerprint to this lobby. */
  readonly id: Uint8Array;
  /** The key from which the key of each packet is derived. */
  readonly packetKey: Uint8Array;
  /** What the relay sees. It reveals nothing else of the invitation. */
  readonly room: string;
}

/** SHA-256 under a label. All parts but the last must have a fixed length. */
export function derive(label: string, ...parts: readonly Uint8Array[]): Uint8Array {
  return portableSha256(encodeUtf8(`quorumcast/lobby/1/${label}\0`), ...parts);
}

/** Base32 in lower case, without separators. */
export function compactBase32(bytes: Uint8Array): string {
  return toBase32(bytes).replaceAll('-', '').toLowerCase();
}

export function invitationOf(secret: Uint8Array, host: Uint8Array): Invitation {
  const body = concatBytes(Uint8Array.of(VERSION), secret, host);
  return {
    text: compactBase32(concatBytes(body, checksumOf(body))),
    host: toHex(host),
    id: derive('id', body),
    packetKey: derive('packets', body),
    room: toHex(derive('room', body).subarray(0, 16)),
  };
}

/**
 * Reads an invitation, alone or in the fragment of a link. Messengers and mail add punctuation, line breaks, invisible characters,
 * percent-encoding and parameters, so only letters and digits count. In a fragment it may follow a route or a parameter's name:
 * the checksum shows at which word it begins.
 * @throws LobbyError `damaged-link`
 */
export function parseInvitation(given: string): Invitation {
  const words = String(given)
    .replace(/^[^#]*#/, '')
    .replace(/%(?:25)*([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
    .match(/[0-9a-z]+/gi);
  // An invitation in the path or the query of a link has gone to the server, and must not be used.
  const body = firstBodyIn(words ?? [], String(given).includes('#') ? STARTS_MAX : 1);
  // The version and the secret are the first 28 characters.
  if (body === undefined)
    throw unusable(/^[^#]*%(?:25)*23[0-9a-z]{28}/i.test(String(given)) ? 'exposed' : 'cut');
  if (body[0] !== VERSION) throw unusable('later');
  return invitationOf(body.subarray(1, 1 + SECRET_BYTES), body.subarray(1 + SECRET_BYTES));
}

/** The `flaw` of a `damaged-link`, by which the screens choose their own words. */
export type LinkFlaw = 'cut' | 'exposed' | 'later';

function unusable(flaw: LinkFlaw): LobbyError {
  const message =
    flaw === 'later' ? 'this link is from a later version' : 'this link is damaged or incomplete';
  const hints = {
    cut: 'ask the host for the whole link',
    exposed: 'it may have shown its secret to the server: ask the host for a new invitation',
    later: 'reload this page, or update this program',
  };
  return Object.assign(new LobbyError('damaged-link', message, hints[flaw]), { flaw });
}

/** Returns the body of the first invitation with a valid checksum that begins at one of the first `starts` words. */
function firstBodyIn(words: readonly string[], starts: number): Uint8Array | undefined {
  let rest = words.join('');
  for (const { length } of words.slice(0, starts)) {
    if (rest.length < CHARACTERS) break;
    const bytes = fromBase32(rest.slice(0, CHARACTERS).toUpperCase()) ?? new Uint8Array(0);
    const body = bytes.subarray(0, -CHECKSUM_BYTES);
    if (bytesEqual(checksumOf(body), bytes.subarray(-CHECKSUM_BYTES))) return body;
    rest = rest.slice(length);
  }
  return undefined;
}

function checksumOf(body: Uint8Array): Uint8Array {
  return derive('checksum', body).subarray(0, CHECKSUM_BYTES);
}
