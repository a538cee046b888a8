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

/** "I have stored the sitting with this number", or zero from somebody without a seat. With zero and a name it is a *knock*. */
export interface Hello extends Holder {
  readonly number: number;
}

/** Verifies a hello. Resolves to false without a check if the bound for this kind of sender is reached. */
export type HelloCheck = (sender: 'stranger' | 'known') => Promise<boolean>;

/** What a newcomer reads out. A forger must match a given code, so 80 bits suffice. */
export function codeOf({ id }: Invitation, knock: Holder): string {
  return toBase32(derive('table-knock', id, writeHolder(new ByteWriter(), knock).take()).subarray(0, 10));
}

export async function signHello(
  invitation: Invitation,
  key: ClientKey,
  number: number,
  name: string,
): Promise<Uint8Array> {
  const body = writeHolder(new ByteWriter().u8(KIND).u32(number), { publicKey: key.publicKey, name }).take();
  return concatBytes(body, fromHex(await signWith(key, statementOf(invitation, body))) as Uint8Array);
}

/** Returns undefined unless these bytes are a hello. Does not check its signature. */
export function decodeHello(signed: Uint8Array): Hello | undefined {
  if (signed[0] !== KIND || signed.length > HELLO_BYTES_MAX) return undefined;
  const reader = new ByteReader(signed, 1);
  const hello = { number: reader.u32(), ...readHolder(reader) };
  reader.skip(SIGNATURE_BYTES);
  return reader.end() === undefined ? hello : undefined;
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
