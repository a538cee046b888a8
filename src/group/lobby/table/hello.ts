/** What a person says of itself at the door. See `docs/reference/formats/table.md`. */

import { toBase32 } from '../../../base/base32.ts';
import { concatBytes, fromHex } from '../../../base/bytes.ts';
import { ByteReader } from '../../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../../base/codec/byte-writer.ts';
import { SIGNATURE_BYTES } from '../../../base/crypto/digest.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import type { ClientKey } from '../../../keys/key.ts';
import { verifySignature } from '../../../keys/platform-crypto.ts';
import { signWith } from '../../../keys/sign.ts';
import { derive, type Invitation } from '../invitation.ts';
import { type Holder, readHolder, writeHolder } from './sitting.ts';

const KIND = 1;
/** With the longest name. */
const HELLO_BYTES_MAX = 231;

export type Greeting =
  /** The sender asks for a seat under this name, and for the latest change of seats. */
  | { readonly kind: 'knock'; readonly name: string }
  /** The sender asks only for the latest change of seats. From a leaver, it means that this one needs nothing more. */
  | { readonly kind: 'request' }
  /** The sender has stored the sitting with this number, and asks for the next. */
  | { readonly kind: 'progress'; readonly number: number };

/** A greeting, and the key that claims to have signed it. */
export type Hello = Greeting & { readonly publicKey: string };

/** Verifies a hello. Resolves to false without a check if the bound for this kind of sender is reached. */
export type HelloCheck = (sender: 'stranger' | 'known') => Promise<boolean>;

/** What a newcomer reads out. A forger must match a given code, so 80 bits suffice. */
export function codeOf({ id }: Invitation, knock: Holder): string {
  return toBase32(derive('table-knock', id, writeHolder(new ByteWriter(), knock).take()).subarray(0, 10));
}

export async function signHello(
  invitation: Invitation,
  key: ClientKey,
  greeting: Greeting,
): Promise<Uint8Array> {
  const writer = new ByteWriter().u8(KIND).u32(greeting.kind === 'progress' ? greeting.number : 0);
  const name = greeting.kind === 'knock' ? greeting.name : '';
  const body = writeHolder(writer, { publicKey: key.publicKey, name }).take();
  return concatBytes(body, fromHex(await signWith(key, statementOf(invitation, body))) as Uint8Array);
}

/** Returns undefined unless these bytes are a hello. Does not check its signature. */
export function decodeHello(signed: Uint8Array): Hello | undefined {
  if (signed[0] !== KIND || signed.length > HELLO_BYTES_MAX) return undefined;
  const reader = new ByteReader(signed, 1);
  const hello = readHello(reader);
  reader.skip(SIGNATURE_BYTES);
  return reader.end() === undefined ? hello : undefined;
}

function readHello(reader: ByteReader): Hello {
  const number = reader.u32();
  const { publicKey, name } = readHolder(reader);
  if (number > 0) return { kind: 'progress', publicKey, number };
  return name === '' ? { kind: 'request', publicKey } : { kind: 'knock', publicKey, name };
}

export function isHelloSignedBy(
  invitation: Invitation,
  publicKey: string,
  signed: Uint8Array,
): Promise<boolean> {
  const statement = statementOf(invitation, signed.subarray(0, -SIGNATURE_BYTES));
  return verifySignature(fromHex(publicKey) as Uint8Array, statement, signed.subarray(-SIGNATURE_BYTES));
}

function statementOf({ id }: Invitation, body: Uint8Array): Uint8Array {
  return concatBytes(encodeUtf8('quorumcast/table-hello/1\0'), id, body);
}
