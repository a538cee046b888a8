import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { type BroadcastForm, rulesOf } from '../../protocol/broadcast/rules.ts';
import type { MemberEffect } from '../../protocol/member/effect.ts';

/** Whether the ECHOs of correct members alone deliver a correct sender's instance, so that nobody needs its READYs. */
export function deliversWithoutReady(committee: Committee, form: BroadcastForm): boolean {
  const { deliverEarly = committee.n } = rulesOf(committee, form);
  return deliverEarly < committee.quorums.correct;
}

/** What decides how long a turn can wait, besides its effects. */
export interface Waiting {
  /** Whether nobody needs the READYs of delivered instances soon. */
  readonly readiesCanWait: boolean;
  /** Whether this instance is a mark of a member that does not lead its round. */
  isFollowingMark(sender: NodeId, instance: number): boolean;
  /** Whether a program at this member waits for deliveries, and not only for the order. */
  isDeliveryAwaited(): boolean;
}

/**
 * Tells how long a turn that decides no cut can wait to share the sync of a later one. Nobody waits for a turn that only delivers
 * marks. One that waits `briefly` holds up nothing if the round goes well, because a mark or a cut then follows it.
 */
export function waitOf(effects: readonly MemberEffect[], waiting: Waiting): Wait {
  if (effects.length > EFFECTS_MAX) return 'never';
  let wait: Wait = 'until-tick';
  for (const effect of effects) {
    const own = waitOfEffect(effect, effects, waiting);
    if (own === 'never') return own;
    if (own === 'briefly') wait = own;
  }
  return wait;
}

export type Wait = 'never' | 'briefly' | 'until-tick';

function waitOfEffect(effect: MemberEffect, turn: readonly MemberEffect[], waiting: Waiting): Wait {
  switch (effect.kind) {
    case 'keep':
      return 'briefly';
    case 'deliver':
      if (effect.ended !== undefined) return 'never';
      if (effect.count === 0) return 'until-tick';
      return waiting.isDeliveryAwaited() ? 'never' : 'briefly';
    case 'said':
      return waitOfVote(effect.statement, effect, turn, waiting);
    case 'send': {
      const { message } = effect;
      return message.kind === 'instance' ? waitOfVote(message.body.kind, message, turn, waiting) : 'never';
    }
    default:
      return 'never';
  }
}

function waitOfVote(
  kind: string,
  { sender, instance }: { readonly sender: NodeId; readonly instance: number },
  turn: readonly MemberEffect[],
  waiting: Waiting,
): Wait {
  if (kind === 'echo') return waiting.isFollowingMark(sender, instance) ? 'briefly' : 'never';
  if (kind !== 'ready' || !waiting.readiesCanWait) return 'never';
  const isDelivered = turn.some(
    (other) => other.kind === 'deliver' && other.sender === sender && other.instance === instance,
  );
  return isDelivered ? 'until-tick' : 'never';
}

/** A longer turn is worth a sync of its own. */
const EFFECTS_MAX = 256;
