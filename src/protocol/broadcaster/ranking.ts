import type { NodeId } from '../../base/committee/committee.ts';

/** For each member, the highest instance that it has named for some purpose. Reports may be reordered, so none ever falls. */
export class Ranking {
  readonly #byMember: number[];
  /** Ascending. Undefined while it is out of date. */
  #sorted: Float64Array | undefined;

  constructor(n: number) {
    this.#byMember = new Array<number>(n).fill(1);
  }

  of(member: NodeId): number {
    return this.#byMember[member] as number;
  }

  raise(member: NodeId, instance: number): void {
    if (instance <= this.of(member)) return;
    this.#byMember[member] = instance;
    this.#sorted = undefined;
  }

  /** The highest instance that so many members have reached. */
  reachedBy(members: number): number {
    this.#sorted ??= new Float64Array(this.#byMember).sort();
    return this.#sorted[this.#sorted.length - members] as number;
  }
}
