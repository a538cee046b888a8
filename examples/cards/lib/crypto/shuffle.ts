// The shuffle of Terelius and Wikström, in the form of Haenni, Locher, Koenig and Dubuis: "Pseudo-Code Algorithms for Verifiable
// Re-Encryption Mix-Nets", https://doi.org/10.1007/978-3-319-70278-0_23. Compare `check_proof` in src/shuffler.rs of
// https://github.com/sequentech/strand, which has the same equations.
//
// The input is (A, B), and the output (A′, B′). C commits to the permutation under the generators Hᵢ. The challenges u belong to the
// inputs, and u′ is u in the order of the outputs. The chain Ĉ begins at Ĉ₋₁ = H. The verifier computes:
//
//   T1  = c·(ΣC − ΣHᵢ)        + s₁·G              each row of the committed matrix sums to 1
//   T2  = c·(Ĉ_last − Πu·H)   + s₂·G              u′ has the product of u; with T1, the matrix is a permutation
//   T3  = c·Σu·C              + s₃·G + Σs′·Hᵢ     u′ is that matrix times u
//   T4A = c·Σu·A              − s₄·G + Σs′·A′     the output is the input in that order,
//   T4B = c·Σu·B              − s₄·K + Σs′·B′     with new masks
//   T̂ᵢ  = c·Ĉᵢ                + ŝᵢ·G + s′ᵢ·Ĉᵢ₋₁   the chain multiplies the same u′
//
// Unlike there, c has the opposite sign, c is sent instead of the T, masks are indexed by output, and challenges have 128 bits.
import {
  challenge,
  decodePoints,
  decodeScalars,
  demand,
  encode,
  Fn,
  G,
  generator,
  hash,
  type Point,
  publicSum,
  randomScalar,
  range,
  sum,
  times,
  WORD_BYTES,
} from './curve.ts';
import { CARD_BYTES, type Deck, decodeDeck, encodeDeck } from './deck.ts';

/** Card i of `output` is card `from[i]` of the input, with `masks[i]` added. Both lists are the shuffler's secret. */
export interface Witness {
  readonly from: readonly number[];
  readonly masks: readonly bigint[];
  readonly output: Deck;
}

const H = generator('chain').precompute(6);
const generatorsFor = (count: number): Point[] => range(count).map((i) => generator(`position ${i}`));
const randomScalars = (count: number): bigint[] => range(count).map(randomScalar);
const dot = (a: readonly bigint[], b: readonly bigint[]): bigint =>
  a.reduce((total, _, i) => total + a[i] * b[i], 0n);

/** A message has the output, C, Ĉ, c, s₁ to s₄, ŝ and s′. */
export const shuffleBytes = (count: number): number => WORD_BYTES * (6 * count + 5);

/** `head` is the output and C, which must be fixed before u is known. */
function challengesOf(
  context: Uint8Array,
  K: Point,
  deck: Uint8Array,
  head: Uint8Array,
): { u: bigint[]; cOf(chain: Uint8Array, T: readonly Point[]): bigint } {
  const seed = hash('shuffle', context, encode(K), deck, head);
  return {
    u: range(deck.length / CARD_BYTES).map((j) => challenge(seed, 'u', j)),
    cOf: (chain, T) => challenge(seed, 'c', chain, encode(...T)),
  };
}

export function permute(K: Point, deck: Uint8Array): Witness {
  const { A, B } = decodeDeck(deck);
  const from = range(A.length);
  for (let i = from.length - 1; i > 0; i -= 1) {
    const j = Number(randomScalar() % BigInt(i + 1));
    [from[i], from[j]] = [from[j], from[i]];
  }
  const masks = randomScalars(from.length);
  const output = {
    A: from.map((j, i) => A[j].add(times(masks[i], G))),
    B: from.map((j, i) => B[j].add(times(masks[i], K))),
  };
  return { from, masks, output };
}

export function proveShuffle(context: Uint8Array, K: Point, deck: Uint8Array, witness: Witness): Uint8Array {
  const { from, masks, output } = witness;
  const count = from.length;
  const Hs = generatorsFor(count);
  const r = randomScalars(count);
  const C = r.map((_, j) => times(r[j], G).add(Hs[from.indexOf(j)]));
  const head = encode(encodeDeck(output), ...C);
  const { u, cOf } = challengesOf(context, K, deck, head);
  const uPrime = from.map((j) => u[j]);

  // Ĉᵢ = r̂ᵢ·G + u′ᵢ·Ĉᵢ₋₁ and T̂ᵢ = ŵᵢ·G + w′ᵢ·Ĉᵢ₋₁. Each link is kept as g·G + h·H, because those two points have tables.
  const [rHat, wHat, wPrime] = [count, count, count].map(randomScalars);
  const CHat: Point[] = [];
  const THat: Point[] = [];
  let [g, h] = [0n, 1n];
  for (const i of range(count)) {
    THat.push(times(wHat[i] + wPrime[i] * g, G).add(times(wPrime[i] * h, H)));
    [g, h] = [Fn.create(rHat[i] + uPrime[i] * g), Fn.mul(uPrime[i], h)];
    CHat.push(times(g, G).add(times(h, H)));
  }

  const [w1, w2, w3, w4] = randomScalars(4);
  const weighted = (points: readonly Point[]): Point => sum(points.map((P, i) => times(wPrime[i], P)));
  const T1 = times(w1, G);
  const T2 = times(w2, G);
  const T3 = times(w3, G).add(weighted(Hs));
  const T4A = times(-w4, G).add(weighted(output.A));
  const T4B = times(-w4, K).add(weighted(output.B));
  const chain = encode(...CHat);
  const c = cOf(chain, [T1, T2, T3, T4A, T4B, ...THat]);

  const s1 = w1 - c * r.reduce((a, b) => a + b);
  const s2 = w2 - c * g;
  const s3 = w3 - c * dot(r, u);
  const s4 = w4 - c * dot(masks, uPrime);
  const sHat = wHat.map((w, i) => w - c * rHat[i]);
  const sPrime = wPrime.map((w, i) => w - c * uPrime[i]);
  return encode(head, chain, c, s1, s2, s3, s4, ...sHat, ...sPrime);
}

export function checkShuffle(context: Uint8Array, K: Point, deck: Uint8Array, message: Uint8Array): void {
  const count = deck.length / CARD_BYTES;
  demand(count >= 1 && message.length === shuffleBytes(count));
  const listBytes = count * WORD_BYTES;
  const head = message.subarray(0, 3 * listBytes);
  const chain = message.subarray(3 * listBytes, 4 * listBytes);
  const [c, s1, s2, s3, s4, ...rest] = decodeScalars(message.subarray(4 * listBytes));
  const [sHat, sPrime] = [rest.slice(0, count), rest.slice(count)];
  const input = decodeDeck(deck);
  const output = decodeDeck(head.subarray(0, deck.length));
  const C = decodePoints(head.subarray(deck.length));
  const CHat = decodePoints(chain);
  const Hs = generatorsFor(count);
  const { u, cOf } = challengesOf(context, K, deck, head);
  const product = u.reduce((a, b) => Fn.mul(a, b));

  const T1 = publicSum([c, s1], [sum(C).subtract(sum(Hs)), G]);
  const T2 = publicSum([c, -c * product, s2], [CHat[count - 1], H, G]);
  const T3 = publicSum([c, s3, ...sPrime], [publicSum(u, C), G, ...Hs]);
  const T4A = publicSum([c, -s4, ...sPrime], [publicSum(u, input.A), G, ...output.A]);
  const T4B = publicSum([c, -s4, ...sPrime], [publicSum(u, input.B), K, ...output.B]);
  const THat = CHat.map((_, i) => publicSum([c, sHat[i], sPrime[i]], [CHat[i], G, CHat[i - 1] ?? H]));
  demand(c === cOf(chain, [T1, T2, T3, T4A, T4B, ...THat]));
}
