/**
 * A ring, after Abe, Ohkubo and Suzuki: its prover knows an r for which one of some boxes is (r·G, r·K), and does not say which. Each
 * box is a link, whose challenge is the hash of the link before. Only r lets the prover close the circle. A proof is the first
 * challenge, and a response for each link.
 */

import { at } from '../../base/assert.ts';
import type { Box } from './box.ts';
import { G, type Point, publicSum, times } from './curve.ts';
import { challenge, hash } from './hash.ts';
import type { Prover, Verifier } from './parties.ts';
import { decodeScalars, demand, encode } from './words.ts';

export const ringWords = (links: number): number => 1 + links;

interface Links {
  /** The challenge that follows a link with these commitments. */
  after(link: number, TA: Point, TB: Point): bigint;
  /** The same, from the link's challenge and response. */
  next(link: number, c: bigint, s: bigint): bigint;
}

function linksOf({ context }: Verifier, K: Point, boxes: readonly Box[]): Links {
  const statement = hash('ring', context, encode(K, ...boxes.flat()));
  const after: Links['after'] = (link, TA, TB) => challenge(statement, link, encode(TA, TB));
  const next: Links['next'] = (link, c, s) => {
    const [A, B] = at(boxes, link);
    return after(link, publicSum([s, c], [G, A]), publicSum([s, c], [K, B]));
  };
  return { after, next };
}

/** `real` is the link whose mask is `r`. */
export async function proveRing(
  prover: Prover,
  K: Point,
  boxes: readonly Box[],
  real: number,
  r: bigint,
): Promise<Uint8Array> {
  const { after, next } = linksOf(prover, K, boxes);
  const following = (link: number): number => (link + 1) % boxes.length;
  const w = prover.scalar();
  const s = boxes.map(() => prover.scalar());
  const c = boxes.map(() => 0n);
  c[following(real)] = after(real, times(w, G), times(w, K));
  for (let link = following(real); link !== real; link = following(link)) {
    await prover.pause();
    c[following(link)] = next(link, at(c, link), at(s, link));
  }
  s[real] = w - at(c, real) * r;
  return encode(at(c, 0), ...s);
}

/** The caller has checked the length of `proof`. @throws Invalid */
export async function checkRing(
  verifier: Verifier,
  K: Point,
  boxes: readonly Box[],
  proof: Uint8Array,
): Promise<void> {
  // An empty ring would close by itself.
  demand(boxes.length > 0);
  const { next } = linksOf(verifier, K, boxes);
  const scalars = decodeScalars(proof);
  const first = at(scalars, 0);
  let c = first;
  for (const link of boxes.keys()) {
    await verifier.pause();
    c = next(link, c, at(scalars, 1 + link));
  }
  demand(c === first);
}
