// A member has the secret x and the key X = x·G. The joint key K is the sum of all X.
// Each proves that it knows its x. Otherwise the last one could announce a key that cancels the others.
import { decodePoints, demand, encode, G, times, WORD_BYTES } from './curve.ts';
import { checkLogarithm, PROOF_BYTES, proveLogarithm } from './logarithm.ts';

/** Returns X, and the proof. */
export function announceKey(context: Uint8Array, x: bigint): Uint8Array {
  const X = times(x, G);
  return encode(X, proveLogarithm({ context, bases: [G], images: [X] }, x));
}

export function checkKey(context: Uint8Array, message: Uint8Array): void {
  demand(message.length === WORD_BYTES + PROOF_BYTES);
  const [X] = decodePoints(message.subarray(0, WORD_BYTES));
  demand(!X.is0());
  checkLogarithm({ context, bases: [G], images: [X] }, message.subarray(WORD_BYTES));
}
