/**
 * The rule by which the log's index drops this member's votes in late phases, so that a long agreement has a summary of
 * bounded size. Recovery applies the same rule and compares the summaries, so the rule is part of version 7 of the log.
 *
 * Invariants:
 * - A vote is dropped only in a phase in which the member never votes again, even after a restart.
 * - Votes of the first 32 phases stay. They hold the proposal, and a release up to 0.10.0 would vote there a second time.
 */

import { PHASES_AHEAD } from '../../protocol/agreement/bracha87/consensus.ts';
import { floorOf, frontOf } from '../../protocol/agreement/bracha87/late-phases.ts';
import type { AgreementMemory } from '../../protocol/member/agreements/agreements.ts';
import { latePhaseOf } from '../../protocol/member/agreements/late-messages.ts';

/** The keys of the late votes in one binary agreement. */
export class LateVotes {
  readonly #byPhase = new Map<number, string[]>();

  /** Adds the key of a vote, and returns the keys of the votes to drop. */
  add(phase: number, key: string): readonly string[] {
    const known = this.#byPhase.get(phase);
    if (known !== undefined) {
      known.push(key);
      return [];
    }
    this.#byPhase.set(phase, [key]);
    const floor = floorOf(frontOf(phase, PHASES_AHEAD));
    const dropped = [...this.#byPhase].filter(([earlier]) => earlier < floor);
    for (const [earlier] of dropped) this.#byPhase.delete(earlier);
    return dropped.flatMap(([, keys]) => keys);
  }
}

export function hasLateVotes({ open }: AgreementMemory): boolean {
  return open.some(({ form, stated }) => stated.some((vote) => latePhaseOf(form, vote) !== undefined));
}
