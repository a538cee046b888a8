// A member's share of the card (A, B) is D = x·A. Subtracting it from B takes that member's key off the card.
//
// One proof covers many cards, as with `ComputeComposites` in RFC 9497: for hashed weights d it shows that
//   X = x·G   and   Σ dᵢ·Dᵢ = x·Σ dᵢ·Aᵢ
import {
  challenge,
  decodePoints,
  demand,
  encode,
  G,
  hash,
  type Point,
  publicSum,
  sum,
  times,
} from './curve.ts';
import { decodeDeck, encodeDeck } from './deck.ts';
import { checkLogarithm, PROOF_BYTES, proveLogarithm, type Statement } from './logarithm.ts';

function statementOf(context: Uint8Array, X: Point, deck: Uint8Array, shares: Uint8Array): Statement {
  const { A } = decodeDeck(deck);
  const seed = hash('shares', context, encode(X), deck, shares);
  // Unlike in the RFC, the first weight is 1. That is sound only because each other weight hashes all shares.
  const d = A.map((_, i) => (i === 0 ? 1n : challenge(seed, i)));
  return { context: seed, bases: [G, publicSum(d, A)], images: [X, publicSum(d, decodePoints(shares))] };
}

/** Returns a share of each card, and the proof. */
export function giveShares(context: Uint8Array, x: bigint, deck: Uint8Array): Uint8Array {
  const shares = encode(...decodeDeck(deck).A.map((A) => times(x, A)));
  return encode(shares, proveLogarithm(statementOf(context, times(x, G), deck, shares), x));
}

export function checkShares(
  context: Uint8Array,
  key: Uint8Array,
  deck: Uint8Array,
  message: Uint8Array,
): void {
  demand(message.length === deck.length / 2 + PROOF_BYTES);
  const [X] = decodePoints(key);
  const statement = statementOf(context, X, deck, message.subarray(0, -PROOF_BYTES));
  checkLogarithm(statement, message.subarray(-PROOF_BYTES));
}

/** `messages` must have passed `checkShares`. */
export function subtractShares(deck: Uint8Array, messages: readonly Uint8Array[]): Uint8Array {
  const { A, B } = decodeDeck(deck);
  const shares = messages.map((message) => decodePoints(message.subarray(0, -PROOF_BYTES)));
  return encodeDeck({ A, B: B.map((_, i) => B[i].subtract(sum(shares.map((D) => D[i])))) });
}
