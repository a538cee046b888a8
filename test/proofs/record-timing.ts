import { delayMembers, failRounds, stagger } from '../../src/campaigns/periods/hostile.ts';
import { CONDUCTS } from '../../src/campaigns/periods/liars.ts';
import type { Scene, SceneOptions } from '../../src/campaigns/periods/scene.ts';
import { TIMEOUT_MS_MAX } from '../../src/node/engine/ordering/backoff.ts';
import { DEADLINE_MS_MIN } from '../../src/node/engine/ordering/patience.ts';
import { TotalOrder } from '../../src/protocol/order/total-order.ts';
import type { Recording } from './checker.ts';
import { OrderRecorder } from './record-order.ts';
import { PAUSE_MS } from './timing-mutants.ts';

/** The units of time in a millisecond. Each step takes one, so that no two have the same time. */
export const UNITS = 100_000;
/** The steps before a wait, in the same millisecond, make it seem shorter. */
const STEPS_MAX = UNITS / 10;
/** Enough for a broadcast, a request for a lost one, and a tick of the clock on which timeouts run out. */
const DELAY_MS = 200;
const SLOW_PROPOSAL_MS = 600;

/** What goes wrong in a run. Each returns at the time `stable`, with the delay and the pause that hold from then on. */
const TROUBLES = {
  async 'slow members'(scene: Scene) {
    await delayMembers(scene, 1_000);
    // A group takes a while to notice lost packets and restarts.
    if (scene.options.kind === 'group') await scene.world.pass(5_000);
    return { delayMs: DELAY_MS, pauseMs: 0 };
  },
  async 'failing links'(scene: Scene) {
    await failRounds(scene, ({ round }) => round >= 2 * scene.ids.length);
    scene.setLinks(true);
    return { delayMs: DELAY_MS, pauseMs: 0 };
  },
  /** Needs the code with `SOON_FULL`. */
  async pauses(scene: Scene) {
    await failRounds(scene, ({ round }) => round >= 3 * scene.ids.length - 1);
    await stagger(
      scene,
      PAUSE_MS,
      scene.ids.map((id) => (id % 2) * (0.8 + id / 100)),
    );
    return { delayMs: DELAY_MS, pauseMs: PAUSE_MS };
  },
  /** Other marks stay fast, so that only the growth of the timeout helps. A later mark replaces a proposal that has not left. */
  async 'slow proposals'(scene: Scene) {
    for (const id of scene.correct)
      scene.voices.set(id, (mark) => {
        if (scene.order(id).leader(mark.round) !== id) scene.say(id, mark);
        else
          scene.world.after(SLOW_PROPOSAL_MS, () => scene.marked[id] === mark.round && scene.say(id, mark));
      });
    return { delayMs: SLOW_PROPOSAL_MS + DELAY_MS, pauseMs: 0 };
  },
};

export interface TimedRun extends SceneOptions {
  readonly bad: keyof typeof TROUBLES;
  readonly conduct: keyof typeof CONDUCTS;
  /** The run ends if a message is not ordered within this time. Default: 30 s. */
  readonly withinMs?: number;
}

/** Records whole members, with the time of each step, for the duties of `proofs/Spec/Timing.lean`. `code` may be a patched copy. */
export async function recordTimed(
  code: { Scene: typeof Scene },
  { bad, conduct, withinMs = 30_000, ...options }: TimedRun,
): Promise<Recording & { isOrdered: boolean }> {
  let [nowMs, last] = [() => 0, 0];
  const clock = (): number => {
    last = Math.max(last + 1, Math.round(nowMs() * UNITS));
    return last;
  };
  const recorder = new OrderRecorder({ TotalOrder }, clock);
  const scene = await code.Scene.open({
    ...options,
    makeOrder(given, world) {
      nowMs = () => world.nowMs;
      return recorder.make(given);
    },
  });
  const { world, liars, correct } = scene;
  for (const liar of liars) CONDUCTS.silent(scene, liar);
  const { delayMs, pauseMs } = await TROUBLES[bad](scene);
  const stable = clock();
  for (const liar of liars) CONDUCTS[conduct](scene, liar);

  let isOrdered = true;
  for (const sender of correct.slice(-2)) {
    const sent = scene.member(sender).broadcast('move');
    const { seq } = await world.wait(sent);
    const hasOrdered = (id): boolean => scene.member(id).node.current.orderer.isOrdered(sender, seq);
    isOrdered &&= (await scene.timeUntil(() => correct.every(hasOrdered), withinMs)) < Infinity;
  }
  await world.pass(delayMs);
  const end = clock();
  // Once all is ordered nothing more is due, so the history goes on for as long as any duty may take.
  const horizon = isOrdered ? end + (pauseMs + TIMEOUT_MS_MAX + delayMs) * UNITS : end;
  const timing = {
    horizon,
    stable,
    delay: delayMs * UNITS,
    pause: pauseMs * UNITS,
    shortest: DEADLINE_MS_MIN * UNITS - STEPS_MAX,
    ceiling: TIMEOUT_MS_MAX * UNITS,
  };
  const label = `${bad}, ${conduct}, ${JSON.stringify(options)}`;
  return { ...recorder.recording(label, liars, false, timing), isOrdered };
}
