/** Parts of a long life that chance would not arrange. All members are connected before and after each. */

import { VALUE_BYTES_MAX } from '../../base/codec/agreement-frame.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { OWN_VALUES_MAX, SETTLED_TOPICS_MAX } from '../../protocol/member/agreements/agreements.ts';
import type { Life } from './life.ts';

/** Until a group's links have ended, they keep all messages for an absent member. */
const LINKS_END_MS = 60_000;
const RETURN_MS = 15_000;
/** They take far less than any retention of the laboratory. */
const MESSAGES = 20;

/** Lets the other members do something while these are cut off. */
async function without(
  { scene, world }: Life,
  absent: readonly NodeId[],
  act: (present: readonly NodeId[]) => Promise<void>,
): Promise<void> {
  for (const id of absent) scene.cutOff(id);
  await world.pass(LINKS_END_MS);
  await act(scene.committee.ids.filter((id) => !absent.includes(id)));
  for (const id of absent) scene.reconnect(id);
  await world.pass(RETURN_MS);
}

/**
 * At the beginning of a life, f correct members miss the first decisions, and f others the next. So those in between drop the first,
 * while the second set keeps them. The late members then call the old topics, which must leave them room for a new one.
 */
export async function twoAbsences(life: Life): Promise<void> {
  const { correct, liars } = life.scene;
  const [late, keeping] = [correct.slice(0, liars.length), correct.slice(-liars.length)];
  await without(life, late, async (present) => {
    await life.agreeOnMany(present, 'missed', OWN_VALUES_MAX, 'ten');
    await life.agreeOnMany(present, 'first', 1, true);
  });
  await without(life, keeping, (present) =>
    life.agreeOnMany(present, 'second', SETTLED_TOPICS_MAX - 1, true),
  );
  await without(life, liars, async () => {
    for (const id of late) await life.restart(id);
    await life.world.pass(RETURN_MS);
    for (const id of late)
      for (let at = 0; at < OWN_VALUES_MAX; at += 1) life.call(id, `missed ${at}`, 'nine');
    await life.world.pass(RETURN_MS);
    await life.agreeOnMany(correct, 'after two absences', 1, 'eleven');
  });
}

/** After decisions on the longest values, the log must still keep a few short messages. */
export async function longDecisions(life: Life): Promise<void> {
  const { scene, world } = life;
  await life.agreeOnMany(scene.committee.ids, 'long', SETTLED_TOPICS_MAX, 'v'.repeat(VALUE_BYTES_MAX));
  const { node, group } = scene.member(scene.first);
  const { store } = node.current;
  const before = store.deliveredCount;
  for (let at = 0; at < MESSAGES; at += 1) {
    await world.wait((group ?? node).broadcast(`message ${at}`));
    await world.pass(100);
  }
  await world.pass(RETURN_MS);
  const lost = store.firstNumber - 1 - before;
  if (lost > 0)
    life.report('retention', `member ${scene.first} has dropped ${lost} of ${MESSAGES} short messages`);
}
