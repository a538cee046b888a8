// The layout of commands that clients have signed, inside a message of their relay.
import { ByteReader, ByteWriter } from '../../codec/index.ts';
import { SIGNATURE_BYTES } from '../../crypto/index.ts';
import { type CommandSigner, readSigner, SIGNER_BYTES } from '../../proof/index.ts';
import { VALUE_BYTES_MAX } from '../../state/index.ts';

/** One signed command as it travels. Its arrays are views of the message. */
export interface SignedPart {
  /** What its client has signed after `commandPrefix`: key, id, expiry, version and the command's JSON. */
  readonly bytes: Uint8Array;
  readonly signature: Uint8Array;
}

/** A signed command whose fields are read. Its signature is not verified yet. */
export interface Signed extends SignedPart, CommandSigner {}

/** Returns a command as one element of a list. */
export function encodeSignedPart({ bytes, signature }: SignedPart): Uint8Array {
  return new ByteWriter(4 + bytes.length + SIGNATURE_BYTES)
    .u32(bytes.length - SIGNER_BYTES)
    .raw(bytes)
    .raw(signature)
    .takeWhole();
}

/** Reads up to the end. Returns undefined if there is no command, or more than `countMax`, or one is malformed. */
export function readSignedParts(reader: ByteReader, countMax: number): SignedPart[] | undefined {
  const parts: SignedPart[] = [];
  while (reader.remaining > 0 && reader.error === undefined) {
    const length = reader.u32();
    if (length > VALUE_BYTES_MAX || parts.length === countMax) return undefined;
    parts.push({ bytes: reader.view(SIGNER_BYTES + length), signature: reader.view(SIGNATURE_BYTES) });
  }
  return parts.length > 0 && reader.error === undefined ? parts : undefined;
}

/** Returns undefined if the expiry is no safe integer. */
export function signedOf({ bytes, signature }: SignedPart): Signed | undefined {
  const reader = new ByteReader(bytes);
  const { client, id, expires, version } = readSigner(reader);
  return reader.error === undefined ? { client, id, expires, version, bytes, signature } : undefined;
}
