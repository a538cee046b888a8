// What a client signs to submit a command to a state machine. src/clusters/machine/api/signed-commands.md gives the reasons.
import { concatBytes, fromHex, u64Bytes } from '../base/bytes.ts';
import type { Sha256 } from '../base/crypto/digest.ts';
import { UsageError } from '../base/quorumcast-error.ts';
import { encodeUtf8 } from '../base/utf8.ts';
import { type CommandSigner, sortedJson } from './outcome.ts';

/**
 * The longest lifetime of a signed command: when the command is applied, its expiry may be at most this far ahead of
 * the machine's agreed time.
 */
export const COMMAND_LIFE_MS_MAX = 600_000;
/** Members still provide the proof of a command's outcome for this long after the command has expired. */
export const COMMAND_GRACE_MS = 120_000;
/**
 * The limit on a client's command, in bytes of JSON. Rules cannot declare less than `declaredMin`, so clients send
 * commands up to that length without asking for the limit.
 */
export const COMMAND_LIMIT = { default: 8_192, declaredMin: 1_024, max: 65_536 } as const;

/** All that a client signs. */
export interface UnsignedCommand<Command = unknown> {
  /** The origin of the machine's outcome log, which names the cluster and the machine. */
  readonly log: string;
  /** The client's Ed25519 key: 64 hexadecimal digits, in lower case. */
  readonly client: string;
  /** 32 random hexadecimal digits, in lower case. */
  readonly id: string;
  /** The last agreed time at which the command may take effect, in milliseconds since 1970. */
  readonly expires: number;
  /** The version of the rules that the command is meant for. */
  readonly version: number;
  readonly command: Command;
}

/** A command that any member may relay. All of it is JSON. */
export interface SignedCommand<Command = unknown> extends UnsignedCommand<Command> {
  /** Ed25519 over `commandBytes`: 128 hexadecimal digits. */
  readonly signature: string;
}

const DOMAIN = encodeUtf8('quorumcast/command/1\0');

/** Returns the bytes that a client signs. @throws UsageError if a field is malformed */
export function commandBytes(sha256: Sha256, unsigned: UnsignedCommand): Uint8Array {
  const { log, command } = unsigned;
  if (typeof log !== 'string')
    throw new UsageError('"log" must be the origin of the outcome log, as a string');
  if (command === undefined) throw new UsageError('"command" is missing');
  return concatBytes(commandPrefix(sha256, log), signedFields(unsigned, sortedJson(command)));
}

/**
 * Returns the signed bytes that follow `commandPrefix`. `json` is the command's JSON.
 * @throws UsageError if a field is malformed
 */
export function signedFields({ client, id, expires, version }: CommandSigner, json: string): Uint8Array {
  if (!Number.isSafeInteger(expires) || expires < 0)
    throw new UsageError('"expires" must be a whole number of milliseconds since 1970');
  if (!Number.isInteger(version) || version < 1 || version > 0xffff)
    throw new UsageError('"version" must be a version number of the rules, at least 1');
  return concatBytes(
    hexField('client', client, 32),
    hexField('id', id, 16),
    u64Bytes(expires),
    Uint8Array.of(version >> 8, version),
    encodeUtf8(json),
  );
}

/**
 * Returns the prefix of the signed bytes that all commands for one outcome log share. It is not transmitted with a
 * command.
 */
export function commandPrefix(sha256: Sha256, log: string): Uint8Array {
  return concatBytes(DOMAIN, sha256(encodeUtf8(log)));
}

/**
 * Returns the bytes that a client signs to request the outcome of its command. A signature is needed because ids are
 * not secret: receipts contain them.
 * @throws UsageError if the id is malformed
 */
export function outcomeRequestBytes(sha256: Sha256, record: string, machine: string, id: string): Uint8Array {
  const place = sha256(encodeUtf8(`${record}/state/${machine}`));
  return concatBytes(encodeUtf8('quorumcast/outcome/1\0'), place, hexField('id', id, 16));
}

/** Decodes a field of a signed command. @throws UsageError */
export function hexField(name: string, text: unknown, length: number): Uint8Array {
  const isHex = typeof text === 'string' && text.length === 2 * length && /^[0-9a-f]*$/.test(text);
  const bytes = isHex ? fromHex(text) : undefined;
  if (bytes !== undefined) return bytes;
  throw new UsageError(`"${name}" must be ${2 * length} lower-case hexadecimal digits`);
}
