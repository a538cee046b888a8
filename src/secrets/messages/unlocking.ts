/**
 * One holder's help in opening boxes. For each box it sends V = x·A, where x is its share of the joint key. If only the owner of a
 * key Y may read the box, it sends V = x·A + ρ·Y and U = ρ·G instead, with a new ρ. Everybody can check both forms, so a recipient never
 * has to speak. One proof covers all boxes of a parcel, summed with hashed weights.
 */

import { concatBytes } from '@noble/hashes/utils.js';
import { at } from '../../base/assert.ts';
import type { Box } from '../crypto/box.ts';
import { G, type Point, slicedSum, times } from '../crypto/curve.ts';
import { challenge, hash, type Part } from '../crypto/hash.ts';
import { sliced } from '../crypto/lists.ts';
import type { Prover, Verifier } from '../crypto/parties.ts';
import { checkRelation, type Equation, proveRelation, relationWords } from '../crypto/relation.ts';
import { decodePoints, encode, wordsOf } from '../crypto/words.ts';
import type { Message } from './message.ts';

/** Boxes for the owner of Y, or without Y for everybody. There is at least one. */
export interface Parcel {
  readonly Y?: Point;
  readonly boxes: readonly Box[];
}

/** What opening needs of the joint key. */
export interface Shares {
  /** By holder: its share times G. */
  readonly X: ReadonlyMap<string, Point>;
  /** This member's name, and its share if it has one. */
  readonly self: string;
  readonly x: bigint | undefined;
}

/** The *body* of a parcel's part is each V, and then each U. Its proof follows. */
const bodyWords = ({ Y, boxes }: Parcel): number => (Y ? 2 : 1) * boxes.length;
const partWords = (parcel: Parcel): number => bodyWords(parcel) + relationWords(parcel.Y ? 2 : 1);

export class Unlocking implements Message {
  readonly kind = 'open';
  readonly statement: readonly Part[];
  readonly words: number;
  readonly parcels: readonly Parcel[];
  readonly shares: Shares;
  /** The word at which each parcel's part begins. */
  readonly #starts: number[] = [];

  constructor(parcels: readonly Parcel[], shares: Shares) {
    this.statement = parcels.flatMap(({ Y, boxes }) => [Y ? encode(Y) : '', encode(...boxes.flat())]);
    this.parcels = parcels;
    this.shares = shares;
    this.words = 0;
    for (const parcel of parcels) {
      this.#starts.push(this.words);
      this.words += partWords(parcel);
    }
  }

  async make(prover: Prover): Promise<Uint8Array> {
    const x = this.shares.x as bigint;
    const parts: Uint8Array[] = [];
    for (const [number, { Y, boxes }] of this.parcels.entries()) {
      const rho = Y ? boxes.map(() => prover.scalar()) : [];
      const V = await sliced(prover.pause, boxes, ([A], i) =>
        Y ? times(x, A).add(times(at(rho, i), Y)) : times(x, A),
      );
      const U = await sliced(prover.pause, rho, (one) => times(one, G));
      const body = encode(...V, ...U);
      const { weights, equations } = await this.claimOf(prover, this.shares.self, number, body);
      const weighted = rho.reduce((all, one, i) => all + one * at(weights, i), 0n);
      parts.push(body, proveRelation(prover, equations, Y ? [x, weighted] : [x]));
    }
    return concatBytes(...parts);
  }

  async check(verifier: Verifier, bytes: Uint8Array, sender: string): Promise<void> {
    for (const [number, parcel] of this.parcels.entries()) {
      const part = this.partIn(bytes, number);
      const { equations } = await this.claimOf(verifier, sender, number, wordsOf(part, 0, bodyWords(parcel)));
      checkRelation(verifier, equations, wordsOf(part, bodyWords(parcel)));
    }
  }

  partIn(bytes: Uint8Array, number: number): Uint8Array {
    return wordsOf(bytes, at(this.#starts, number), this.#starts[number + 1]);
  }

  /** What the proof of one parcel shows. */
  async claimOf(
    { context, pause }: Verifier,
    sender: string,
    number: number,
    body: Uint8Array,
  ): Promise<{ weights: bigint[]; equations: Equation[] }> {
    const { Y, boxes } = at(this.parcels, number);
    const seed = hash('weights', context, number, body);
    // The first weight may be 1 only because each other weight hashes the whole body.
    const weights = boxes.map((_, i) => (i === 0 ? 1n : challenge(seed, i)));
    const weighted = (points: readonly Point[]): Promise<Point> => slicedSum(pause, weights, points);
    const points = await decodePoints(pause, body);
    const A = await weighted(boxes.map((box) => box[0]));
    const V = await weighted(points.slice(0, boxes.length));
    const equations: Equation[] = [[this.shares.X.get(sender) as Point, [0, G]]];
    if (Y === undefined) equations.push([V, [0, A]]);
    else equations.push([V, [0, A], [1, Y]], [await weighted(points.slice(boxes.length)), [1, G]]);
    await pause();
    return { weights, equations };
  }
}
