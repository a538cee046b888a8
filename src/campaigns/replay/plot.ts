import type { Prng } from '../../base/prng.ts';
import type { World } from '../epochs/member.ts';
import { Forger } from './forger.ts';
import { Memory } from './memory.ts';

/** What all liars of a run share. */
export interface Plot {
  readonly prng: Prng;
  readonly memory: Memory;
  readonly forger: Forger;
  readonly note: (event: string) => void;
}

/** The result of a run beside replaying liars. */
export interface ReplayResult {
  /** The violated properties, as sentences that begin with the name of their checker. */
  readonly violations: readonly string[];
  /** The duration of the run, in virtual time. */
  readonly ms: number;
  /** How often each log event, act and way of lying occurred. */
  readonly seen: Readonly<Record<string, number>>;
  /** By each kind of message that occurred: how often the liars sent it again. */
  readonly replays: Readonly<Record<string, number>>;
}

export function plotOf({ prng, auditor }: World): Plot {
  const note = (event: string): void => auditor.note(event);
  return { prng, memory: new Memory(prng), forger: new Forger(() => note('lie: signed again')), note };
}

export function resultOf({ auditor, cluster }: World, { memory }: Plot): ReplayResult {
  return {
    violations: [...auditor.violations],
    ms: cluster.nowMs,
    seen: auditor.seen,
    replays: Object.fromEntries(memory.shelves.map(({ kind, replays }) => [kind, replays])),
  };
}
