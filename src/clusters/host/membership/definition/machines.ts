// The entries of `machines` in a cluster file, and how they may change: src/clusters/machine/deployment/README.md, "Deployment".
import { decodeUtf8 } from '../../../../base/utf8.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { nativeSha256 } from '../../../../host/platform/sha256.ts';
import { type AgreedRules, agreedRulesOf, type MachineEntry } from '../../../../proof/agreed-rules.ts';
import { canonicalDocument } from '../../../../proof/definition.ts';
import { givenRules, type RulesFiles } from '../../../machine/deployment/rules-option.ts';
import type { ClusterDefinition } from './definition.ts';

/**
 * Returns the fields of a cluster file that assign new rules to machines in this epoch; no fields if `rules` is empty.
 * `entries` are the existing machines.
 * @throws QuorumcastError ERR_USAGE
 */
export function withRules(
  entries: readonly MachineEntry[],
  rules: RulesFiles | undefined,
  { epoch, isOrdered }: { readonly epoch: number; readonly isOrdered: boolean },
): { readonly machines?: readonly MachineEntry[]; readonly rulesFiles?: readonly string[] } {
  const given = givenRules(rules, nativeSha256);
  if (given.length === 0) return {};
  if (!isOrdered)
    throw new QuorumcastError('ERR_USAGE', 'rules need a total order of messages', {
      hint: 'add --ordered (`ordered: true`)',
    });
  const byName = new Map(entries.map((entry) => [entry.name, entry]));
  for (const { machine: name, digest, engine, version: wanted } of given) {
    const before = byName.get(name);
    if (before !== undefined && before.rules === undefined && (wanted ?? 1) === 1)
      throw new QuorumcastError('ERR_USAGE', `the machine "${name}" exists, and runs functions`, {
        hint: 'to move it over, give the rules the version after that of the functions; for a new machine choose another name',
      });
    const version = wanted ?? (before?.rules?.version ?? 0) + 1;
    const since = before === undefined && version === 1 ? epoch : before?.since;
    byName.set(name, { name, since, rules: { version, digest, engine, epoch } });
  }
  return {
    machines: [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1)),
    rulesFiles: [...new Set(given.map(({ bytes }) => decodeUtf8(bytes)))],
  };
}

/** Returns the rules that take effect in this definition's epoch. */
export function newRulesIn({ agreedRules, epoch }: ClusterDefinition): readonly AgreedRules[] {
  return agreedRules.filter((rules) => rules.epoch === epoch);
}

/**
 * Explains why the rules in `next` cannot follow those in `before`; undefined if they can. The text continues a
 * sentence that begins with "the definition".
 */
export function whyNotTheseRules(before: ClusterDefinition, next: ClusterDefinition): string | undefined {
  for (const name of next.machines ?? []) {
    const [was, is] = [agreedRulesOf(before, name), agreedRulesOf(next, name)];
    if (canonicalDocument(was) === canonicalDocument(is)) continue;
    if (is === undefined)
      return `takes the agreed rules from the machine "${name}", which cannot return to functions`;
    if (is.epoch !== next.epoch)
      return `says that epoch ${is.epoch} has agreed on other rules for "${name}" than it has`;
    const isNew = before.machines?.includes(name) !== true;
    if (is.since !== was?.since && !(isNew && is.since === next.epoch))
      return `gives the machine "${name}" another beginning`;
  }
  return undefined;
}
