import { shellWord } from '../../base/shell-word.ts';
import { requireEnoughStaying } from '../../clusters/host/membership/definition/approvals.ts';
import { describeChanges } from '../../clusters/host/membership/definition/changes.ts';
import {
  type ClusterDefinition,
  loadClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import {
  missingRecordKeys,
  type NextClusterOptions,
  nextCluster,
} from '../../clusters/host/membership/definition/next.ts';
import { EpochDirectory } from '../../clusters/member/epochs/epoch-directory.ts';
import type { EpochsOnDisk } from '../../clusters/member/epochs/epochs-on-disk.ts';
import { HOST } from '../../clusters/member/epochs/internals.ts';
import { readRecordKeys } from '../../clusters/member/sync/record-keys.ts';
import { formerMembersOnDisk, lastSeqsOf } from '../../clusters/member/votes/former-members.ts';
import { remarkOnMembers } from '../input/addresses.ts';
import { type ChangeOptions, readChange } from '../input/definition-options.ts';
import { exists, pathFrom, replaceFile } from '../input/files.ts';
import { memberHere } from '../member/member-here.ts';
import { readAllRules, rulesOption } from '../rules/input.ts';
import { refuseUnnumberedIn } from '../rules/unnumbered.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { clusterObject, describeCluster } from '../text/cluster-text.ts';

/** Options of `cluster next`. */
export interface ClusterNextOptions extends ChangeOptions {
  readonly cluster: string;
  readonly dataDir?: string;
  readonly rulesVersion?: number;
  readonly restartNumbers?: boolean;
  readonly out?: string;
}

/** Creates the definition of the next epoch. */
export async function run(cli: Cli, args: readonly string[], options: ClusterNextOptions): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  if (options.rulesVersion !== undefined && options.rules?.length !== 1)
    throw usage('--rules-version applies to a single rules file', 'give --rules once');
  const current = await loadClusterDefinition(pathFrom(cwd, options.cluster));
  const node = await memberHere(cli, current, options.dataDir);
  refuseStale(current, node?.present, options);
  const rules = await readAllRules(cli, options.rules);
  const change = await readChange(cwd, args, options);
  const former = node ? formerMembersOnDisk(await EpochDirectory.open(node.dataDir, HOST), current) : [];
  const wanted: NextClusterOptions = {
    ...change,
    lastSeqs: lastSeqsOf(current, former, { ...change, restartNumbers: options.restartNumbers }),
    rules: rulesOption(rules, () => options.rulesVersion),
    recordKeys: node === undefined ? [] : await readRecordKeys(node.dataDir, current),
  };
  const next = nextCluster(current, wanted);
  requireEnoughStaying(current, next);
  await refuseUnnumberedIn(next);
  const keyless = next.ordered && options.record !== false ? missingRecordKeys(current, wanted) : [];
  const changes = describeChanges(current, next);
  if (options.out === undefined) {
    terminal.raw(terminal.json ? `${JSON.stringify(next)}\n` : serializeClusterDefinition(next));
  } else {
    const path = pathFrom(cwd, options.out);
    if (await exists(path))
      throw usage(`${path} exists and is never overwritten`, 'name another file, or move the old one away');
    await replaceFile(path, serializeClusterDefinition(next));
    terminal.conclude(
      {
        event: 'proposed',
        file: path,
        changes,
        missingRecordKeys: keyless,
        warnings: [],
        ...clusterObject(next),
      },
      path,
    );
  }
  terminal.talk(`${describeCluster(next)}\n`);
  terminal.talk(`follows epoch ${current.epoch}  digest ${current.shortDigest}`);
  for (const line of changes) terminal.talk(`  ${line}`);
  if (changes.length === 0) {
    terminal.warn(
      'nothing changes but the epoch, and all members have to take part: --give-up names one that is gone',
    );
  }
  remarkOnMembers(terminal, next);
  for (const name of next.givenUp) {
    terminal.warn(
      `${name} is given up: make sure that it is stopped permanently. Its old key and data directory can never be used again`,
    );
  }
  terminal.talk(
    'next: send this file to all members of both epochs; each compares the digest by telephone and runs',
  );
  terminal.talk(
    `      \`quorumcast cluster sign ${shellWord(options.out ?? 'FILE')} --previous ${shellWord(options.cluster)}\``,
  );
  const joining = next.members.filter(({ name }) => current.memberNamed(name) === undefined);
  if (joining.length > 0)
    terminal.talk(`      without --previous at ${joining.map(({ name }) => name).join(', ')}`);
  // This warning is printed last, so that it is not overlooked.
  if (keyless.length > 0) {
    const way =
      node === undefined
        ? 'run this command in the folder of an upgraded member, or name its --data-dir'
        : `upgrade them and let them connect to the node of ${node.dataDir}`;
    terminal.warn(
      `epoch ${next.epoch} gets NO RECORD and no receipts: the record key of ${keyless.join(', ')} is missing. Before anybody ` +
        `signs, ${way}, or add their cards from \`quorumcast cluster card\`. Use --no-record if you want no record`,
    );
  }
  return EXIT.ok;
}

/**
 * After an epoch change, `cluster.json` is stale until somebody replaces it, and a successor built from it would be useless.
 * @throws CommandError ERR_CLUSTER_MISMATCH if the node of this folder has begun a later epoch
 */
function refuseStale(
  current: ClusterDefinition,
  present: EpochsOnDisk['present'],
  options: ClusterNextOptions,
): void {
  if (present === undefined || present.epoch <= current.epoch) return;
  throw new CommandError(
    'ERR_CLUSTER_MISMATCH',
    `${options.cluster} is of epoch ${current.epoch}, and this member is in epoch ${present.epoch} (${present.digest})`,
    {
      hint: 'replace it with `quorumcast cluster fetch --out cluster.json`, or name the file of the last `quorumcast cluster switch` with --cluster',
    },
  );
}
