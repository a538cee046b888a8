import type { Committee } from '../../../base/committee/committee.ts';
import type { Limits } from '../../../base/committee/limits.ts';
import { type BacklogLimits, backlogLimits, SPARE_INSTANCES } from './limits.ts';
import { StreamBytes } from './stream-bytes.ts';

/** The pause between two marks doubles 32 times over the spare instances, so it is years long before they run out. */
const SPARE_PER_DOUBLING = SPARE_INSTANCES / 32;

/**
 * Keeps this member's unordered instances below what its peers vouch for. Otherwise its marks could be stuck behind a message
 * that only they can make room for. `ordered` is the last own instance that some correct member has ordered.
 */
export class OwnBacklog {
  /** It includes the instances that are under way. */
  readonly bytes: StreamBytes;
  readonly #limits: BacklogLimits;

  constructor(committee: Committee, limits: Limits) {
    this.#limits = backlogLimits(committee, limits);
    this.bytes = new StreamBytes(this.#limits.freeBytes);
  }

  /** Own messages may enter instances below `until`, and until they have taken `bytes`. */
  room(ordered: number, isClosing: boolean): { readonly until: number; readonly bytes: number } {
    const { instances, bytes } = isClosing ? this.#limits.closing : this.#limits.open;
    return { until: ordered + instances, bytes: bytes - this.bytes.after(ordered) };
  }

  /** Ticks that must lie between two own marks: none, unless very many are unordered. */
  markPauseTicks(ordered: number): number {
    const spare = this.bytes.last - ordered - this.#limits.closing.instances;
    return spare < SPARE_PER_DOUBLING ? 0 : 2 ** Math.floor(spare / SPARE_PER_DOUBLING);
  }
}
