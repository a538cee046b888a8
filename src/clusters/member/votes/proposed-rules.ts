// What a member checks before it votes for rules: src/clusters/machine/deployment/README.md, "Deployment".

import { QuorumcastError } from '../../../host/platform/errors.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { MachineStatus } from '../../../node/calls/machines.ts';
import type { LoadedRules } from '../../../node/loaded-rules.ts';
import type { Node } from '../../../node/node.ts';
import type { AgreedRules } from '../../../proof/agreed-rules.ts';
import { isRemovedBy } from '../../host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { newRulesIn } from '../../host/membership/definition/machines.ts';
import { givenRules, type RulesFiles } from '../../machine/deployment/rules-option.ts';
import { rulesStoreOf } from '../../machine/deployment/rules-store.ts';
import { payloadBytesFor } from '../../machine/executor/model/messages.ts';
import { knownMachines } from './machine-list.ts';
import { effectOf, newRevisionOf, type RulesEffect } from './rules-effect.ts';

/**
 * Assigns the next version to each rules file that has none. The version in force is read from the running machine,
 * because the rules that the definition names may have failed to deploy.
 * @throws QuorumcastError ERR_USAGE
 */
export function withVersions(node: Node, rules: RulesFiles): RulesFiles {
  const versioned = givenRules(rules, nativeSha256).map(({ machine, bytes: file, version: given }) => {
    const version = given ?? nextVersionOf(node.machines.get(machine)?.status());
    return [machine, version === undefined ? file : { file, version }] as const;
  });
  return Object.fromEntries(versioned);
}

/** Returns the version after the one in force; undefined if this member does not run the machine, or cannot tell. */
export function nextVersionOf(status: MachineStatus | undefined): number | undefined {
  return status && knowsVersion(status) ? status.version + 1 : undefined;
}

/**
 * Checks the rules that a proposal introduces, and stores their files before this member votes. A
 * proposal with a quorum of votes therefore has f+1 correct members that can broadcast its files, whatever its proposer
 * does.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH, ERR_NOT_READY, ERR_NOT_FOUND, ERR_USAGE, ERR_STORAGE_FAILED
 */
export async function checkAndStoreProposedRules(node: Node, next: ClusterDefinition): Promise<void> {
  requireNewMachines(node, next);
  requireStayingVoter(node, next);
  const files = new Map<string, Uint8Array>();
  for (const agreed of newRulesIn(next)) {
    const { digest } = agreed;
    requireNextVersion(node, next, agreed);
    if (agreed.since === next.epoch) await requireNoFormerFiles(node, agreed.machine);
    const file = next.rulesFiles.get(digest) ?? (await rulesStoreOf(node).find(digest));
    if (file === undefined) throw notGiven(digest);
    const rules = await loadRunnable(node, agreed, file, next.limits.payloadBytes);
    const { kind, text, hint = '' } = effectOf(node, next, agreed, file, rules);
    if (kind === 'refuse')
      throw mismatch(`the rules do not fit the state of "${agreed.machine}": ${text}`, hint);
    files.set(digest, file);
  }
  await rulesStoreOf(node).keep(files);
}

/**
 * Refuses a proposal that removes so many members that no correct voter may remain. With `changes: 'quorum'`, only the
 * voters are certain to have the files of the new rules, so a correct voter must stay.
 */
function requireStayingVoter({ current: { definition } }: Node, next: ClusterDefinition): void {
  const { ids, f, quorums } = definition.committee;
  const leaving = ids.filter((id) => isRemovedBy(next, definition.member(id).name)).length;
  if (definition.changes !== 'quorum' || quorums.approve - leaving > f) return;
  throw mismatch(
    `${next.shortDigest} has new rules and removes ${leaving} members, which may be all that have their files`,
    'change the rules and the members in two proposals',
  );
}

/** Describes what the new rules of a proposal would do. It downloads and loads them, and stores nothing. */
export async function effectsOfProposal(node: Node, next: ClusterDefinition): Promise<RulesEffect[]> {
  const effects: RulesEffect[] = [];
  for (const agreed of newRulesIn(next)) {
    const { machine, digest } = agreed;
    const file = await rulesStoreOf(node).find(digest);
    const loading = file && (await node.ports.platform.loadRules(file));
    if (file === undefined || loading === undefined)
      effects.push({
        machine,
        kind: 'unknown',
        text: 'no member provides the rules, which may migrate the state',
      });
    else if (loading.rules === undefined)
      effects.push({ machine, kind: 'refuse', text: loading.failure.message });
    else effects.push(effectOf(node, next, agreed, file, loading.rules));
  }
  return effects;
}

/**
 * Returns whether this member has the files of a proposal's new rules, and starts to download any that are missing.
 * Every member that stays needs the files before the change, because the change may remove all members that voted.
 */
export async function holdsProposedRules(node: Node, next: ClusterDefinition): Promise<boolean> {
  const needed = next.memberNamed(node.name) === undefined ? [] : newRulesIn(next);
  const held = await Promise.all(needed.map(({ digest }) => rulesStoreOf(node).obtain(digest)));
  return !held.includes(false);
}

/**
 * Refuses a definition that creates a new state machine with the name of one that this member runs or has run.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH
 */
export function requireNewMachines(node: Node, next: ClusterDefinition): void {
  for (const { machine, since } of newRulesIn(next)) {
    const isTaken = node.machines.get(machine) !== undefined || node.inventory.own()?.kept.includes(machine);
    if (since === next.epoch && isTaken)
      throw mismatch(
        `${next.shortDigest} begins a new machine "${machine}", and this member runs or has run one of that name`,
        'to switch that machine to agreed rules, propose the rules at a member that runs it; for a new one choose another name',
      );
  }
}

/**
 * Refuses a new machine if files of a dropped machine with the same name remain. The new machine would continue from
 * that state, which no replay could reproduce.
 */
async function requireNoFormerFiles(node: Node, machine: string): Promise<void> {
  const folder = node.ports.storage.openFolder(`${machine}.outcomes`);
  if ((await folder.list()).length === 0) return;
  throw mismatch(
    `the proposal begins a new machine "${machine}", and this member still has the files of a former one, such as ${folder.path}`,
    `choose another name, or move all "${machine}.*" out of the data directory at every member`,
  );
}

function knowsVersion({ state, version, lag }: MachineStatus): boolean {
  return state === 'running' || state === 'lagging' || (version === 0 && lag === 0);
}

function requireNextVersion(
  node: Node,
  next: ClusterDefinition,
  { machine, version, digest, since }: AgreedRules,
): void {
  const status = node.machines.get(machine)?.status();
  if (status === undefined) {
    if (since !== undefined || knownMachines(node).names.includes(machine)) return;
    throw mismatch(
      `there is no machine "${machine}" that could change to version ${version}`,
      'a new machine begins with version 1',
    );
  }
  // A member without a state cannot check the version. Let it vote anyway, unless it is only starting or migrating: the
  // vote may be what repairs the machine.
  if (!knowsVersion(status)) {
    const isBusy = status.state === 'starting' || status.waitsFor.some(({ code }) => code === 'migration');
    if (!isBusy) return;
    throw new QuorumcastError('ERR_NOT_READY', `the machine "${machine}" is starting or migrating`, {
      hint: 'try again once `quorumcast state` shows which version is in force',
      retryable: true,
    });
  }
  if (status.form === 'object')
    throw mismatch(
      `the machine "${machine}" is a plain object, which cannot switch to agreed rules`,
      'first change it to a version with `transact`',
    );
  if (status.rules?.digest === digest && newRevisionOf(node, next, machine) === undefined)
    throw mismatch(
      `these rules are in force already, as version ${status.version} of "${machine}"`,
      'there is nothing to do',
    );
  if (version !== status.version + 1)
    throw mismatch(
      `version ${version} of the rules of "${machine}" does not follow version ${status.version}, which is in force here`,
      `propose them as version ${status.version + 1}, unless this member lags behind`,
    );
}

async function loadRunnable(
  node: Node,
  agreed: AgreedRules,
  file: Uint8Array,
  payloadBytes: number,
): Promise<LoadedRules> {
  const { machine, engine } = agreed;
  const needed = payloadBytesFor(file.length);
  if (payloadBytes < needed)
    throw mismatch(
      `the rules of "${machine}" have ${file.length} bytes, too many for messages of ${payloadBytes} bytes`,
      `raise payloadBytes to ${needed} or more in the same proposal`,
    );
  const { rules, failure } = await node.ports.platform.loadRules(file);
  if (failure !== undefined) throw failure;
  if (rules.engine !== engine || (rules.name ?? machine) !== machine)
    throw mismatch(
      `the file is for the machine "${rules.name ?? machine}" and engine ${rules.engine}, and is proposed for "${machine}" and engine ${engine}`,
      'propose it under the `name` that the rules have',
    );
  return rules;
}

export function notGiven(digest: string): QuorumcastError {
  return new QuorumcastError('ERR_NOT_FOUND', `no member provides the rules ${digest}`, {
    hint: 'their proposer is away or withholds them; whoever has the file can make the same proposal',
    retryable: true,
  });
}

function mismatch(message: string, hint: string): QuorumcastError {
  return new QuorumcastError('ERR_CLUSTER_MISMATCH', message, { hint });
}
