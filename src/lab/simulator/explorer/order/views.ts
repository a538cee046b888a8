import type { Committee } from '../../../../base/committee/committee.ts';
import { OrderReplica, type Streams } from './observer.ts';

/** Where a member is that has taken in some instances. */
export interface View {
  /** The round that it may mark. */
  readonly round: number;
  /** Whether it could take in all of them. */
  readonly isWhole: boolean;
}

/** Where members are that have taken in parts of streams: worked out once for each part. */
export class Views {
  readonly #committee: Committee;
  readonly #known = new Map<string, View>();

  constructor(committee: Committee) {
    this.#committee = committee;
  }

  /** Where a member is, by the last instance of each of these streams that it has. */
  of(streams: Streams): (until: readonly number[]) => View {
    const texts = streams.map((marks) => {
      const parts = marks.map(
        ({ round, seen, expected = [] }) => `${round}${seen.join('')}${expected.join('')}`,
      );
      return [...marks.keys(), marks.length].map((length) => `${parts.slice(0, length).join()};`);
    });
    return (until) => {
      let key = '';
      for (let id = 0; id < until.length; id += 1) key += texts[id]?.[until[id] ?? 0];
      const known = this.#known.get(key);
      if (known !== undefined) return known;
      const observer = new OrderReplica(this.#committee, streams).deliver(until);
      const view = { round: observer.round, isWhole: observer.hasTaken(until) };
      this.#known.set(key, view);
      return view;
    };
  }
}
