import { concatBytes, copyBytes, toHex } from '../../base/bytes.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';

/**
 * The prefix of internal messages: commands of `transact` machines and results of membership votes. Its first
 * byte never occurs in UTF-8.
 */
export const RESERVED_PREFIX: Uint8Array = Uint8Array.of(0xff, 0x71, 0x75, 0x6f, 0x72, 0x75, 0x6d, 0xfe);

const OF_MACHINES = new WeakSet<Uint8Array>();

/**
 * Allows this array, by identity, to be broadcast despite the reserved prefix. Bytes from an application are
 * never the same array.
 */
export function allowReserved(message: Uint8Array): Uint8Array {
  OF_MACHINES.add(message);
  return message;
}

export function isOfMachine(message: Uint8Array): boolean {
  return OF_MACHINES.has(message);
}

/** Keeps an application from relaying its users' bytes as a command of this member. @throws QuorumcastError ERR_USAGE */
export function checkNotReserved(message: Uint8Array): Uint8Array {
  if (message[0] !== 0xff || !RESERVED_PREFIX.every((byte, i) => message[i] === byte)) return message;
  if (OF_MACHINES.has(message)) return message;
  throw new QuorumcastError(
    'ERR_USAGE',
    'the message begins with the eight bytes that are reserved for state machines',
    {
      hint: 'send commands with `submit`; prefix untrusted data with a byte of your own',
    },
  );
}

/** Copies a message that has to wait, and carries over its permission to use the reserved prefix. */
export function copyOfMessage(message: Uint8Array): Uint8Array {
  return OF_MACHINES.has(message) ? allowReserved(copyBytes(message)) : copyBytes(message);
}

/** The header of a vote result: the reserved prefix, a format byte that no machine uses, and a version. */
const DECISION_HEAD = Uint8Array.of(...RESERVED_PREFIX, 0x80, 1);
const DIGEST_BYTES = 32;

/** Encodes the message that declares the proposal with this digest the winner of a membership vote. */
export function decisionMessage(digest: Uint8Array): Uint8Array {
  return concatBytes(DECISION_HEAD, digest);
}

/** Decodes `decisionMessage`: returns the digest in hex, or undefined for any other payload. */
export function decisionIn(payload: Uint8Array): string | undefined {
  const { length } = DECISION_HEAD;
  const isOne =
    payload.length === length + DIGEST_BYTES && DECISION_HEAD.every((byte, i) => payload[i] === byte);
  return isOne ? toHex(payload.subarray(length)) : undefined;
}
