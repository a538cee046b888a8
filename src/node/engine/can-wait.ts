import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { type BroadcastForm, rulesOf } from '../../protocol/broadcast/rules.ts';
import type { MemberEffect } from '../../protocol/member/effect.ts';

/** Whether the ECHOs of correct members alone deliver a correct sender's instance, so that nobody needs its READYs. */
export function deliversWithoutReady(committee: Committee, form: BroadcastForm): boolean {
  const { deliverEarly = committee.n } = rulesOf(committee, form);
  return deliverEarly < committee.quorums.correct;
}

/**
 * Whether these effects of a turn only deliver marks, so that no caller waits for them. `withReadies`: the READYs of those marks can
 * wait too.
 */
export function canWait(effects: readonly MemberEffect[], withReadies: boolean): boolean {
  const isAboutMark = (about: { readonly sender: NodeId; readonly instance: number }): boolean =>
    withReadies &&
    effects.some(
      (other) =>
        other.kind === 'deliver' && other.sender === about.sender && other.instance === about.instance,
    );
  return (
    effects.length <= EFFECTS_MAX &&
    effects.every((effect) => {
      if (effect.kind === 'deliver') return effect.count === 0 && effect.ended === undefined;
      if (effect.kind === 'said') return effect.statement === 'ready' && isAboutMark(effect);
      if (effect.kind !== 'send' || effect.message.kind !== 'instance') return false;
      return effect.message.body.kind === 'ready' && isAboutMark(effect.message);
    })
  );
}

/** A longer turn is worth a sync of its own. */
const EFFECTS_MAX = 256;
