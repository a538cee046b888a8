/** The messages at the door from which a short code is made, and its derivations. See `docs/reference/formats/table.md`. */

import { concatBytes, fromHex, toHex } from '../../../../base/bytes.ts';
import { ByteReader } from '../../../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../../../base/codec/byte-writer.ts';
import { SIGNATURE_BYTES } from '../../../../base/crypto/digest.ts';
import { encodeUtf8 } from '../../../../base/utf8.ts';
import type { ClientKey } from '../../../../keys/key.ts';
import { verifySignature } from '../../../../keys/platform-crypto.ts';
import { signWith } from '../../../../keys/sign.ts';
import { derive, type Invitation } from '../../invitation.ts';
import { type Holder, readList, TABLE_SEATS_MAX, writeHolder } from '../sitting.ts';

const FIRST_BYTE = 6;
const VERSION = 1;
const KINDS = { commit: 1, round: 2, reveal: 3, request: 4 } as const;
const VALUE_BYTES = 32;
/** All seats, and a newcomer. */
const PLACES_MAX = TABLE_SEATS_MAX + 1;

/** In a round, the commitment of a seat that is left out. */
export const LEFT_OUT = '0000000000000000000000000000000000000000000000000000000000000000';

/** The signatures only keep strangers from spoiling a round. The digits do not rest on them. */
export type SignedCodeMessage = { readonly subject: string } & (
  | { readonly kind: 'commit'; readonly place: number; readonly commitment: string }
  | { readonly kind: 'round'; readonly commitments: readonly string[] }
);

/** A `request` is a `reveal` from somebody who lacks nonces. */
export interface NonceMessage {
  readonly kind: 'reveal' | 'request';
  readonly subject: string;
  readonly nonces: readonly string[];
}

export type CodeMessage = SignedCodeMessage | NonceMessage;

function bytesOf(hex: string): Uint8Array {
  return fromHex(hex) as Uint8Array;
}

/** What a short code vouches for: a first list, or a list and one knock. */
export function subjectOf(listId: string, knock?: Holder): string {
  const holder = knock === undefined ? [] : [writeHolder(new ByteWriter(), knock).take()];
  return toHex(derive('table-code-subject', bytesOf(listId), ...holder));
}

export function commitmentOf(subject: string, nonce: string): string {
  return toHex(derive('table-code-commit', bytesOf(subject), bytesOf(nonce)));
}

/** `nonces` are in the order of the round. */
export function digitsOf(subject: string, nonces: readonly string[]): string {
  const hash = derive('table-code', bytesOf(subject), ...nonces.map(bytesOf));
  const number = hash.subarray(0, 6).reduce((sum, byte) => sum * 256 + byte, 0);
  return String(number % 1_000_000).padStart(6, '0');
}

/** Without a signature. */
export function encodeCodeMessage(message: CodeMessage): Uint8Array {
  const writer = new ByteWriter().u8(FIRST_BYTE).u8(VERSION).u8(KINDS[message.kind]);
  writer.raw(bytesOf(message.subject));
  if (message.kind === 'commit') return writer.u8(message.place).raw(bytesOf(message.commitment)).take();
  const values = message.kind === 'round' ? message.commitments : message.nonces;
  writer.u8(values.length);
  for (const value of values) writer.raw(bytesOf(value));
  return writer.take();
}

export async function signCodeMessage(
  invitation: Invitation,
  key: ClientKey,
  message: SignedCodeMessage,
): Promise<Uint8Array> {
  const body = encodeCodeMessage(message);
  return concatBytes(body, bytesOf(await signWith(key, statementOf(invitation, body))));
}

/** Returns undefined unless these bytes are such a message. Checks no signature. */
export function decodeCodeMessage(bytes: Uint8Array): CodeMessage | undefined {
  if (bytes[0] !== FIRST_BYTE || bytes[1] !== VERSION) return undefined;
  const reader = new ByteReader(bytes, 2);
  const message = readCodeMessage(reader);
  if (message?.kind === 'commit' || message?.kind === 'round') reader.skip(SIGNATURE_BYTES);
  return reader.end() === undefined ? message : undefined;
}

function readCodeMessage(reader: ByteReader): CodeMessage | undefined {
  const readValue = (): string => toHex(reader.view(VALUE_BYTES));
  const readValues = (): string[] => readList(reader, PLACES_MAX, readValue);
  const [kind, subject] = [reader.u8(), readValue()];
  switch (kind) {
    case KINDS.commit:
      return { kind: 'commit', subject, place: reader.u8(), commitment: readValue() };
    case KINDS.round:
      return { kind: 'round', subject, commitments: readValues() };
    case KINDS.reveal:
      return { kind: 'reveal', subject, nonces: readValues() };
    case KINDS.request:
      return { kind: 'request', subject, nonces: readValues() };
    default:
      return undefined;
  }
}

export function isCodeMessageSignedBy(
  invitation: Invitation,
  publicKey: string,
  signed: Uint8Array,
): Promise<boolean> {
  const [body, signature] = [signed.subarray(0, -SIGNATURE_BYTES), signed.subarray(-SIGNATURE_BYTES)];
  return verifySignature(bytesOf(publicKey), statementOf(invitation, body), signature);
}

function statementOf({ id }: Invitation, body: Uint8Array): Uint8Array {
  return concatBytes(encodeUtf8('quorumcast/table-code/1\0'), id, body);
}
