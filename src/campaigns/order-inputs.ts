import { toHex } from '../base/bytes.ts';

/**
 * Checks the assumption of the order's proof: by the end of an epoch, all correct members have given the order the same
 * instances. Reliable broadcast makes their contents equal, so comparing the last instance of each stream is enough.
 *
 * A difference counts even if no fork follows in that run, since a faulty member could turn it into one.
 */
export class OrderInputChecker {
  /** By the digest of the epoch's definition: what the first member to finish that epoch reported. */
  readonly #first = new Map<string, { readonly name: string; readonly last: string }>();
  #violation: string | undefined;

  /**
   * Records that a correct member has finished ordering an epoch. `instances` has, for each sender, the last instance
   * that the member passed to the ordering protocol.
   */
  report(name: string, epoch: Uint8Array, instances: readonly number[]): void {
    const last = instances.join(', ');
    const first = this.#first.get(toHex(epoch)) ?? { name, last };
    this.#first.set(toHex(epoch), first);
    if (first.last !== last)
      this.#violation ??= `order input: the streams end at ${first.last} for ${first.name}, but at ${last} for ${name}`;
  }

  /**
   * Throws the violation that `report` has found. `report` cannot throw: it runs inside a node, which would catch that.
   * @throws Error if two reports about one epoch differ
   */
  check(): void {
    if (this.#violation !== undefined) throw new Error(this.#violation);
  }
}
