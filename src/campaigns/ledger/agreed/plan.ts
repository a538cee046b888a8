import { Prng } from '../../../base/prng.ts';

/** The attacks of a faulty member on a deployment of rules. Correct members must refuse to vote for the first three. */
export const RULES_LIES = [
  'huge rules',
  'broken rules',
  'withheld rules',
  'rival rules',
  'false file',
  'false parts',
  'burnt fuel',
] as const;
export type RulesLie = (typeof RULES_LIES)[number];

/**
 * The ways in which flawed rules fail. A step of their migration `throws`, `burns` all its fuel, or `stalls` at one
 * cursor. Or they fail to `load`: voters would refuse such rules, so they need a definition signed offline.
 */
export const FLAWS = ['throws', 'burns', 'stalls', 'load'] as const;
export type Flaw = (typeof FLAWS)[number];

/** What is decided before a run in which the members agree on the rules. */
export interface AgreedPlan {
  /**
   * How version 1 is deployed: with the `founding` definition, by a `vote`, or as `functions` from which the machine
   * later moves to agreed rules.
   */
  readonly beginning: 'founding' | 'vote' | 'functions';
  readonly lastVersion: 2 | 3;
  /** The flaw in a first attempt at version 2, which the next vote repairs. */
  readonly flaw: Flaw | 'none';
  /** Whether each migration step is reported as so much work that members save their state after every step. */
  readonly isLong: boolean;
  readonly lies: readonly RulesLie[];
  /**
   * When the membership changes: in the same definition `with` new rules, `during` their deployment, or `after` it.
   * With `recovery`, all members are lost during the deployment and new ones continue.
   */
  readonly change: 'with' | 'during' | 'after' | 'recovery';
  /** The version of the rules at whose first deployment the membership change of `change` takes place. */
  readonly changeVersion: number;
  /** Whether epochs end with a `quorum`, or need `all` members. */
  readonly changes: 'quorum' | 'all';
}

/** Mixed into the seed, so that these random choices are independent of the others in the same run. */
const STREAM = 0x7275_6c65;

/** Derives a random plan from a seed. Fixing a value in `given` does not change the other independent choices. */
export function agreedPlan(seed: number, given: Partial<AgreedPlan>): AgreedPlan {
  const prng = new Prng(seed ^ STREAM);
  const draw = <Name extends keyof AgreedPlan>(
    name: Name,
    choices: readonly AgreedPlan[Name][],
  ): AgreedPlan[Name] => {
    const drawn = prng.pick(choices);
    return given[name] ?? drawn;
  };
  const beginning = draw('beginning', ['founding', 'vote', 'functions']);
  const lastVersion = draw('lastVersion', [2, 3]);
  const flaw = draw('flaw', ['none', 'none', ...FLAWS]);
  const versions = [beginning === 'functions' ? 2 : 1, 2, lastVersion];
  return {
    beginning,
    lastVersion,
    flaw,
    isLong: draw('isLong', [false, true]),
    lies: draw('lies', [RULES_LIES, RULES_LIES.filter(() => prng.chance(1, 2))]),
    change: draw('change', flaw === 'load' ? ['with'] : ['with', 'during', 'after', 'recovery']),
    changeVersion: draw('changeVersion', flaw === 'load' ? [2] : versions),
    changes: draw('changes', ['quorum', 'quorum', 'all']),
  };
}
