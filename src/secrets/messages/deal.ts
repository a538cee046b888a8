/**
 * One member's part of the joint key, by Pedersen's method: a polynomial with t coefficients, of which each holder gets the value at
 * its *place*. A deal has R = r·G, the coefficients times G, a share for each holder under a pad from r·Y, and a proof that its dealer
 * knows r and the first coefficient. Without the first, a liar could copy another's R, and read a share from the complaint about
 * its own deal. Without the second, it could cancel the others' parts of the key.
 */

import { concatBytes } from '@noble/hashes/utils.js';
import { at } from '../../base/assert.ts';
import { Fn, G, type Point, times, ZERO } from '../crypto/curve.ts';
import { hash, type Part, scalarOf } from '../crypto/hash.ts';
import { range, sliced } from '../crypto/lists.ts';
import type { Prover, Verifier } from '../crypto/parties.ts';
import { checkRelation, type Equation, proveRelation, relationWords } from '../crypto/relation.ts';
import { decodePoints, decodeScalars, encode, pointAt, wordsOf } from '../crypto/words.ts';
import type { Message } from './message.ts';

/** A member that has announced its own key. The first has the place 1. */
export interface Holder {
  readonly name: string;
  readonly place: number;
  readonly Y: Point;
}

/** The value of the polynomial at a place, times G. */
export const valueAt = (commitments: readonly Point[], place: number): Point =>
  commitments.reduceRight((P, C) => times(BigInt(place), P).add(C), ZERO);

/** S = r·Y = y·R is known to dealer and holder alone. */
const padOf = (S: Point, place: number): bigint => scalarOf(hash('pad', S.word, place));

export class Deal implements Message {
  readonly kind = 'deal';
  readonly statement: readonly Part[];
  readonly words: number;
  readonly holders: readonly Holder[];
  readonly t: number;

  constructor(holders: readonly Holder[], t: number) {
    this.statement = [t, ...holders.flatMap(({ name, Y }) => [name, encode(Y)])];
    this.words = 1 + t + holders.length + relationWords(2);
    this.holders = holders;
    this.t = t;
  }

  async make(prover: Prover): Promise<Uint8Array> {
    const r = prover.scalar();
    const a = range(this.t).map(() => prover.scalar());
    const points = await sliced(prover.pause, [r, ...a], (k) => times(k, G));
    const padded = await sliced(
      prover.pause,
      this.holders,
      ({ place, Y }) => a.reduceRight((all, k) => all * BigInt(place) + k, 0n) + padOf(times(r, Y), place),
    );
    const proof = proveRelation(prover, this.claimOf(at(points, 0), at(points, 1)), [r, at(a, 0)]);
    return concatBytes(encode(...points, ...padded), proof);
  }

  /** Every word must decode, so that reading a valid deal never fails. Only its holder can check a share. */
  async check(verifier: Verifier, deal: Uint8Array): Promise<void> {
    const proofAt = this.words - relationWords(2);
    await decodePoints(verifier.pause, wordsOf(deal, 0, 1 + this.t));
    decodeScalars(wordsOf(deal, 1 + this.t, proofAt));
    checkRelation(verifier, this.claimOf(pointAt(deal, 0), pointAt(deal, 1)), wordsOf(deal, proofAt));
  }

  commitmentsIn(deal: Uint8Array): Point[] {
    return range(this.t).map((k) => pointAt(deal, 1 + k));
  }

  /** Undefined if the share does not match the commitments. */
  shareIn(deal: Uint8Array, { place }: Holder, S: Point): bigint | undefined {
    const padded = at(decodeScalars(wordsOf(deal, this.t + place, this.t + place + 1)), 0);
    const share = Fn.create(padded - padOf(S, place));
    return times(share, G).equals(valueAt(this.commitmentsIn(deal), place)) ? share : undefined;
  }

  /** What the proof shows. */
  claimOf(R: Point, C: Point): Equation[] {
    return [
      [R, [0, G]],
      [C, [1, G]],
    ];
  }
}
