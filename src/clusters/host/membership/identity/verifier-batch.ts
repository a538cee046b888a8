// The message with which a `VerifierPool` hands signatures to one of its threads. The parts are copied into one array,
// because posting a view would copy the whole buffer behind it.
import { ByteReader } from '../../../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../../../base/codec/byte-writer.ts';
import type { VerifyBytes } from '../../../../base/crypto/ed25519.ts';

/** A public key, a message and a signature. */
export type Signed = Parameters<VerifyBytes>;

export function packBatch(batch: readonly Signed[]): Uint8Array {
  const parts = batch.flat();
  const writer = new ByteWriter(parts.reduce((bytes, { length }) => bytes + 4 + length, 0));
  for (const part of parts) writer.u32(part.length).raw(part);
  return writer.takeWhole();
}

export function unpackBatch(bytes: Uint8Array): Signed[] {
  const reader = new ByteReader(bytes);
  const next = (): Uint8Array => reader.view(reader.u32());
  const batch: Signed[] = [];
  while (reader.remaining > 0) batch.push([next(), next(), next()]);
  return batch;
}
