/** What a seed decides about an evening before it begins. */

import { faultyMax } from '../../base/committee/quorum.ts';
import { Prng } from '../../base/prng.ts';

/** What can happen in a step, each with its weight. */
const WEIGHTS = {
  ready: 2,
  allReady: 4,
  sitOut: 1,
  leave: 2,
  leaveInGame: 2,
  remove: 1,
  allRemove: 1,
  knock: 2,
  newPhone: 1,
  approve: 1,
  allApprove: 2,
  lateApprove: 1,
  guestLeaves: 1,
  knockAndLeave: 2,
  kill: 2,
  close: 1,
  comeBack: 2,
  reload: 1,
  update: 1,
  lock: 1,
  unlock: 1,
  slow: 1,
  lie: 2,
  lurk: 2,
  mute: 1,
} as const;

export type StepKind = keyof typeof WEIGHTS;

/** Small tables have the most edges, and cost the least. */
const SIZES = [4, 3, 5, 4, 7, 2, 4, 6, 5, 10, 4, 8, 4, 9, 5, 12];
export const PAUSES_MS = [0, 0, 60, 300, 1_200, 4_000];
const STARTS = ['plain', 'plain', 'leaveAtStart', 'leaveWhileConfirming'] as const;

export interface EveningScenario {
  readonly seed: number;
  /** How many people begin: 2 to 12. Default: by the seed. */
  readonly n?: number | undefined;
}

export interface EveningPlan {
  readonly seed: number;
  readonly n: number;
  readonly liars: number;
  /** `only`: the one relay is bad until the steps end. `second`: a bad relay works beside an honest one, to the end. */
  readonly badRelay: 'only' | 'second';
  /** Whether the last guest leaves as the host starts, or while all compare the first fingerprint. */
  readonly start: (typeof STARTS)[number];
  /** Whether the pages make short codes, as the screens do. */
  readonly hasShortCodes?: boolean;
  readonly steps: readonly { readonly kind: StepKind; readonly pauseMs: number }[];
}

export function planOfEvening({
  seed,
  n = SIZES[seed % SIZES.length] as number,
}: EveningScenario): EveningPlan {
  const prng = new Prng(seed);
  const kinds = Object.entries(WEIGHTS).flatMap(([kind, weight]) =>
    Array<StepKind>(weight).fill(kind as StepKind),
  );
  const steps = Array.from({ length: 12 + prng.below(14) }, () => ({
    kind: prng.pick(kinds),
    pauseMs: prng.pick(PAUSES_MS),
  }));
  const liars = prng.chance(1, 4) ? 0 : faultyMax(n);
  const badRelay = prng.chance(1, 3) ? 'second' : 'only';
  return { seed, n, liars, badRelay, start: prng.pick(STARTS), hasShortCodes: seed % 5 === 3, steps };
}
