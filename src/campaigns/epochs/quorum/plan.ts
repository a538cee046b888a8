import { Prng } from '../../../base/prng.ts';
import { FAULTS, type Fault } from '../../server.ts';

/** The points of a change at which a member can fail, in the order in which it passes them. */
export const STEPS = [
  'start',
  'voting',
  'carrying',
  'ready',
  'naming',
  'last cut',
  'signed',
  'handover stored',
  'frozen',
  'fetching',
  'finishing',
  'storing resend',
  'next log',
  'begun',
] as const;
export type Step = (typeof STEPS)[number];

/** The ways in which members stay away. */
export const ABSENCES = ['crash', 'hang', 'partition'] as const;
export type Absence = (typeof ABSENCES)[number];

/** What a change does. With `late joiner`, the new member starts only after commands have been answered without it. */
export const KINDS = [
  'limit',
  'payload',
  'key',
  'resize',
  'replace',
  'give up',
  'half',
  'late joiner',
] as const;
export type Kind = (typeof KINDS)[number];

export const LIES = [
  'other digest',
  'false marks',
  'false statement',
  'false handover',
  'false visit',
  'equivocate',
  'withhold',
  'silence',
] as const;
export type Lie = (typeof LIES)[number];

/** One change of a run, with its faults. */
export interface ChangePlan {
  readonly kind: Kind;
  readonly by: 'votes' | 'files';
  /** Whether a second proposal gets a quorum at the same time. */
  readonly hasRival: boolean;
  /**
   * The step of the epoch change at which members fail: as many as keep the absent and the Byzantine members at f in
   * total. Byzantine members with the lie `silence` hang at this step too.
   */
  readonly step: Step;
  readonly absence: Absence;
  /** For how many epoch changes the members that fail at `step` stay away, including this change. */
  readonly span: number;
  /** Whether the change prefers to remove failing or Byzantine members rather than healthy ones. */
  readonly hitsMovers: boolean;
  /**
   * An extra fault: one otherwise healthy member, and each member that returns from an absence, suffers `fault` at a
   * disk write of this step and restarts.
   */
  readonly restart: { readonly step: Step; readonly fault: Fault } | 'none';
  /** Whether one member has just skipped trimmed messages when the change begins. Requires `hasShortLogs`. */
  readonly skips: boolean;
  readonly lies: readonly Lie[];
  /** Whether the next change is proposed as soon as one member has switched, while states are copied slowly. */
  readonly isHasty: boolean;
  /** Whether a new member takes the name of one that has left, if there is one. */
  readonly readmits: boolean;
  /** Whether all absent members return at once after the change, while as many others go down. */
  readonly swaps: boolean;
  /** The data directory with which one member is started by mistake after the change. `old` is a copy from before it. */
  readonly wrongDirectory: 'none' | 'empty' | 'old';
}

/** All parameters that are fixed before a run starts. */
export interface QuorumPlan {
  readonly n: number;
  readonly liars: number;
  /** Whether logs keep only eight messages, and those of past epochs are dropped. */
  readonly hasShortLogs: boolean;
  readonly changes: readonly ChangePlan[];
}

/** The parts of a plan that the caller fixes. */
export type GivenPlan = Partial<Omit<QuorumPlan, 'changes'>> & {
  readonly changes?: readonly Partial<ChangePlan>[];
};

export const SIZES = [4, 5, 7, 10] as const;
const CHANGES = 3;

/**
 * Derives a test plan from a seed. Consecutive seeds cycle through the cluster sizes, and their epoch changes cycle
 * through all pairs of failure step and kind of absence. The other parameters are pseudo-random.
 */
export function quorumPlan(seed: number, given: GivenPlan = {}): QuorumPlan {
  const prng = new Prng(seed);
  const { n = SIZES[seed % SIZES.length] ?? 4 } = given;
  const f = Math.floor((n - 1) / 3);
  const drawn = { liars: prng.pick([0, 0, prng.below(f + 1), f]), hasShortLogs: prng.chance(1, 4) };
  const {
    liars,
    hasShortLogs,
    changes = Array.from({ length: CHANGES }, () => ({})),
  } = { ...drawn, ...given };
  // A caller that scripts the changes gets only the further events that it names.
  const isOpen = given.changes === undefined;
  const change = (fixed: Partial<ChangePlan>, at: number): ChangePlan => {
    const turn = Math.floor(seed / SIZES.length) * CHANGES + at;
    const restart = { step: prng.pick(STEPS), fault: prng.pick(FAULTS) };
    const step = STEPS[turn % STEPS.length] ?? 'start';
    const plan: ChangePlan = {
      // After half of the members are replaced, a single member may have to prove a state to the new ones. That needs
      // logs that reach back to the state's seal, so `half` is not combined with short logs.
      kind: prng.pick(
        KINDS.filter((kind) =>
          kind === 'half' ? !hasShortLogs : kind !== 'late joiner' || step === 'start',
        ),
      ),
      by: prng.pick(['votes', 'votes', 'files']),
      hasRival: prng.chance(1, 2),
      step,
      absence: ABSENCES[turn % ABSENCES.length] ?? 'crash',
      span: prng.pick([1, 1, 2, 3]),
      hitsMovers: prng.chance(1, 2),
      restart: prng.chance(3, 4) ? restart : 'none',
      skips: prng.chance(1, 2) && hasShortLogs,
      lies: LIES.filter(() => prng.chance(1, 3)),
      isHasty: isOpen && prng.chance(1, 3),
      readmits: isOpen && prng.chance(2, 3),
      swaps: isOpen && prng.chance(1, 3),
      wrongDirectory: isOpen ? prng.pick(['none', 'empty', 'old']) : 'none',
      ...fixed,
    };
    // A member that fails later, or pretends to run, can leave the next epoch without a quorum until the joiner starts.
    const late = {
      by: 'files',
      hasRival: false,
      step: 'start',
      hitsMovers: false,
      lies: ['silence'],
    } as const;
    return plan.kind === 'late joiner' ? { ...plan, ...late } : plan;
  };
  return { n, liars, hasShortLogs, changes: changes.map(change) };
}
