// How participants learn each other's keys. The link holds the host's public key and a secret, in its fragment, which browsers send to no
// server. Guests announce their keys, and the host signs the list. The secret keeps the relay out; comparing the fingerprint of the list
// exposes a lying host, or a stranger who has got the link.
import { equalBytes } from '@noble/curves/utils.js';
import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, concatBytes, hexToBytes, randomBytes, utf8ToBytes } from '@noble/hashes/utils.js';
import { hashOf, isHex, parseJson, signStatement, verifyStatement } from './statements.mjs';

/** @typedef {{ size: number, threshold: number, host: string, secret: string }} Invitation */
/** @typedef {{ id: string, threshold: number, members: Record<string, string> }} Roster */

export const SIZE_MAX = 7;
const NAME = /^[a-z][a-z0-9-]{0,15}$/;
const TAG_BYTES = 32;
const PACKET_BYTES_MAX = 4_096;
const REPEAT_MS = 500;

/** Names such as `constructor` are refused, because names are the keys of plain objects. */
const isName = (name) => typeof name === 'string' && NAME.test(name) && !(name in {});

export function checkName(name) {
  if (isName(name)) return name;
  throw new RangeError('A name has up to 16 small letters, digits and hyphens, and begins with a letter.');
}

/** @returns {Invitation} */
export function invite(hostKey, size, threshold) {
  if (![size, threshold].every(Number.isInteger) || threshold < 2 || threshold > size || size > SIZE_MAX) {
    throw new RangeError(
      `A ceremony has 2 to ${SIZE_MAX} participants, and needs from 2 to all of them to sign.`,
    );
  }
  return { size, threshold, host: hostKey.publicKey, secret: bytesToHex(randomBytes(16)) };
}

export const encodeInvitation = ({ size, threshold, host, secret }) =>
  `1.${threshold}.${size}.${host}.${secret}`;

/** @returns {Invitation} */
export function decodeInvitation(text) {
  const [, threshold, size, host, secret] =
    /^1\.(\d)\.(\d)\.([0-9a-f]{64})\.([0-9a-f]{32})$/.exec(text) ?? [];
  if (secret === undefined) throw new RangeError('This link is incomplete. Ask the host for the whole link.');
  return { ...invite({ publicKey: host }, Number(size), Number(threshold)), secret };
}

/** The relay's room. It does not reveal the secret. */
export const roomOf = (invitation) => hashOf(['room', encodeInvitation(invitation)]).slice(0, 32);

/** 160 bits, so that a host cannot find two lists with one fingerprint. */
export const fingerprintOf = (roster) => roster.id.slice(0, 40).match(/.{5}/g).join(' ');

/** @param {[string, string][]} seats @returns {Roster} */
export function rosterOf(invitation, seats) {
  const sorted = seats.toSorted(([a], [b]) => (a < b ? -1 : 1));
  const id = hashOf(['roster', encodeInvitation(invitation), sorted]);
  return { id, threshold: invitation.threshold, members: Object.fromEntries(sorted) };
}

/**
 * Takes a seat, and calls `onSeats` with each longer list of `[name, publicKey]`. A guest is refused if the list has its name with another
 * key, or is complete without it. The host must stay until all guests have the complete list. Returns a function that leaves.
 * `onSeats` may return a promise: the host publishes a list only after that, so it can store the list first.
 */
export async function enterLobby({ invitation, name, key, transport, seats: known = [], onSeats }) {
  const context = encodeInvitation(invitation);
  const tagOf = (bytes) => hmac(sha256, hexToBytes(invitation.secret), bytes);
  const isHost = key.publicKey === invitation.host;
  let seats = known;

  async function packetOf(content) {
    const bytes = utf8ToBytes(JSON.stringify(await signStatement(context, name, key, content)));
    return concatBytes(tagOf(bytes), bytes);
  }

  /** What this participant repeats: a guest its request, the host the list. */
  let own = isHost ? undefined : await packetOf({ type: 'join', publicKey: key.publicKey });
  const announce = () => own && transport.send(isHost ? 'guests' : 'host', own);

  let published = Promise.resolve();
  function publish(list) {
    seats = list;
    published = published.then(async () => {
      await onSeats(list);
      own = await packetOf({ type: 'seats', seats: list });
      announce();
    });
    return published;
  }

  function asHost(statement, { type, publicKey }) {
    if (type !== 'join') return;
    const list = [...seats, [statement.from, publicKey]];
    if (isValidList(list, invitation) && verifyStatement(context, publicKey, statement)) void publish(list);
    else announce();
  }

  function asGuest(statement, { type, seats: list }) {
    if (type !== 'seats' || !isValidList(list, invitation) || list.length <= seats.length) return;
    if (!verifyStatement(context, invitation.host, statement)) return;
    seats = list;
    void onSeats(list);
  }

  if (isHost) await publish(seats.length > 0 ? seats : [[checkName(name), key.publicKey]]);
  const stop = transport.listen(
    (packet) => {
      const bytes = packet.subarray(TAG_BYTES);
      if (packet.length > PACKET_BYTES_MAX || !equalBytes(packet.subarray(0, TAG_BYTES), tagOf(bytes)))
        return;
      const statement = parseJson(bytes);
      if (typeof statement?.body !== 'string') return;
      (isHost ? asHost : asGuest)(statement, parseJson(statement.body) ?? {});
    },
    isHost ? 'host' : 'guests',
  );
  // The host only answers, so its tab may be hidden.
  const ask = () => isHost || seats.length === invitation.size || announce();
  const timer = setInterval(ask, REPEAT_MS);
  ask();
  return () => {
    clearInterval(timer);
    stop();
  };
}

function isValidList(list, { size, host }) {
  const isSeat = (seat) => Array.isArray(seat) && seat.length === 2 && isName(seat[0]) && isHex(seat[1], 32);
  if (!Array.isArray(list) || list.length > size || !list.every(isSeat)) return false;
  return list[0]?.[1] === host && new Set(list.flat()).size === 2 * list.length;
}
