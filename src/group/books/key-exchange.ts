/** Runs the key exchanges of sealed answers, natively where the platform can. */

import { copyBytes } from '../../base/bytes.ts';
import type { Computation, Exchange } from '../../protocol/ask/sealing.ts';
import { EXCHANGE_KEY_BYTES, portableSharedSecret } from '../links/noise.ts';
import type { GroupPlatform } from '../platforms/platform.ts';

type Platform = Pick<GroupPlatform, 'exchange'> & { readonly clock: Pick<GroupPlatform['clock'], 'soon'> };

/** X25519, with zeros for a public key of small order. It defines the result on every platform. */
export function portableExchange(secret: Uint8Array, key: Uint8Array): Uint8Array {
  return portableSharedSecret(secret, key) ?? new Uint8Array(EXCHANGE_KEY_BYTES);
}

export async function compute<Result>(computation: Computation<Result>, platform: Platform): Promise<Result> {
  let step = computation.next();
  while (step.done !== true) {
    const requests = step.value;
    const native = await Promise.all(requests.map((request) => natively(request, platform)));
    const results = [];
    for (const [row, { secret, keys }] of requests.entries()) {
      const known = keys.map((_, column) => native[row]?.[column]);
      results.push(keys.map((key, column) => known[column] ?? portableExchange(secret, key)));
      // Portable exchanges take milliseconds each, and the links must not wait for all of them.
      if (known.includes(undefined)) await new Promise<void>(platform.clock.soon);
    }
    step = computation.next(results);
  }
  return step.value;
}

/** A result is missing where the platform has no X25519 or refuses a key. Platforms differ in which keys they refuse. */
async function natively(
  { secret, keys }: Exchange,
  { exchange }: Platform,
): Promise<(Uint8Array | undefined)[]> {
  try {
    const withSecret = await exchange(secret);
    const results = await Promise.allSettled(keys.map(async (key) => withSecret(key)));
    return results.map((result) =>
      result.status === 'fulfilled' && result.value.length === EXCHANGE_KEY_BYTES
        ? copyBytes(result.value)
        : undefined,
    );
  } catch {
    return [];
  }
}
