// Readers identify a message by its sender's name and its number, so a name that is admitted again must not use its numbers again.
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { NextClusterOptions } from '../../host/membership/definition/next.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import type { EpochDefinition } from '../../node/engine/assemble.ts';
import type { Node } from '../../node/node.ts';
import { parseHandover } from '../../proof/handover.ts';

/** A name that was a member's in an earlier epoch, and is not now. */
export interface FormerMember {
  readonly name: string;
  /** The number of its last message. Absent if its numbers cannot continue. */
  readonly lastSeq?: number;
}

/** Lists the former members in the definitions that this member has. */
export function formerMembers(node: Node): readonly FormerMember[] {
  return [...lastSeqsInChain(node)].map(([name, lastSeq]) =>
    lastSeq === undefined ? { name } : { name, lastSeq },
  );
}

/** By former member: the number of its last message. Only the handover of an epoch with `changes: 'quorum'` states it. */
function lastSeqsInChain(node: Node): ReadonlyMap<string, number | undefined> {
  const present = new Set(namesIn(node.current.definition));
  const former = new Map<string, number | undefined>();
  for (const { definition, handover } of node.chain().toReversed()) {
    for (const name of namesIn(definition)) {
      if (present.has(name) || former.has(name)) continue;
      former.set(name, handover === undefined ? undefined : parseHandover(handover).streams?.get(name));
    }
  }
  return former;
}

function namesIn(definition: EpochDefinition): readonly string[] {
  return definition.committee.ids.map((id) => definition.member(id).name);
}

/**
 * The option `lastSeqs` of `nextCluster`, with which the former members among `cards` continue their numbers.
 * @throws QuorumcastError ERR_USAGE if one of them cannot
 */
export function lastSeqsOf(
  former: readonly FormerMember[],
  { cards = [] }: NextClusterOptions,
): ReadonlyMap<string, number> {
  const lastSeqs = new Map<string, number>();
  for (const { name, lastSeq } of former) {
    if (!cards.some((card) => card.name === name)) continue;
    if (lastSeq === undefined)
      throw new QuorumcastError('ERR_USAGE', `the message numbers of ${name} cannot continue`, {
        hint: 'the name left without "changes": "quorum"; choose a new name',
      });
    lastSeqs.set(name, lastSeq);
  }
  return lastSeqs;
}

/**
 * Refuses a definition whose `lastSeqs` this member's own handovers do not confirm.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH
 */
export function requireTrueLastSeqs(node: Node, next: ClusterDefinition): void {
  if (next.lastSeqs.size === 0) return;
  const known = lastSeqsInChain(node);
  for (const [name, claimed] of next.lastSeqs) {
    const last = known.get(name);
    if (last === claimed) continue;
    const truth = last === undefined ? 'this member has no handover that says so' : `its last was ${last}`;
    throw new QuorumcastError(
      'ERR_CLUSTER_MISMATCH',
      `${next.shortDigest} continues the messages of ${name} after number ${claimed}, but ${truth}`,
      { hint: 'propose the change again at this member, with --continue-numbers' },
    );
  }
}
