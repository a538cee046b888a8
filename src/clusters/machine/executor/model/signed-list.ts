// The encoding of signed client commands inside the message of the member that relays them.
import { ByteReader } from '../../../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../../../base/codec/byte-writer.ts';
import { SIGNATURE_BYTES } from '../../../../base/crypto/digest.ts';
import { type CommandSigner, readSigner, SIGNER_BYTES } from '../../../../proof/outcome.ts';
import { VALUE_BYTES_MAX } from '../../../../proof/trie/value.ts';

/** One signed command in its wire form. The arrays are views into the message. */
export interface SignedPart {
  /** The bytes that the client signed after `commandPrefix`: key, id, expiry, version and the command's JSON. */
  readonly bytes: Uint8Array;
  readonly signature: Uint8Array;
}

/** A signed command with its fields decoded. The signature is not verified yet. */
export interface Signed extends SignedPart, CommandSigner {}

/** Encodes a command as one element of a list. */
export function encodeSignedPart({ bytes, signature }: SignedPart): Uint8Array {
  return new ByteWriter(4 + bytes.length + SIGNATURE_BYTES)
    .u32(bytes.length - SIGNER_BYTES)
    .raw(bytes)
    .raw(signature)
    .takeWhole();
}

/**
 * Reads all remaining commands. Returns undefined if there are none, or more than `countMax`, or if one is malformed.
 */
export function readSignedParts(reader: ByteReader, countMax: number): SignedPart[] | undefined {
  const parts: SignedPart[] = [];
  while (reader.remaining > 0 && reader.error === undefined) {
    const length = reader.u32();
    if (length > VALUE_BYTES_MAX || parts.length === countMax) return undefined;
    parts.push({ bytes: reader.view(SIGNER_BYTES + length), signature: reader.view(SIGNATURE_BYTES) });
  }
  return parts.length > 0 && reader.error === undefined ? parts : undefined;
}

/** Decodes the fields of a command. Returns undefined if the expiry is not a safe integer. */
export function signedOf({ bytes, signature }: SignedPart): Signed | undefined {
  const reader = new ByteReader(bytes);
  const { client, id, expires, version } = readSigner(reader);
  return reader.error === undefined ? { client, id, expires, version, bytes, signature } : undefined;
}
