// Readers identify a message by its sender's name and its number, so a name that is admitted again must not use its numbers again.

import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { EpochDefinition } from '../../../node/engine/assemble.ts';
import type { Node } from '../../../node/node.ts';
import { type Handover, parseHandover } from '../../../proof/handover.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { NextClusterOptions } from '../../host/membership/definition/next.ts';
import { storedDefinition, storedHandover } from '../epochs/chain-files.ts';
import type { EpochDirectory } from '../epochs/epoch-directory.ts';

/** A name that was a member's in an earlier epoch, and is not now. */
export interface FormerMember {
  readonly name: string;
  /** The number of its last message. Absent if its numbers cannot continue. */
  readonly lastSeq?: number;
}

/** The members of an epoch, and the handover that ends it. */
interface Link {
  readonly names: readonly string[];
  readonly handover: () => Handover | undefined;
}

/** Lists the former members in the definitions that this member has. */
export function formerMembers(node: Node): readonly FormerMember[] {
  const links = node.chain().map(({ definition, handover }) => ({
    names: namesIn(definition),
    handover: () => (handover === undefined ? undefined : parseHandover(handover)),
  }));
  return formerIn(links, namesIn(node.current.definition));
}

/** Like `formerMembers`, from a data directory, for the epochs before `present`. */
export function formerMembersOnDisk(
  directory: EpochDirectory,
  present: ClusterDefinition,
): readonly FormerMember[] {
  const links = Array.from({ length: present.epoch - 1 }, (_, at) => ({
    names: storedDefinition(directory, at + 1)?.members.map(({ name }) => name) ?? [],
    handover: () => storedHandover(directory, at + 1),
  }));
  return formerIn(
    links,
    present.members.map(({ name }) => name),
  );
}

/** Only the handover of an epoch with `changes: 'quorum'` states the number of a member's last message. */
function formerIn(links: readonly Link[], present: readonly string[]): readonly FormerMember[] {
  const former = new Map<string, FormerMember>();
  for (const { names, handover } of links.toReversed()) {
    for (const name of names) {
      if (present.includes(name) || former.has(name)) continue;
      const lastSeq = handover()?.streams?.get(name);
      former.set(name, lastSeq === undefined ? { name } : { name, lastSeq });
    }
  }
  return [...former.values()];
}

function namesIn(definition: EpochDefinition): readonly string[] {
  return definition.committee.ids.map((id) => definition.member(id).name);
}

/**
 * The option `lastSeqs` of `nextCluster`, with which the former members among `cards` continue their numbers.
 * @throws QuorumcastError ERR_USAGE if one of them cannot
 */
export function lastSeqsOf(
  present: ClusterDefinition,
  former: readonly FormerMember[],
  {
    cards = [],
    restartNumbers,
  }: Pick<NextClusterOptions, 'cards'> & { readonly restartNumbers?: boolean | undefined },
): ReadonlyMap<string, number> {
  const lastSeqs = new Map<string, number>();
  for (const { name, lastSeq } of restartNumbers === true ? [] : former) {
    if (lastSeq === 0 || !cards.some((card) => card.name === name)) continue;
    if (lastSeq === undefined || present.changes !== 'quorum')
      throw new QuorumcastError(
        'ERR_USAGE',
        `${name} was a member before, and its message numbers cannot continue: readers would take its new messages for repeats`,
        {
          hint: `numbers continue only with "changes": "quorum", both when a name leaves and when it returns. Choose a new name. If ${name} needs its balances or rights, let readers identify messages by their index, and add --restart-numbers, or \`restartNumbers: true\` in a program`,
        },
      );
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
  const known = formerMembers(node);
  for (const [name, claimed] of next.lastSeqs) {
    const last = known.find((former) => former.name === name)?.lastSeq;
    if (last === claimed) continue;
    const truth = last === undefined ? 'this member has no handover that says so' : `its last was ${last}`;
    throw new QuorumcastError(
      'ERR_CLUSTER_MISMATCH',
      `${next.shortDigest} continues the messages of ${name} after number ${claimed}, but ${truth}`,
      { hint: 'propose the change again at this member' },
    );
  }
}
