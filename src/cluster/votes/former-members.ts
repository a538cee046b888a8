// Readers identify a message by its sender's name and its number, so a name that is admitted again must not use its numbers again.
import { WIRE_VERSION_LAST_SEQS } from '../../base/codec/frame.ts';
import type { EpochDefinition } from '../../node/engine/assemble.ts';
import type { Node } from '../../node/node.ts';
import { parseHandover } from '../../proof/handover.ts';

/** A name that was a member's in an earlier epoch, and is not now. */
export interface FormerMember {
  readonly name: string;
  /** The number of its last message. Absent if its numbers cannot continue. */
  readonly lastSeq?: number;
}

/**
 * Lists the former members in the definitions that this member has. Only the handover of an epoch with `changes: 'quorum'` states
 * their last numbers, and only a definition after such an epoch can carry them.
 */
export function formerMembers(node: Node): readonly FormerMember[] {
  const present = new Set(namesIn(node.current.definition));
  const isReadable = [...node.machines.wireVersions].every(
    ([name, version]) => !present.has(name) || version >= WIRE_VERSION_LAST_SEQS,
  );
  const former = new Map<string, FormerMember>();
  for (const { definition, handover } of node.chain().toReversed()) {
    for (const name of namesIn(definition)) {
      if (present.has(name) || former.has(name)) continue;
      const lastSeq = handover === undefined ? undefined : parseHandover(handover).streams?.get(name);
      former.set(name, lastSeq !== undefined && (isReadable || lastSeq === 0) ? { name, lastSeq } : { name });
    }
  }
  return [...former.values()];
}

function namesIn(definition: EpochDefinition): readonly string[] {
  return definition.committee.ids.map((id) => definition.member(id).name);
}

/** The option `lastSeqs` of `nextCluster`. */
export function lastSeqsOf(former: readonly FormerMember[]): ReadonlyMap<string, number> {
  return new Map(former.map(({ name, lastSeq = 0 }) => [name, lastSeq]));
}
