/** One run of the campaign `periods`: hostile and timely periods in turn. `scripts/lab/README.md` has the checkers. */

import type { NodeId } from '../../base/committee/committee.ts';
import { faultyMax } from '../../base/committee/quorum.ts';
import { Prng } from '../../base/prng.ts';
import { TIMEOUT_MS_MAX } from '../../node/engine/ordering/backoff.ts';
import { delayMembers, failRounds, stagger } from './hostile.ts';
import { blockStream, CONDUCTS } from './liars.ts';
import { Scene } from './scene.ts';

const PERIODS = 3;
const SIZES = [4, 4, 4, 5, 6, 7, 7, 10];
/** The window with which backlogs fill soonest. */
const WINDOW = 4;
const LENGTH_MS_MIN = 500;
/** What any recovery may take: new links, requests for lost messages, and the usual timeouts for liars that lead. */
const RECOVERY_MS = 10_000;
/** A member's pause between marks is at most this share of the time without a cut. */
const PAUSE_SHARE = 1 / 32;
/** After this many messages, members have forgotten how long their marks took in a hostile period. */
const CALM_MESSAGES = 16;

export interface Period {
  readonly hostility: 'failing links' | 'slow members';
  readonly lengthMs: number;
  /** What the liars do with their marks once the network is timely. */
  readonly conduct: keyof typeof CONDUCTS;
}

export interface PeriodsPlan {
  readonly seed: number;
  readonly kind: 'group' | 'cluster';
  readonly n: number;
  readonly liars: readonly number[];
  readonly periods: readonly Period[];
}

export interface PeriodsOptions extends Partial<PeriodsPlan> {
  readonly seed: number;
  /** The longest hostile period. Default: four hours. */
  readonly lengthMsMax?: number;
}

export interface PeriodsResult {
  readonly plan: PeriodsPlan;
  /** By period: how long the order took to recover, and how long it was allowed to. */
  readonly recoveries: readonly { readonly tookMs: number; readonly allowedMs: number }[];
  /** Each begins with its checker. A run ends after the first period that has one. */
  readonly violations: readonly string[];
}

function planOf(options: PeriodsOptions): PeriodsPlan {
  const { seed, lengthMsMax = 14_400_000 } = options;
  const prng = new Prng(seed);
  const { n = prng.pick(SIZES), kind = prng.chance(1, 4) ? 'group' : 'cluster' } = options;
  const [first, stride] = [prng.below(n), prng.pick([1, 1, 2])];
  const liars = Array.from({ length: faultyMax(n) }, (_, at) => (first + at * stride) % n);
  const periods = Array.from(
    { length: PERIODS },
    (): Period => ({
      hostility: kind === 'cluster' && prng.chance(2, 3) ? 'failing links' : 'slow members',
      lengthMs: Math.round(LENGTH_MS_MIN * (lengthMsMax / LENGTH_MS_MIN) ** (prng.below(11) / 10)),
      conduct: prng.pick(['honest', 'silent', 'absent leader', 'absent leader', 'invalid leader']),
    }),
  );
  return { seed, kind, n, liars: options.liars ?? liars, periods: options.periods ?? periods };
}

export async function runPeriods(options: PeriodsOptions): Promise<PeriodsResult> {
  const plan = planOf(options);
  const scene = await Scene.open({ ...plan, limits: { window: WINDOW } });
  const recoveries: PeriodsResult['recoveries'][number][] = [];
  const violations: string[] = [];
  for (const [at, period] of plan.periods.entries()) {
    const allowedMs = await beHostile(scene, period);
    for (const liar of scene.liars) CONDUCTS[period.conduct](scene, liar);
    const tookMs = await timeToOrderNew(scene, scene.correct, allowedMs);
    recoveries.push({ tookMs, allowedMs });
    const lateChecker = tookMs > allowedMs ? 'recovery' : await beTimely(scene, allowedMs);
    if (lateChecker !== undefined) violations.push(`${lateChecker}: in period ${at + 1}, ${describe(scene)}`);
    if (scene.forks.size > 0)
      violations.push(`order: members differ in the cuts of rounds ${[...scene.forks]}`);
    if (violations.length > 0) break;
  }
  return { plan, recoveries, violations };
}

/** Returns how long the order may take to recover: `docs/design/order.md#recovery`. */
async function beHostile(scene: Scene, { hostility, lengthMs }: Period): Promise<number> {
  const { world, ids, liars, correct } = scene;
  const { prng } = world;
  const startMs = world.nowMs;
  for (const liar of liars)
    CONDUCTS[hostility === 'slow members' && prng.chance(1, 2) ? 'honest' : 'silent'](scene, liar);
  if (hostility === 'slow members') {
    await delayMembers(scene, lengthMs);
    return RECOVERY_MS + 2 * ids.length * Math.min(lengthMs, TIMEOUT_MS_MAX);
  }
  let restartMs = prng.chance(1, 2) ? startMs + prng.below(lengthMs) : Number.POSITIVE_INFINITY;
  const { pauseMs } = await failRounds(scene, async ({ round }) => {
    // The period ends so that a liar leads next.
    if (world.nowMs - startMs >= lengthMs) return (round + 1) % ids.length === (liars[0] ?? 0);
    if (world.nowMs < restartMs) return false;
    restartMs = Number.POSITIVE_INFINITY;
    await scene.restart(prng.pick(correct));
    return false;
  });
  const allowedMs = RECOVERY_MS + ids.length * PAUSE_SHARE * (world.nowMs - startMs);
  await stagger(
    scene,
    pauseMs,
    ids.map(() => prng.pick([0, 0, 0.8, 0.9])),
  );
  return allowedMs;
}

/** Runs the rest of a timely period, in which each liar also sends a message behind a blocked mark. Returns the checker that fails. */
async function beTimely(scene: Scene, allowedMs: number): Promise<string | undefined> {
  const { prng } = scene.world;
  for (let sent = 0; sent < CALM_MESSAGES; sent += 1)
    if ((await timeToOrderNew(scene, [prng.pick(scene.correct)], allowedMs)) > allowedMs) return 'progress';
  for (const liar of scene.liars) {
    CONDUCTS.silent(scene, liar);
    await scene.world.pass(1_000);
    await blockStream(scene, liar);
    if ((await timeToOrderNew(scene, [liar], RECOVERY_MS)) > RECOVERY_MS) return 'blocked';
  }
  return undefined;
}

/** Lets these members send a message. Returns the time until every correct member has ordered those, and all that it has delivered. */
function timeToOrderNew(scene: Scene, senders: readonly NodeId[], withinMs: number): Promise<number> {
  const seqs = new Map<NodeId, number>();
  for (const sender of senders)
    scene
      .member(sender)
      .broadcast('move')
      .then(
        ({ seq }) => seqs.set(sender, seq),
        () => undefined,
      );
  const hasOrdered = (id: NodeId): boolean =>
    scene.view(id).waiting === 0 &&
    [...seqs].every(([sender, seq]) => scene.member(id).node.current.orderer?.isOrdered(sender, seq));
  return scene.timeUntil(() => seqs.size === senders.length && scene.correct.every(hasOrdered), withinMs);
}

function describe(scene: Scene): string {
  const states = scene.correct.map((id) => {
    const { round, decided, waiting } = scene.view(id);
    return `${waiting} messages wait in round ${round}, after the cut of round ${decided}`;
  });
  return [...new Set(states)].join('; ');
}
