/** What liars do with their marks. Each conduct lasts until the next one is chosen. */

import type { NodeId } from '../../base/committee/committee.ts';
import type { Scene } from './scene.ts';

/** An instance that no stream reaches. */
const MISSING = 1e9;
/** No correct member echoes a mark that is further ahead. */
const AHEAD_ROUNDS = 8;
const WATCH_MS = 100;

type Conduct = (scene: Scene, liar: NodeId) => void;

export const CONDUCTS: Readonly<Record<'honest' | 'silent' | 'absent leader' | 'invalid leader', Conduct>> = {
  honest: (scene, liar) => void scene.voices.delete(liar),
  silent: (scene, liar) => void scene.voices.set(liar, () => undefined),
  /** It ends rounds early and supports nobody. In its own rounds all must wait for it. */
  'absent leader': (scene, liar) => markEmptily(scene, liar, false),
  /** The same, but nobody waits in its own rounds, so they do not lengthen the timeout. */
  'invalid leader': (scene, liar) => markEmptily(scene, liar, true),
};

/** Marks each round as it begins, without a pause, and claims to have seen nothing. */
function markEmptily(scene: Scene, liar: NodeId, marksOwnRounds: boolean): void {
  const voice = (): void => undefined;
  scene.voices.set(liar, voice);
  let said = 0;
  const watch = (): void => {
    if (scene.voices.get(liar) !== voice) return;
    scene.world.after(WATCH_MS, watch);
    const order = scene.order(liar);
    if (order.round <= said) return;
    said = order.round;
    if (marksOwnRounds || order.leader(said) !== liar)
      scene.say(liar, { round: said, seen: scene.ids.map(() => 0) });
  };
  watch();
}

/** Blocks the liar's stream until a round that is `ahead` rounds away has passed, with a mark that names missing instances. */
export async function blockStream(scene: Scene, liar: NodeId, ahead: number = AHEAD_ROUNDS): Promise<void> {
  scene.say(liar, { round: scene.order(liar).round + ahead, seen: scene.ids.map(() => MISSING) });
  await scene.world.pass(WATCH_MS);
}
