import type { AnyMachine } from '../../../cluster/replicate.ts';
import { monotonicMs } from '../../../host/platform/clock.ts';

const PRICE_MAX = 32;
/** Computing a machine's status costs more than a command. */
const KEPT_MS = 1_000;

const prices = new WeakMap<object, { readonly price: number; readonly atMs: number }>();

/**
 * The factor on what a command costs its address. It rises once this member's share of the memory for ids is half full, or
 * twenty addresses within their rate could fill that share and lock all others out.
 */
export function idPrice(machine: Pick<AnyMachine, 'status'>): number {
  const known = prices.get(machine);
  if (known !== undefined && monotonicMs() - known.atMs < KEPT_MS) return known.price;
  const used = Math.min(1, machine.status().clients?.idsUsed ?? 0);
  const price = 1 + Math.max(0, 2 * used - 1) * (PRICE_MAX - 1);
  prices.set(machine, { price, atMs: monotonicMs() });
  return price;
}
