import { Prng } from '../../base/prng.ts';
import type { Fault } from '../server.ts';
import { type AgreedPlan, agreedPlan } from './agreed/plan.ts';

/** The ways in which a liar tampers with its responses on a machine's channels. */
const BENDS = [
  'false piece',
  'no piece',
  'false seal',
  'false edge',
  'false base',
  'false outcomes',
] as const;
/** The unsolicited messages with which a liar floods a machine's channels. */
const CHANNEL_FLOODS = ['flood of questions', 'flood of requests for pieces', 'garbage'] as const;
/** The malicious messages that a liar broadcasts. */
const BROADCASTS = [
  'false clock',
  'false ready',
  'vote to begin anew',
  'flood of commands',
  'flood of asks',
  'malformed command',
] as const;

export const LIES = [...BENDS, ...CHANNEL_FLOODS, ...BROADCASTS] as const;
export type Lie = (typeof LIES)[number];

/** One fault, injected at a chosen write. */
export interface Strike {
  readonly member: string;
  /**
   * The number, from 1, of the write that fails. Only writes to the files of the member's machine count; with agreed
   * rules, all its writes until the membership changes.
   */
  readonly write: number;
  readonly fault: Fault;
}

/** All parameters that are fixed before a ledger run starts. */
export interface LedgerPlan {
  /** The number of members in the first epoch. As many of them lie as the cluster tolerates. */
  readonly n: number;
  /**
   * How the members change. Joiners replace the `liars`; or two joiners replace `half` of four; or four `grow` to ten; or seven
   * `shrink` to four. In the last three a liar stays. In a `recovery` joiners replace all.
   */
  readonly change: 'liars' | 'half' | 'grow' | 'shrink' | 'recovery';
  /** Whether the liars claim to have no state, and neither offer nor sign the true one. */
  readonly hides: boolean;
  /**
   * Whether members p1 and then p2 are offline, before the membership change, for longer than the logs retain messages.
   * p2 goes offline when p1 begins to fetch the state.
   */
  readonly awayInTurn: boolean;
  /** Whether version 1 of the rules keeps its state as one object or as keys and values. */
  readonly form: 'object' | 'keys';
  /** The first epoch in which the cluster keeps a record. */
  readonly recordFrom: 1 | 2 | 'never';
  /** The numbers of correct members (`joiners`) and of liars (`lyingJoiners`) that join in the second epoch. */
  readonly joiners: number;
  readonly lyingJoiners: number;
  /** The lies of this run. All liars tell the same ones, as if they colluded. */
  readonly lies: readonly Lie[];
  /** Whether the liars attack the broadcast, too. Then few of their own messages get through. */
  readonly attacksBroadcast: boolean;
  /** The kind of rules upgrade. A `long` migration is more work than fits between two seals. */
  readonly upgrade: 'none' | 'short' | 'long';
  /** Whether the upgrade of the rules is forced, without waiting for members that lack the new version. */
  readonly force: boolean;
  /**
   * What one member computes wrongly, once, in the second epoch. That member counts as one of the epoch's faulty
   * members.
   */
  readonly glitch: 'none' | 'state' | 'result';
  /** Whether the state machine starts only after retention has trimmed the beginning of the logs. */
  readonly startsLate: boolean;
  /** Whether the state is large enough to be transferred in several pieces. */
  readonly isLarge: boolean;
  /**
   * Processes and disks fail, and liars flood, until this time. Liars tamper with their responses for the whole run.
   */
  readonly faultsMs: number;
  /** Operators hand over the next definition after this time. */
  readonly changeMs: number;
  /** The delay before correct joiners start, so that lying joiners can first obtain a state to lie about. */
  readonly joinDelayMs: number;
  /** One correct member is down for `ms`, starting at `fromMs`. */
  readonly absence: { readonly fromMs: number; readonly ms: number };
  /** On average, one in this many steps in which a correct member writes ends in a fault. */
  readonly writesPerFault: number;
  readonly strike?: Strike | undefined;
  /** Present if the members agree on the rules. It then decides when the membership changes, instead of `changeMs`. */
  readonly agreed?: AgreedPlan | undefined;
}

/** The parts of a plan that the caller fixes. If `agreed` is present, even empty, the members agree on the rules. */
export type GivenPlan = Partial<Omit<LedgerPlan, 'agreed'>> & { readonly agreed?: Partial<AgreedPlan> };

/**
 * The settings that every plan with agreed rules needs. All members run the same sandboxed file, so no `glitch` can be
 * injected at a single member.
 */
const AGREED_RULES = {
  form: 'keys',
  recordFrom: 1,
  glitch: 'none',
  upgrade: 'none',
  startsLate: false,
} as const;

/**
 * The settings for plans in which a single correct member may have to serve the state. Proving that state needs the
 * record, so the cluster keeps one from the start.
 */
const FEW_HOLDERS = {
  n: 4,
  recordFrom: 1,
  glitch: 'none',
  attacksBroadcast: false,
  upgrade: 'none',
  startsLate: false,
} as const;

/**
 * The kinds of run, each with the settings that it fixes. Seeds rotate through them, unless the number of members is
 * given.
 */
export const SITUATIONS = {
  usual: {},
  hiding: { hides: true, startsLate: false },
  half: { ...FEW_HOLDERS, change: 'half', hides: true, joiners: 2, lyingJoiners: 0 },
  grow: { ...FEW_HOLDERS, change: 'grow', hides: true, joiners: 5, lyingJoiners: 1 },
  shrink: {
    n: 7,
    change: 'shrink',
    glitch: 'none',
    attacksBroadcast: false,
    startsLate: false,
    force: true,
    joiners: 0,
    lyingJoiners: 0,
  },
  away: { ...FEW_HOLDERS, awayInTurn: true, hides: true },
} as const satisfies Record<string, Partial<LedgerPlan>>;

/** Whether the operator delays the membership change until the machine runs, and lists it in the next definition. */
export function namesMachine({ change, awayInTurn, startsLate, lyingJoiners }: LedgerPlan): boolean {
  // If the next definition lists no machines, a lying joiner can keep a machine that starts late from ever starting.
  return change !== 'liars' || awayInTurn || (startsLate && lyingJoiners > 0);
}

/** Derives a random plan from a seed. Fixing a value in `given` does not change the other independent choices. */
export function ledgerPlan(seed: number, { agreed: ofRules, ...given }: GivenPlan = {}): LedgerPlan {
  const agreed = ofRules && agreedPlan(seed, ofRules);
  const isRecovery = agreed?.change === 'recovery';
  const { usual, ...rare } = SITUATIONS;
  const situations: Partial<LedgerPlan>[] = Object.values(rare).flatMap((one) => [usual, one]);
  const fixed: Partial<LedgerPlan> = {
    ...(agreed ? AGREED_RULES : given.n === undefined && situations[seed % situations.length]),
    // An epoch change that needs all members waits for the liars' broadcasts too, so the liars must not disrupt those.
    ...(agreed?.changes === 'all' && { attacksBroadcast: false }),
    ...(isRecovery && { change: 'recovery' }),
    ...given,
  };
  const prng = new Prng(seed);
  const draw = <Name extends keyof LedgerPlan>(
    name: Name,
    choices: readonly LedgerPlan[Name][],
  ): LedgerPlan[Name] => {
    const drawn = prng.pick(choices);
    return fixed[name] ?? drawn;
  };
  const n = draw('n', [4, 4, 4, 4, 4, 4, 5, 5, 6, 7, 8, 9]);
  const f = Math.floor((n - 1) / 3);
  const glitch = draw('glitch', ['none', 'none', 'state', 'result']);
  const lyingJoiners = draw('lyingJoiners', glitch === 'none' ? [0, f, f] : [f - 1]);
  const faultsMs = draw('faultsMs', [8_000, 16_000]);
  const eighths = (...counts: number[]): number[] => counts.map((count) => (count * faultsMs) / 8);
  return {
    n,
    change: fixed.change ?? 'liars',
    hides: fixed.hides ?? false,
    awayInTurn: fixed.awayInTurn ?? false,
    faultsMs,
    glitch,
    lyingJoiners,
    joiners: draw('joiners', isRecovery ? [n - lyingJoiners] : [f - lyingJoiners, f - lyingJoiners + 1]),
    form: draw('form', ['object', 'keys']),
    recordFrom: draw('recordFrom', [1, 1, 2, 'never']),
    lies: draw('lies', [LIES.filter(() => prng.chance(1, 2)), [prng.pick(LIES), prng.pick(LIES)]]),
    attacksBroadcast: draw('attacksBroadcast', [false, false, false, true]),
    upgrade: draw('upgrade', ['none', 'none', 'short', 'long']),
    // Force the upgrade if a liar is in the second epoch, because it could refuse for ever to report itself ready.
    force: draw('force', lyingJoiners > 0 ? [true] : [false, false, true]),
    startsLate: draw('startsLate', [false, false, false, true]),
    isLarge: draw('isLarge', [false, true]),
    changeMs: draw('changeMs', eighths(1, 2, 4, 6)),
    absence: draw('absence', [{ fromMs: prng.below(faultsMs / 2), ms: prng.pick(eighths(0, 2, 4)) }]),
    joinDelayMs: draw('joinDelayMs', [0, 3_000, 3_000]),
    writesPerFault: draw('writesPerFault', [100, 400, 1_600]),
    ...(fixed.strike && { strike: fixed.strike }),
    ...(agreed && { agreed }),
  };
}
