// A vote is a card that its voter makes, with a proof that the voter knows the mask r. Without that proof a liar could cast
// another's vote or hidden card, and read it from the counts.
//
// The proof is that of Shoup and Gennaro's TDH2, with the context as its label:  A = r·G  and  Ā = r·Ḡ.
// Compare src/cbmpc/crypto/tdh2.cpp in https://github.com/coinbase/cb-mpc. TDH2 encrypts in another way, which cannot be
// shuffled, so its theorem does not apply directly.
import {
  decodePoints,
  demand,
  encode,
  G,
  generator,
  hash,
  type Point,
  randomScalar,
  times,
  WORD_BYTES,
} from './curve.ts';
import { CARD_BYTES } from './deck.ts';
import { checkLogarithm, PROOF_BYTES, proveLogarithm, type Statement } from './logarithm.ts';

const VOTE_BYTES = CARD_BYTES + WORD_BYTES + PROOF_BYTES;
const GBar = generator('vote');

function statementOf(context: Uint8Array, K: Point, [A, B, ABar]: readonly Point[]): Statement {
  return { context: hash('vote', context, encode(K, A, B)), bases: [G, GBar], images: [A, ABar] };
}

/** Returns the card, Ā, and the proof. */
export function castVote(context: Uint8Array, K: Point, value: number): Uint8Array {
  const r = randomScalar();
  const points = [times(r, G), times(BigInt(value + 1), G).add(times(r, K)), times(r, GBar)];
  return encode(...points, proveLogarithm(statementOf(context, K, points), r));
}

export function checkVote(context: Uint8Array, K: Point, message: Uint8Array): void {
  demand(message.length === VOTE_BYTES);
  const points = decodePoints(message.subarray(0, -PROOF_BYTES));
  checkLogarithm(statementOf(context, K, points), message.subarray(-PROOF_BYTES));
}
