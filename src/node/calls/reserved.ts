import { concatBytes, copyBytes, toHex } from '../../base/bytes.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';

/** The messages of `transact` machines and the decisions of votes begin with this. No UTF-8 contains its first byte. */
export const RESERVED_PREFIX: Uint8Array = Uint8Array.of(0xff, 0x71, 0x75, 0x6f, 0x72, 0x75, 0x6d, 0xfe);

const OF_MACHINES = new WeakSet<Uint8Array>();

/** Allows this very array to be broadcast although it has the prefix. Bytes that come from outside are never the same array. */
export function allowReserved(message: Uint8Array): Uint8Array {
  OF_MACHINES.add(message);
  return message;
}

/** Keeps an application from relaying its users' bytes as a command of this member. @throws QuorumcastError ERR_USAGE */
export function checkNotReserved(message: Uint8Array): Uint8Array {
  if (message[0] !== 0xff || !RESERVED_PREFIX.every((byte, i) => message[i] === byte)) return message;
  if (OF_MACHINES.has(message)) return message;
  throw new QuorumcastError(
    'ERR_USAGE',
    'the message begins with the eight bytes that are reserved for state machines',
    {
      hint: 'send commands with `submit`; put a byte of your own before foreign data',
    },
  );
}

/** Copies a message that waits. The copy may be broadcast if the message may. */
export function copyOfMessage(message: Uint8Array): Uint8Array {
  return OF_MACHINES.has(message) ? allowReserved(copyBytes(message)) : copyBytes(message);
}

/** The prefix, a format that no machine has, and the version. */
const DECISION_HEAD = Uint8Array.of(...RESERVED_PREFIX, 0x80, 1);
const DIGEST_BYTES = 32;

/** The message that calls the proposal with this digest the winner. */
export function decisionMessage(digest: Uint8Array): Uint8Array {
  return concatBytes(DECISION_HEAD, digest);
}

/** The digest in such a message, in hex; undefined for any other payload. */
export function decisionIn(payload: Uint8Array): string | undefined {
  const { length } = DECISION_HEAD;
  const isOne =
    payload.length === length + DIGEST_BYTES && DECISION_HEAD.every((byte, i) => payload[i] === byte);
  return isOne ? toHex(payload.subarray(length)) : undefined;
}
