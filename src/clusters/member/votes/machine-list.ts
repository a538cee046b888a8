// Builds and checks the list of existing state machines in a proposed cluster definition. A member without the state of a
// listed machine fetches that state, and never votes to start the machine anew. See src/clusters/machine/beginning/README.md.

import { bytesEqual } from '../../../base/bytes.ts';
import { agreedItems } from '../../../base/committee/agreed-answers.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { EpochDefinition } from '../../../node/engine/assemble.ts';
import type { Node } from '../../../node/node.ts';
import { agreedRulesOf } from '../../../proof/agreed-rules.ts';
import { HANDOVER_MACHINES_MAX, type Handover } from '../../../proof/handover.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { NextClusterOptions } from '../../host/membership/definition/next.ts';
import { namedInHandovers } from '../../machine/beginning/first-start.ts';

/** What a member knows about the machines of its cluster. */
export interface KnownMachines {
  /**
   * The names of the cluster's state machines, as far as this member knows. They come from the current definition, from
   * handovers, from this member's own use, and from reports on which f+1 members
   * agree.
   */
  readonly names: readonly string[];
  /** All peers if this member lacks a handover, so that `names` may be incomplete. Otherwise none. */
  readonly unheard: readonly string[];
  /** Those of `names` for which there is only the word of up to f signers of a handover. */
  readonly unconfirmed?: readonly string[];
  /** Those of `names` that a vote has left out, and of which members only keep what remains. */
  readonly dropped?: readonly string[];
}

export function knownMachines(node: Node): KnownMachines {
  const { current, machines, inventory, name } = node;
  const { definition } = current;
  const { committee } = definition;
  const peers = committee.ids.map((id) => definition.member(id).name).filter((peer) => peer !== name);
  const reports = [inventory.own(), ...peers.map((peer) => inventory.of(peer))];
  const lists = reports.map((holdings) =>
    holdings === undefined ? [] : [...holdings.running, ...holdings.kept],
  );
  const common = agreedItems(committee, lists);
  const own = machines.all.flatMap((machine) =>
    machine.holding === 'used' || machine.isSigned ? [machine.name] : [],
  );
  const recovered = definition.recovered?.machines.map((machine) => machine.name) ?? [];
  const handed = namedInHandovers(node, (machine, handover, since) =>
    isRefuted(node, machine, handover, since),
  );
  const confirmed = [...(definition.machines ?? []), ...recovered, ...own, ...common];
  const names = [...new Set([...confirmed, ...(handed ?? [])])].sort();
  const signersOf = (machine: string): number => (handed ?? []).filter((one) => one === machine).length;
  const unconfirmed = names.filter((one) => !confirmed.includes(one) && signersOf(one) <= committee.f);
  const running = agreedItems(
    committee,
    reports.map((holdings) => holdings?.running ?? []),
  );
  const inUse = [...(definition.machines ?? []), ...recovered, ...own, ...running];
  const isVoted = definition.allMachines === true && definition.epoch > 1;
  const dropped = isVoted ? common.filter((one) => !inUse.includes(one)) : [];
  return {
    names,
    ...(dropped.length > 0 && { dropped }),
    ...(unconfirmed.length > 0 && { unconfirmed }),
    // A member that lacks a handover cannot make a complete list. All peers then count
    // as `unheard`, which keeps `machinesToName` from returning the list.
    unheard: handed === undefined ? peers : [],
  };
}

/**
 * Whether a quorum of the epoch that has ended denies having a machine: by signing the handover without it, or by a present
 * report. Two quorums share a correct member, so no quorum of that epoch has then signed a state of it. `since` are the
 * definitions from that epoch on.
 */
function isRefuted(
  { inventory, name: self }: Node,
  machine: string,
  { signatures, machines }: Handover,
  since: readonly EpochDefinition[],
): boolean {
  const [ended] = since;
  if (ended?.members === undefined) return false;
  const deniers = ended.members.filter(({ publicKey }, id) => {
    const { name } = ended.member(ended.committee.member(id));
    const report = name === self ? inventory.own() : inventory.of(name);
    if (report !== undefined && [...report.running, ...report.kept].includes(machine)) return false;
    const named = machines?.get(name) ?? [];
    if (named.includes(machine)) return false;
    // A full list may have been cut.
    if (signatures.has(name) && named.length < HANDOVER_MACHINES_MAX) return true;
    // A member that has left or changed its key since may have another log now.
    const isSame = ({ members = [] }: EpochDefinition): boolean =>
      members.some((member) => bytesEqual(member.publicKey, publicKey));
    return report !== undefined && since.every(isSame);
  });
  return deniers.length >= ended.committee.quorums.approve;
}

/**
 * Returns the machine names to list in a proposed definition; undefined if the list may be incomplete.
 */
export function machinesToName(
  { names, unheard }: KnownMachines,
  changes: NextClusterOptions | undefined,
): readonly string[] | undefined {
  return unheard.every((name) => changes?.givenUp?.includes(name)) ? names : undefined;
}

/**
 * Refuses a definition that omits a machine of this member. New members rely on two things: a list that is marked as
 * complete has every machine, and a name is never dropped by mistake later. The present members check both before they
 * vote, sign, or put the change into effect.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH
 */
export function requireAllMachines({ machines, current }: Node, next: ClusterDefinition): void {
  const isOmitted = (name: string): boolean =>
    !next.machines?.includes(name) &&
    // An operator cannot stop a machine with agreed rules, so a proposal may drop one that is still running.
    agreedRulesOf(current.definition, name) === undefined &&
    (next.allMachines || current.definition.machines?.includes(name) === true);
  const omitted = machines.all.find(({ name, isSigned }) => isSigned && isOmitted(name));
  if (omitted === undefined) return;
  throw new QuorumcastError(
    'ERR_CLUSTER_MISMATCH',
    `${next.shortDigest} does not name the machine "${omitted.name}", which runs at this member: its state could be lost`,
    {
      hint: 'propose the change again at this member, which names it; to drop a machine, first stop it at every member',
    },
  );
}
