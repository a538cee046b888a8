// All work on the curve, by name. Arguments and results survive `postMessage`, so a worker can do it.
import { equalBytes } from '@noble/curves/utils.js';
import { decodePoints, Invalid, type Point, sum } from './crypto/curve.ts';
import { faceUp, read } from './crypto/deck.ts';
import { announceKey, checkKey } from './crypto/keys.ts';
import { checkShares, giveShares, subtractShares } from './crypto/shares.ts';
import { checkShuffle, permute, proveShuffle } from './crypto/shuffle.ts';
import { castVote, checkVote } from './crypto/vote.ts';

/** The last joint key, which is kept for its table of multiples. */
let joint: { readonly keys: Uint8Array; readonly K: Point } | undefined;

/** Lets `work` take the members' encoded keys in the place of their sum. */
function withKeys<Rest extends unknown[], Result>(
  work: (context: Uint8Array, K: Point, ...rest: Rest) => Result,
): (context: Uint8Array, keys: Uint8Array, ...rest: Rest) => Result {
  return (context, keys, ...rest) => {
    if (joint === undefined || !equalBytes(joint.keys, keys))
      joint = { keys, K: sum(decodePoints(keys)).precompute(6) };
    return work(context, joint.K, ...rest);
  };
}

/** Only an invalid message gives false. Other errors pass through, since a failure of this device must blame nobody. */
function passes<Args extends unknown[]>(check: (...args: Args) => void): (...args: Args) => boolean {
  return (...args) => {
    try {
      check(...args);
      return true;
    } catch (error) {
      if (error instanceof Invalid) return false;
      throw error;
    }
  };
}

const JOBS = {
  announceKey,
  checkKey: passes(checkKey),
  faceUp,
  shuffle: withKeys((context, K, deck: Uint8Array) => proveShuffle(context, K, deck, permute(K, deck))),
  checkShuffle: withKeys(passes(checkShuffle)),
  giveShares,
  checkShares: passes(checkShares),
  subtractShares,
  read,
  castVote: withKeys(castVote),
  checkVote: withKeys(passes(checkVote)),
};

export type Jobs = typeof JOBS;

/** Runs a job. It sees this member's secret key, so it must stay on this device. */
export type Compute = <Name extends keyof Jobs>(
  name: Name,
  ...args: Parameters<Jobs[Name]>
) => Promise<ReturnType<Jobs[Name]>>;

/** Runs a job on the calling thread. */
export const computeHere: Compute = async (name, ...args) => Reflect.apply(JOBS[name], undefined, args);
