import type { NodeId } from '../../../../base/committee/committee.ts';
import type { BlockingChange } from '../../../../node/calls/epochs.ts';
import type { RunningEpoch } from '../../../../node/running-epoch.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';

/**
 * Notices that this node has begun an epoch, but too few others have followed. Members that still wait in the previous
 * epoch connect from time to time without taking part (see `BootstrapSession`), so links alone would suggest a quorum.
 */
export class LateMembers {
  /** When each peer first connected in the present epoch. */
  readonly #firstUpMs = new Map<NodeId, number>();

  onUp(peer: NodeId, nowMs: number): void {
    if (!this.#firstUpMs.has(peer)) this.#firstUpMs.set(peer, nowMs);
  }

  /** Call it when an epoch begins. */
  clear(): void {
    this.#firstUpMs.clear();
  }

  /** Undefined if a quorum takes part, or if every peer that has connected has also begun the epoch. */
  blockingChange(node: RunningEpoch<ClusterDefinition>, nowMs: number): BlockingChange | undefined {
    const { definition, member } = node;
    const late = [...this.#firstUpMs].filter(([id]) => !member.hasReported(id)).sort(([a], [b]) => a - b);
    if (definition.previous === undefined || late.length === 0) return undefined;
    const active = node.peers().filter(({ id, connected }) => connected && member.hasReported(id));
    const { echo, deliver } = definition.committee.quorums;
    if (active.length + 1 >= Math.max(echo, deliver)) return undefined;
    const waitsFor = late.map(([id]) => definition.member(id).name);
    return {
      epoch: definition.epoch,
      forMs: Math.round(nowMs - Math.min(...late.map(([, sinceMs]) => sinceMs))),
      waitsFor,
      remedy: `this member has begun epoch ${definition.epoch}, and too few others have: follow the advice of \`quorumcast status\` at ${waitsFor.join(' or ')}`,
    };
  }
}
