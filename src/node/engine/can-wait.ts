import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import { type BroadcastForm, rulesOf } from '../../protocol/broadcast/rules.ts';
import type { MemberEffect } from '../../protocol/member/effect.ts';

/**
 * Whether the ECHO votes of the correct members suffice to deliver a correct sender's broadcast, so that nobody has to
 * wait for the second round of votes (READY).
 */
export function deliversWithoutReady(committee: Committee, form: BroadcastForm): boolean {
  const { deliverEarly = committee.n } = rulesOf(committee, form);
  return deliverEarly < thresholdsOf(committee).present;
}

/**
 * Whether a turn with these effects can share a later turn's disk sync. That is the case if the turn only
 * delivers instances without application messages (marks), because no caller is waiting for those. With
 * `withReadies`, the turn may also contain this member's READY votes for those instances.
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

/**
 * A turn with more effects than this is synced immediately, which bounds the cost of checking whether it could wait.
 */
const EFFECTS_MAX = 256;
