/** One run of the campaign against the termination of agreements. `scripts/lab/README.md` describes it. */

import { AGREEMENT_FORMS } from '../../base/codec/agreement-frame.ts';
import { encodeAgreement } from '../../base/codec/agreement-message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { faultyMax } from '../../base/committee/quorum.ts';
import { Prng } from '../../base/prng.ts';
import { encodeBracha87 } from '../../protocol/agreement/bracha87/codec.ts';
import { CHAINED_PHASES, SLIDING_FROM } from '../../protocol/agreement/bracha87/late-phases.ts';
import { CommonScheduler } from './common-scheduler.ts';
import { LocalScheduler } from './local-scheduler.ts';
import { Scene, type SceneOptions } from './scene.ts';

/** What the member does that is told the decision before it has taken part. */
export const TOLD = ['calls', 'never calls', 'crashes with its answer', 'crashes later'] as const;

/** What a seed draws. A caller can fix any part. */
export interface StallPlan extends Pick<SceneOptions, 'kind' | 'form' | 'n' | 'seed'> {
  /** With local coins: for how many phases the scheduler attacks. With a common coin it attacks until a member decides. */
  readonly phases: number;
  /** With local coins: whether one member decides in the last of those phases. */
  readonly splits: boolean;
  /** Whether every local coin shows 0 during the attack. */
  readonly isLucky: boolean;
  /** Needs f >= 2 and a split. Without it, all correct members take part from the start. */
  readonly told: (typeof TOLD)[number] | undefined;
  /** Who restarts when the attack ends. With `random`, links also get random delays, and the liars send random votes. */
  readonly restarts: 'none' | 'the decider' | 'all' | 'random';
}

export interface StallResult {
  readonly plan: StallPlan;
  /** How many phases or rounds the scheduler has played, and whether it reached its aim. */
  readonly phases: number;
  readonly isWon: boolean;
  /** Each begins with the name of its checker. */
  readonly violations: readonly string[];
}

type AnyScheduler = LocalScheduler | CommonScheduler;

export function planStall(given: Partial<StallPlan> & { readonly seed: number }): StallPlan {
  const prng = new Prng(given.seed);
  const { form = prng.pick(given.kind === 'group' ? (['bit', 'value'] as const) : AGREEMENT_FORMS) } = given;
  const isCommon = form === 'common-bit' || form === 'common-value';
  const kinds = ['cluster', 'ordered cluster', ...(isCommon ? [] : (['group', 'group'] as const))] as const;
  const { n = prng.pick([4, 4, 5, 6, 7, 7, 7, 7, 8, 9, 10]), splits = isCommon || prng.chance(2, 3) } = given;
  const canTell = splits && n % 3 === 1 && n > 4;
  return {
    kind: prng.pick(kinds),
    form,
    n,
    splits,
    phases: prng.chance(splits ? 1 : 3, 4) ? CHAINED_PHASES - 2 + prng.below(14) : 1 + prng.below(7),
    isLucky: prng.chance(4, 5),
    told: canTell && prng.chance(3, 4) ? prng.pick(TOLD) : undefined,
    restarts: prng.pick(['none', 'the decider', 'all', 'random'] as const),
    ...given,
  };
}

export async function runStall(given: Partial<StallPlan> & { readonly seed: number }): Promise<StallResult> {
  const plan = planStall(given);
  const { n, form, told } = plan;
  // With a common coin the member that is told may have to hear the other proposals, and a further member lags.
  const isAbsent = told !== undefined && form !== 'common-value';
  const scene = await Scene.open({ ...plan, absent: isAbsent ? [n - 1] : [] });
  scene.isLucky = plan.isLucky;
  const lagging = told === undefined ? [] : scene.correct.slice(-faultyMax(n));
  const scheduler = scene.hasCommonCoin ? new CommonScheduler(scene, lagging) : new LocalScheduler(scene);
  const isWon = await (scheduler instanceof CommonScheduler
    ? scheduler.split()
    : scheduler.stall(plan.phases, plan));
  const violations = checkMemory(scene);
  if (told !== undefined) await tell(scene, scheduler, isWon ? told : undefined);
  await endAttack(scene, scheduler, plan.restarts);
  return { plan, phases: scheduler.phases, isWon, violations: [...violations, ...(await scene.verdict())] };
}

/** The log keeps the first 32 phases and six late ones. In each a member sends 2n+1 votes a step. */
function checkMemory(scene: Scene): string[] {
  const { n } = scene.committee;
  const most = (SLIDING_FROM + 3 + (scene.isOnBytes ? 3 * n : 0)) * 3 * (2 * n + 1);
  return scene.present
    .filter((id) => scene.votes(id) > most)
    .map((id) => `memory: member ${id} holds ${scene.votes(id)} votes`);
}

/** The liars tell the last member the decision of the first correct one. If there is none, the last member simply proposes. */
async function tell(scene: Scene, scheduler: AnyScheduler, told: StallPlan['told']): Promise<void> {
  const { world, committee } = scene;
  const id = committee.member(committee.n - 1);
  if (!scene.isRunning(id)) await scene.start(id);
  if (told === undefined) return scene.call(id);
  const common = scheduler instanceof CommonScheduler ? scheduler.decide : undefined;
  const decide =
    common === undefined ? encodeBracha87({ kind: 'decide', value: 1 }) : encodeAgreement(common);
  for (const from of [...scene.liars, scene.first]) scheduler.inject(from, id, decide);
  await world.pass(100);
  // On bytes it has learned only the result of one inner agreement, and the promise needs its call.
  if (told !== 'never calls' || scene.isOnBytes) scene.call(id);
  if (told === 'crashes with its answer') await world.until(() => !scene.waiting.has(id), 3_000);
  else if (told === 'crashes later') await world.pass(world.prng.below(2_000));
  else return;
  const hasAnswer = !scene.waiting.has(id);
  await restart(scene, scheduler, id, !hasAnswer);
}

async function restart(scene: Scene, scheduler: AnyScheduler, id: NodeId, calls: boolean): Promise<void> {
  scheduler.dropVotesTo(id);
  await scene.restart(id);
  if (calls) scene.call(id);
}

/** A member whose call was cut off repeats it. One that has had its answer does not. */
async function endAttack(
  scene: Scene,
  scheduler: AnyScheduler,
  restarts: StallPlan['restarts'],
): Promise<void> {
  const restarted = { none: [], 'the decider': [scene.first], all: scene.correct, random: [] }[restarts];
  for (const id of restarted) await restart(scene, scheduler, id, scene.waiting.has(id));
  scheduler.letGo();
  if (restarts === 'random') await disturb(scene, scheduler);
}

async function disturb(scene: Scene, scheduler: AnyScheduler): Promise<void> {
  const { world, correct } = scene;
  const { prng } = world;
  /** The members that are down, and whether each was waiting for its call. */
  const down = new Map<NodeId, boolean>();
  const revive = async (id: NodeId): Promise<void> => {
    await scene.start(id);
    if (down.get(id) === true) scene.call(id);
    down.delete(id);
  };
  scene.delayMs = () => 1 + prng.below(prng.pick([2, 40]));
  for (let turn = 0; turn < 30; turn += 1) {
    for (let lies = 0; lies < 20; lies += 1) scheduler.injectNoise();
    const id = prng.pick(correct);
    if (down.has(id)) await revive(id);
    else if (prng.chance(1, 3)) {
      down.set(id, scene.waiting.has(id));
      scene.kill(id);
    }
    await world.pass(prng.below(60));
  }
  for (const id of [...down.keys()]) await revive(id);
}
