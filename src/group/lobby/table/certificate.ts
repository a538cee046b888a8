/**
 * A sitting with the signatures of the list before it.
 *
 * Invariants:
 * - A certificate counts only against the list that its sitting names as origin, and with a quorum of different seats.
 * - Equal fingerprints mean equal lists. A sitting that is no change inherits the fingerprint, so it must keep the list, whoever signs it.
 */

import { bytesEqual, concatBytes, fromHex } from '../../../base/bytes.ts';
import { ByteReader } from '../../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../../base/codec/byte-writer.ts';
import { SIGNATURE_BYTES } from '../../../base/crypto/digest.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import { verifySignature } from '../../../keys/platform-crypto.ts';
import type { Invitation } from '../invitation.ts';
import {
  encodeSitting,
  hasSameList,
  listIdOf,
  readList,
  readSitting,
  type Sitting,
  TABLE_SEATS_MAX,
  thresholdsAt,
} from './sitting.ts';

export interface SeatSignature {
  /** The place of the signer in its list. */
  readonly at: number;
  readonly signature: Uint8Array;
}

export interface Certificate {
  readonly sitting: Sitting;
  /** The first sitting has none. */
  readonly signatures: readonly SeatSignature[];
}

export function encodeCertificate({ sitting, signatures }: Certificate): Uint8Array {
  const writer = new ByteWriter().raw(encodeSitting(sitting)).u8(signatures.length);
  for (const { at, signature } of signatures) writer.u8(at).raw(signature);
  return writer.take();
}

/** Returns undefined unless these bytes are the one encoding of a certificate. Checks no signature. */
export function decodeCertificate(bytes: Uint8Array): Certificate | undefined {
  const reader = new ByteReader(bytes);
  const readSignature = (): SeatSignature => ({ at: reader.u8(), signature: reader.copy(SIGNATURE_BYTES) });
  const certificate = {
    sitting: readSitting(reader),
    signatures: readList(reader, TABLE_SEATS_MAX, readSignature),
  };
  const isValid = reader.end() === undefined && bytesEqual(encodeCertificate(certificate), bytes);
  return isValid ? certificate : undefined;
}

/** What the seats of the sitting before sign. */
export function statementOf({ id }: Invitation, sitting: Sitting): Uint8Array {
  return concatBytes(encodeUtf8('quorumcast/table-sitting/1\0'), id, encodeSitting(sitting));
}

export async function isSignedIn(
  signers: Sitting,
  statement: Uint8Array,
  { at, signature }: SeatSignature,
): Promise<boolean> {
  const seat = signers.seats[at];
  return seat !== undefined && verifySignature(fromHex(seat.publicKey) as Uint8Array, statement, signature);
}

/** Whether a quorum of the list of `known` has signed this later sitting. `mayCheck` is asked before any signature is verified. */
export async function follows(
  invitation: Invitation,
  known: Sitting,
  { sitting, signatures }: Certificate,
  mayCheck: () => boolean,
): Promise<boolean> {
  const { quorum } = thresholdsAt(known);
  if (sitting.number <= known.number || sitting.origin !== listIdOf(invitation, known)) return false;
  if (!sitting.isChange && !hasSameList(known, sitting)) return false;
  if (signatures.length !== quorum || new Set(signatures.map(({ at }) => at)).size !== quorum) return false;
  if (quorum === 0 || !mayCheck()) return false;
  const statement = statementOf(invitation, sitting);
  for (const signature of signatures) if (!(await isSignedIn(known, statement, signature))) return false;
  return true;
}
