// Decides when a member may vote to begin a machine with its initial state: src/clusters/machine/beginning/README.md.
import { toHex } from '../../../base/bytes.ts';
import type { EpochDefinition } from '../../../node/engine/assemble.ts';
import type { Node } from '../../../node/node.ts';
import { type Handover, parseHandover } from '../../../proof/handover.ts';
import type { Peers } from '../messaging/peers.ts';

/** Why a member without a state must not assume that the machine is new. */
export type Obstacle =
  /** The definition in force, or a handover, says that the machine exists. */
  | { readonly kind: 'named' }
  /**
   * The membership has changed, and the listed members have not yet confirmed that they have no state of this machine.
   */
  | { readonly kind: 'unconfirmed'; readonly members: readonly string[] };

/**
 * Returns undefined if this member may vote. If a quorum of the present members has signed a state, the n−f votes that
 * begin a machine would need a correct holder of that state. But those votes prove nothing about a state that earlier
 * members signed. So after a change of members, either a definition must list all machines, or every member must
 * confirm that it has no state.
 */
export function obstacleToBeginning(node: Node, peers: Peers, machine: string): Obstacle | undefined {
  const { definition } = node.current;
  if (definition.machines?.includes(machine) === true) return { kind: 'named' };
  const handed = namedInHandovers(node);
  if (handed === undefined) return { kind: 'unconfirmed', members: peers.all };
  if (handed.includes(machine)) return { kind: 'named' };
  const stateless = peers.withoutState;
  const members = peers.all.filter((peer) => !stateless.includes(peer));
  if (members.length === 0 || isFreshStart(definition)) return undefined;
  const chain = node.chain().map((link) => link.definition);
  return hasSameWitnesses(definition, chain) ? undefined : { kind: 'unconfirmed', members };
}

/**
 * Returns the state machines that members declared to exist in handovers at membership
 * changes; undefined while this member lacks one of those handovers. A later definition that lists all machines
 * overrides earlier handovers, so that a vote can drop a name that a faulty member invented. A name is left out of a
 * handover if `isRefuted` holds, which gets the definitions from the one that ended on.
 */
export function namedInHandovers(
  node: Node,
  isRefuted: (machine: string, handover: Handover, since: readonly EpochDefinition[]) => boolean = () =>
    false,
): readonly string[] | undefined {
  if (node.current.definition.newKeys === undefined) return [];
  const links = node.chain();
  const named: string[] = [];
  for (let at = links.length - 1; ; at -= 1) {
    const [next, before] = [links[at]?.definition, links[at - 1]];
    if (next?.newKeys === undefined) return named;
    if (before?.handover === undefined) return undefined;
    if (witnessesOf(before.definition) !== witnessesOf(next)) {
      const handover = parseHandover(before.handover);
      const since = links.slice(at - 1).map(({ definition }) => definition);
      const names = [...(handover.machines?.values() ?? [])].flat();
      named.push(...names.filter((machine) => !isRefuted(machine, handover, since)));
    }
    if (next.allMachines === true) return named;
  }
}

/** Whether the members have been the same since the order began, or since a definition last listed all machines. */
export function hasSameWitnesses(present: EpochDefinition, chain: readonly EpochDefinition[]): boolean {
  for (const definition of chain.toReversed()) {
    if (!definition.ordered) return true;
    if (witnessesOf(definition) !== witnessesOf(present)) return false;
    if (isFreshStart(definition)) return true;
  }
  // The known definitions end too early to tell, so assume a change. A member that joined later may still lack the
  // early ones.
  return false;
}

/**
 * Whether no state machine of an earlier epoch can exist without this definition listing it: the definition is the
 * first, comes from a recovery, or marks its list of machines as complete.
 */
function isFreshStart({ previous, recovered, allMachines }: EpochDefinition): boolean {
  return previous === undefined || recovered !== undefined || allMachines === true;
}

function witnessesOf({ committee, members = [] }: EpochDefinition): string {
  return [committee.f, ...members.map(({ publicKey }) => toHex(publicKey)).sort()].join();
}
