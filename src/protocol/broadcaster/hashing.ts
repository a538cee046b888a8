import { type Crc32, portableCrc32 } from '../../base/crc32.ts';
import { portableSha256, type Sha256 } from '../../base/crypto/digest.ts';
import { type GaloisProduct, portableProduct } from '../../base/crypto/erasure/portable.ts';

/** The arithmetic that takes much of a broadcaster's time, so that a runtime's own is welcome. */
export interface Hashing {
  readonly sha256: Sha256;
  readonly crc32: Crc32;
  readonly product: GaloisProduct;
}

export const PORTABLE_HASHING: Hashing = {
  sha256: portableSha256,
  crc32: portableCrc32,
  product: portableProduct,
};
