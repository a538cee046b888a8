/** What a person says of itself at the door. See `docs/reference/formats/table.md`. */

import { toBase32 } from '../../../base/base32.ts';
import { concatBytes, fromHex, toHex } from '../../../base/bytes.ts';
import { ByteReader } from '../../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../../base/codec/byte-writer.ts';
import { SIGNATURE_BYTES } from '../../../base/crypto/digest.ts';
import { KEY_BYTES } from '../../../base/crypto/ed25519.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import type { ClientKey } from '../../../keys/key.ts';
import { verifySignature } from '../../../keys/platform-crypto.ts';
import { signWith } from '../../../keys/sign.ts';
import { derive, type Invitation } from '../invitation.ts';
import { type Holder, readHolder, readText, writeHolder, writeText } from './sitting.ts';

/** The first byte of a hello. A page ignores those that it does not know. */
const KINDS = {
  knock: 1,
  request: 1,
  progress: 1,
  farewell: 3,
  receipt: 4,
  confirming: 5,
  refusal: 7,
} as const;
const REFUSAL_VERSION = 1;
/** With the longest name. */
const HELLO_BYTES_MAX = 231;

/** A `listNumber` is the number of the change of seats with which a list has begun. */
export type Greeting =
  /** The sender asks for a seat under this name, and for the latest change of seats. */
  | { readonly kind: 'knock'; readonly name: string }
  /** The sender asks only for the latest change of seats. From a leaver, it means that this one needs nothing more. */
  | { readonly kind: 'request' }
  /** The sender has stored the sitting with this number, and asks for the next. */
  | { readonly kind: 'progress'; readonly number: number }
  /** The sender has no seat, and takes back its knock for good. */
  | { readonly kind: 'farewell' }
  /** A member has heard the farewell of the key `leaver`. `isFinal` says that no vote of this member can seat that key any more. */
  | {
      readonly kind: 'receipt';
      readonly listNumber: number;
      readonly leaver: string;
      readonly isFinal: boolean;
    }
  /** The sender's person is being asked about a list. */
  | { readonly kind: 'confirming'; readonly listNumber: number }
  /** The sender's person has said no to the knock with this code, or to the list with this id. */
  | { readonly kind: 'refusal'; readonly subject: string };

/** A greeting, and the key that claims to have signed it. */
export type Hello = Greeting & { readonly publicKey: string };

/** Verifies a hello. Resolves to false without a check if the bound for this purpose is reached. */
export type HelloCheck = (purpose: 'stranger' | 'known' | 'presence' | 'refusal') => Promise<boolean>;

/** What a newcomer reads out. A forger must match a given code, so 80 bits suffice. */
export function codeOf({ id }: Invitation, knock: Holder): string {
  return toBase32(derive('table-knock', id, writeHolder(new ByteWriter(), knock).take()).subarray(0, 10));
}

export async function signHello(
  invitation: Invitation,
  key: ClientKey,
  greeting: Greeting,
): Promise<Uint8Array> {
  const body = writeHello({ ...greeting, publicKey: key.publicKey }).take();
  return concatBytes(body, fromHex(await signWith(key, statementOf(invitation, body))) as Uint8Array);
}

function writeHello(hello: Hello): ByteWriter {
  const writer = new ByteWriter().u8(KINDS[hello.kind]);
  const { publicKey } = hello;
  const writeKey = (key: string): ByteWriter => writer.raw(fromHex(key) as Uint8Array);
  switch (hello.kind) {
    case 'knock':
      return writeHolder(writer.u32(0), hello);
    case 'request':
      return writeHolder(writer.u32(0), { publicKey, name: '' });
    case 'progress':
      return writeHolder(writer.u32(hello.number), { publicKey, name: '' });
    case 'farewell':
      return writeKey(publicKey);
    case 'receipt':
      writeKey(publicKey).u32(hello.listNumber);
      return writeKey(hello.leaver).u8(Number(hello.isFinal));
    case 'confirming':
      return writeKey(publicKey).u32(hello.listNumber);
    case 'refusal':
      writer.u8(REFUSAL_VERSION);
      return writeText(writeKey(publicKey), hello.subject);
  }
}

/** Returns undefined unless these bytes are a hello. Does not check its signature. */
export function decodeHello(signed: Uint8Array): Hello | undefined {
  if (signed.length > HELLO_BYTES_MAX) return undefined;
  const reader = new ByteReader(signed);
  const hello = readHello(reader);
  reader.skip(SIGNATURE_BYTES);
  return reader.end() === undefined ? hello : undefined;
}

function readHello(reader: ByteReader): Hello | undefined {
  const readKey = (): string => toHex(reader.view(KEY_BYTES));
  switch (reader.u8()) {
    case KINDS.knock:
      return readNumbered(reader);
    case KINDS.farewell:
      return { kind: 'farewell', publicKey: readKey() };
    case KINDS.receipt: {
      const [publicKey, listNumber, leaver, flag] = [readKey(), reader.u32(), readKey(), reader.u8()];
      return flag > 1 ? undefined : { kind: 'receipt', publicKey, listNumber, leaver, isFinal: flag === 1 };
    }
    case KINDS.confirming:
      return { kind: 'confirming', publicKey: readKey(), listNumber: reader.u32() };
    case KINDS.refusal:
      if (reader.u8() !== REFUSAL_VERSION) return undefined;
      return { kind: 'refusal', publicKey: readKey(), subject: readText(reader) };
    default:
      return undefined;
  }
}

/** Three kinds share a first byte. Their number and name tell them apart. */
function readNumbered(reader: ByteReader): Hello {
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
