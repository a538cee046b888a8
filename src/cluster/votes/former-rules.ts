// Replaces and recognises rebuilt rules in proposals.

import type { Logger } from '../../host/options/api.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { deployedRules, originalIn } from '../../machine/deployment/deployed-rules.ts';
import {
  type Caution,
  cautionAboutMigration,
  type Objection,
  objectionToMigration,
  objectionToRebuild,
} from '../../machine/deployment/repeated-migration.ts';
import { givenRules, type RulesFiles } from '../../machine/deployment/rules-option.ts';
import type { Machine } from '../../machine/executor/machine.ts';
import { type NamedFile, NEW_BUILD_HINT, originalText } from '../../machine/rebuilds/original.ts';
import { Replica } from '../../machine/replica/replica.ts';
import type { LoadedRules } from '../../node/loaded-rules.ts';
import type { Node } from '../../node/node.ts';

/** Returns a rules file from the state of a machine in which it is in force. A member that has fetched its state has no other copy. */
export function fileInForce(node: Node, digest: string): Uint8Array | undefined {
  for (const replica of node.machines.all) {
    const isReadable = replica instanceof Replica && replica.isCurrent;
    const file = isReadable ? replica.served?.machine.rulesFile(digest) : undefined;
    if (file !== undefined) return file;
  }
  return undefined;
}

/** Returns the earlier file of a machine whose migration these rules would repeat, because they are only another build of it. */
function originalAt(
  node: Node,
  machine: string,
  file: Uint8Array,
  rules: LoadedRules,
): Promise<NamedFile | undefined> {
  return originalIn(node, machine, { file, rules }, (digest) => fileInForce(node, digest));
}

/**
 * Returns why this member does not vote for rules that migrate, or whose `effect` it cannot tell. A member without the state
 * objects only to what it can prove, since its vote may repair the machine. Those with the state check again before they send the file.
 */
export async function objectionAt(
  node: Node,
  name: string,
  proposed: { readonly file: Uint8Array; readonly rules: LoadedRules },
  effect: 'migrate' | 'unknown',
): Promise<Objection | undefined> {
  const machine = currentMachine(node, name);
  if (effect === 'migrate' && machine !== undefined)
    return objectionToMigration(node, name, machine, proposed);
  const original = await originalAt(node, name, proposed.file, proposed.rules);
  return original && objectionToRebuild(original);
}

/** Returns why rules that migrate may repeat a migration; undefined also if this member lacks the state. */
export function cautionAt(node: Node, name: string, rules: LoadedRules): Caution | undefined {
  const machine = currentMachine(node, name);
  return machine && cautionAboutMigration(node, name, machine, rules);
}

function currentMachine(node: Node, name: string): Machine | undefined {
  const replica = node.machines.get(name);
  return replica instanceof Replica && replica.isCurrent ? replica.served?.machine : undefined;
}

/** Replaces each rebuilt file by its original. @throws QuorumcastError ERR_USAGE */
export async function withOriginals(
  node: Node,
  given: RulesFiles,
  logger: Logger | undefined,
): Promise<RulesFiles> {
  const replaced = { ...given };
  for (const { machine, bytes, version } of givenRules(given, nativeSha256)) {
    if (deployedRules(node, machine).length === 0) continue;
    const { rules } = await node.ports.platform.loadRules(bytes);
    const original = rules && (await originalAt(node, machine, bytes, rules));
    if (original === undefined) continue;
    logger?.warn('proposal.rebuilt', {
      machine,
      text: originalText(machine, original),
      hint: NEW_BUILD_HINT,
    });
    replaced[machine] = version === undefined ? original.file : { file: original.file, version };
  }
  return replaced;
}
