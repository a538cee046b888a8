import { Prng } from '../../base/prng.ts';

/** The acts that can come in any order. All but the last two change the epoch. */
const ACTS = ['limit', 'deploy', 'replace', 'grow', 'key', 'absence', 'restart'] as const;
/** `expel` replaces the liars, `adopt` takes up `changes: 'quorum'`, and `record` begins the record. */
export type Act = (typeof ACTS)[number] | 'expel' | 'adopt' | 'record';

export interface ReplayPlan {
  readonly n: number;
  /** How the first epoch changes. With `all` the liars only listen during a change that needs them. */
  readonly changes: 'quorum' | 'all';
  /** Whether logs keep only a few messages, so that a member that was away must fetch the state. */
  readonly hasShortLogs: boolean;
  /** Whether one correct member is down during each change. */
  readonly missesChanges: boolean;
  /** Whether the liars run as two copies at times. */
  readonly hasCopies: boolean;
  /** Whether new members download the earlier epochs. */
  readonly fetchesHistory: boolean;
  /** Whether each act follows as soon as all members have begun the epoch, without waiting for states and commands. */
  readonly isHurried: boolean;
  readonly acts: readonly Act[];
}

const ACTS_PER_RUN = 4;

/** Draws what `given` leaves open. */
export function replayPlan(seed: number, given: Partial<ReplayPlan>): ReplayPlan {
  const prng = new Prng(seed ^ 0x5eed);
  const { n = prng.pick([4, 4, 7]), changes = prng.chance(1, 5) ? 'all' : 'quorum' } = given;
  const some = Array.from({ length: ACTS_PER_RUN }, () => prng.pick(ACTS));
  const opening: readonly Act[] = prng.pick([
    ['record', 'replace', 'adopt', ...some.slice(2)],
    ['replace', 'adopt', ...some.slice(2)],
    ['deploy', 'expel', 'limit'],
    ['limit', 'replace'],
  ]);
  const ending: readonly Act[] = prng.chance(1, 4) ? ['expel', 'limit'] : [];
  return {
    hasShortLogs: prng.chance(1, 2),
    missesChanges: prng.chance(1, 3),
    hasCopies: prng.chance(1, 2),
    fetchesHistory: prng.chance(1, 2),
    isHurried: changes === 'quorum' && prng.chance(1, 2),
    acts: changes === 'all' ? opening : [...some, ...ending],
    ...given,
    n,
    changes,
  };
}
