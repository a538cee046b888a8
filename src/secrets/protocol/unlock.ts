/** Opens boxes, to everybody or to the owner of a key. Any t holders suffice, and there is no deadline. */

import { at } from '../../base/assert.ts';
import type { Box } from '../crypto/box.ts';
import { Fn, type Point, publicSum, times } from '../crypto/curve.ts';
import { sliced } from '../crypto/lists.ts';
import { pointAt } from '../crypto/words.ts';
import type { Holder } from '../messages/deal.ts';
import { type Parcel, Unlocking } from '../messages/unlocking.ts';
import type { Turns } from '../steps/turns.ts';
import type { Keys } from './opening.ts';

/** Returns the contents of the parcel with this number. `y` is the secret of its key, if it has one. */
export type Reader = (number: number, y?: bigint) => Promise<Point[]>;

/** The factors by which values at these places sum to the value at 0. */
function lagrangeFactors(places: readonly bigint[]): bigint[] {
  return places.map((own) => {
    const others = places.filter((other) => other !== own);
    const numerator = others.reduce((all, other) => all * other, 1n);
    const denominator = others.reduce((all, other) => all * (other - own), 1n);
    return Fn.div(Fn.create(numerator), Fn.create(denominator));
  });
}

/** There is at least one parcel. @throws Blocked */
export async function unlock(
  turns: Turns,
  { holders, shares }: Keys,
  parcels: readonly Parcel[],
): Promise<Reader> {
  const { steps, t } = turns;
  const { pause } = steps.session;
  const message = new Unlocking(parcels, shares);
  const valid = await steps.any(message, [...holders.keys()], t, shares.x !== undefined);
  const factors = lagrangeFactors(
    [...valid.keys()].map((name) => BigInt((holders.get(name) as Holder).place)),
  );
  return (number, y) => {
    const { boxes } = at(parcels, number);
    const parts = [...valid.values()].map((bytes) => message.partIn(bytes, number));
    const joined = (word: number): Point =>
      publicSum(
        factors,
        parts.map((part) => pointAt(part, word)),
      );
    // M = B − ΣV, and with a key M = B − ΣV + y·ΣU.
    return sliced(pause, boxes, ([, B], i) =>
      (y === undefined ? B : B.add(times(y, joined(boxes.length + i)))).subtract(joined(i)),
    );
  };
}

/** @throws Blocked */
export async function unlockToAll(turns: Turns, keys: Keys, boxes: readonly Box[]): Promise<Point[]> {
  return boxes.length === 0 ? [] : (await unlock(turns, keys, [{ boxes }]))(0);
}
