import { decodePoints, sum } from '../lib/crypto/curve.ts';
import { faceUp } from '../lib/crypto/deck.ts';
import { permute, proveShuffle } from '../lib/crypto/shuffle.ts';
import { type Compute, computeHere, type Jobs } from '../lib/jobs.ts';

const ACE_OF_HEARTS = 23;

/** Replaces the top card by an encrypted ace, and makes the proof as if it had not. */
const falseShuffle: Jobs['shuffle'] = (context, keys, deck) => {
  const K = sum(decodePoints(keys));
  const witness = permute(K, deck);
  const ace = permute(K, faceUp([ACE_OF_HEARTS])).output;
  [witness.output.A[0], witness.output.B[0]] = [ace.A[0], ace.B[0]];
  return proveShuffle(context, K, deck, witness);
};

export const withAceUpTheSleeve: Compute = async (name, ...args) =>
  name === 'shuffle' ? Reflect.apply(falseShuffle, undefined, args) : computeHere(name, ...args);
