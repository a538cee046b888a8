// A card is an ElGamal ciphertext under the joint key K:  A = r·G,  B = (value + 1)·G + r·K.  r is its mask.
// A deck is any list of cards, encoded as A, B, A, B, …
import { decodePoints, encode, G, type Point, times, WORD_BYTES, ZERO } from './curve.ts';

export const CARD_BYTES = 2 * WORD_BYTES;
/** Values go from 0 to 255. */
export const VALUE_COUNT = 256;

export interface Deck {
  readonly A: Point[];
  readonly B: Point[];
}

/** (value + 1)·G for each value. */
const FACES: Point[] = [G];
while (FACES.length < VALUE_COUNT) FACES.push(FACES[FACES.length - 1].add(G));

export const encodeDeck = ({ A, B }: Deck): Uint8Array => encode(...A.flatMap((_, i) => [A[i], B[i]]));

export function decodeDeck(bytes: Uint8Array): Deck {
  const points = decodePoints(bytes);
  return { A: points.filter((_, at) => at % 2 === 0), B: points.filter((_, at) => at % 2 === 1) };
}

/** Cards with the mask 0, which anybody can read. So the identity must be a legal point in a deck. */
export function faceUp(values: readonly number[]): Uint8Array {
  return encodeDeck({ A: values.map(() => ZERO), B: values.map((value) => FACES[value]) });
}

/** Reads cards that are left under the secret x alone, or under none if x is 0. A card that has no value gives −1. */
export function read(deck: Uint8Array, x: bigint): number[] {
  const { A, B } = decodeDeck(deck);
  return A.map((_, i) => {
    const face = B[i].subtract(times(x, A[i]));
    // A search that stopped at the match would show the value in its time.
    return FACES.map((known) => known.equals(face)).indexOf(true);
  });
}
