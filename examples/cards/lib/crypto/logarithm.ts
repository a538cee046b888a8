// A proof that its maker knows one x with images[i] = x·bases[i] for every i.
// With one base it is Schnorr's proof, and with two that of Chaum and Pedersen.
//
//   prover     Tᵢ = w·bases[i],  c = hash(statement, T),  s = w − c·x;  sends c and s
//   verifier   Tᵢ = s·bases[i] + c·images[i],  and hashes again
import {
  challenge,
  decodeScalars,
  demand,
  encode,
  type Point,
  publicSum,
  randomScalar,
  times,
  WORD_BYTES,
} from './curve.ts';

export const PROOF_BYTES = 2 * WORD_BYTES;

export interface Statement {
  /** Names the step and the prover, so that the proof is valid nowhere else. */
  readonly context: Uint8Array;
  readonly bases: readonly Point[];
  readonly images: readonly Point[];
}

function challengeOf({ context, bases, images }: Statement, T: readonly Point[]): bigint {
  return challenge('logarithm', context, encode(...bases, ...images), encode(...T));
}

export function proveLogarithm(statement: Statement, x: bigint): Uint8Array {
  const w = randomScalar();
  const T = statement.bases.map((base) => times(w, base));
  const c = challengeOf(statement, T);
  return encode(c, w - c * x);
}

export function checkLogarithm(statement: Statement, proof: Uint8Array): void {
  demand(proof.length === PROOF_BYTES);
  const [c, s] = decodeScalars(proof);
  const T = statement.bases.map((base, i) => publicSum([s, c], [base, statement.images[i]]));
  demand(c === challengeOf(statement, T));
}
