// A recovery makes void all that was ordered after its source. A survivor may still hold those messages, and only its own
// operator can notice that.

import { bytesEqual } from '../../base/bytes.ts';
import { reasonOf } from '../../base/reason.ts';
import { shellWord } from '../../base/shell-word.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { reachOfLog } from '../../clusters/member/backup/stopped-member.ts';
import { definitionFileOf, logsIn, type MemberLog } from '../service/logs.ts';
import { settingsIfUsable } from '../service/own-keys.ts';
import type { Cli } from '../shell/cli.ts';
import { count } from '../shell/terminal.ts';
import type { Trade } from './earlier-log.ts';

/** What a recovery omits of a member's log. If the log cannot be read, there is only the warning. */
export interface VoidedMessages {
  readonly warning: string;
  /** The last index of the log. */
  readonly index?: number;
  readonly trade?: Trade;
}

/** Prints the warning of `voidedMessages`, if there is one, and returns its index. */
export async function warnOfVoidedMessages(
  cli: Cli,
  definition: ClusterDefinition,
): Promise<number | undefined> {
  const voided = await voidedMessages(cli, definition);
  if (voided !== undefined) cli.terminal.warn(voided.warning);
  return voided?.index;
}

/**
 * Undefined unless `definition` comes from a recovery that omits messages in the log of this folder's member.
 * `sources`: the logs that the recovery has read, about which it warns by itself.
 */
export async function voidedMessages(
  cli: Cli,
  definition: ClusterDefinition,
  sources: readonly string[] = [],
): Promise<VoidedMessages | undefined> {
  const { recovered } = definition;
  const config = recovered && (await settingsIfUsable(cli))?.config;
  if (recovered === undefined || config === undefined || config.dataDir === false) return undefined;
  const root = config.dataDir;
  try {
    const logs = (await logsIn(root)).filter(
      ({ present }) => present.record?.origin === definition.record?.origin,
    );
    const log = logs.at(-1);
    if (log === undefined || sources.includes(log.dir) || logs.some((one) => has(one, definition.digest)))
      return undefined;
    const { index, signedIndex } = await reachOfLog(log.dir);
    const kept = Math.min(recovered.ordered, branchIndex(logs, definition) ?? recovered.ordered);
    if (index <= kept) return undefined;
    const file = (await definitionFileOf(log, config)) ?? 'FILE';
    const again = `quorumcast cluster recover CARD... --from ${shellWord(root)} --cluster ${shellWord(file)} --out again.json`;
    const remedy =
      signedIndex > kept
        ? `A quorum has signed them up to index ${signedIndex}. To keep them, stop this member and use the result of \`${again}\` instead`
        : `No quorum has signed them in the record. If all trust this member, stop it and use the result of \`${again} --trust-unsigned\` instead`;
    return {
      warning: `this member's log reaches index ${index}, and this recovery keeps it only up to ${kept}: ${count(index - kept, 'message')} here would be VOID, even if confirmed. ${remedy}`,
      index,
      trade: { lost: index - kept, regained: recovered.ordered - kept },
    };
  } catch (error) {
    return {
      warning: `${root} may have later messages than this recovery, and cannot be read: ${reasonOf(error)}`,
    };
  }
}

/** If the newest log continues another recovery, which `definition` replaces: the last index that both have in common. */
function branchIndex(logs: readonly MemberLog[], { epoch, previous }: ClusterDefinition): number | undefined {
  const before = logs.findLastIndex((log) => has(log, previous));
  const rival = logs.find(
    ({ recovery }, at) => recovery !== undefined && (recovery.epoch >= epoch || (before >= 0 && at > before)),
  );
  return rival?.recovery?.recovered?.ordered;
}

function has({ definitions }: MemberLog, digest: Uint8Array | undefined): boolean {
  return digest !== undefined && definitions.some((one) => bytesEqual(one.digest, digest));
}
