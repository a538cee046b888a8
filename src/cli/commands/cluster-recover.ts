import { rm, stat } from 'node:fs/promises';
import { basename, relative } from 'node:path';
import { shellWord } from '../../base/shell-word.ts';
import { visible } from '../../base/visible.ts';
import {
  type ClusterDefinition,
  loadClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import type { BackupWork } from '../../clusters/member/backup/contents.ts';
import { MANIFEST_PATH } from '../../clusters/member/backup/layout.ts';
import {
  type RecoveredCluster,
  type RecoverySource,
  recoverCluster,
} from '../../clusters/member/backup/recover.ts';
import { openStoppedMember } from '../../clusters/member/backup/stopped-member.ts';
import { readEpochsOnDisk } from '../../clusters/member/epochs/epochs-on-disk.ts';
import { makeBackup } from '../../clusters/member/export/make-backup.ts';
import { ProofError } from '../../proof/error.ts';
import { withProgress } from '../backup/report.ts';
import { interrupted } from '../http/http-client.ts';
import { remarkOnMembers } from '../input/addresses.ts';
import { exists, pathFrom, replaceFile } from '../input/files.ts';
import { type EarlierLog, earlierLogIn, type Trade, tradeOf, unreadText } from '../member/earlier-log.ts';
import { voidedMessages } from '../member/voided-messages.ts';
import { refuseRecord, timeText } from '../record/passes.ts';
import { definitionFileOf } from '../service/logs.ts';
import { settingsIfUsable } from '../service/own-keys.ts';
import { definitionIn, memberSettings, newestLogIn } from '../service/settings.ts';
import type { Cli } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { type ConfirmOptions, confirm } from '../shell/confirm.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal } from '../shell/interrupt.ts';
import { count, type Terminal, table } from '../shell/terminal.ts';
import { clusterObject, describeCluster, loadCards } from '../text/cluster-text.ts';

interface ClusterRecoverOptions extends ConfirmOptions {
  readonly cluster?: string;
  readonly from: readonly string[];
  readonly faulty?: number;
  readonly trustUnsigned?: boolean;
  readonly beginAnew?: readonly string[];
  readonly out: string;
}

/** Creates the definition with which a cluster continues after it has lost more than f members. */
export async function run(
  cli: Cli,
  args: readonly string[],
  options: ClusterRecoverOptions,
): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const path = pathFrom(cwd, options.out);
  if (await exists(path))
    throw usage(`${path} exists and is never overwritten`, 'name another file, or move the old one away');
  const { trusted, trustedPath, installed } = await trustedDefinition(cli, options.cluster);
  const cards = await loadCards(args.map((card) => pathFrom(cwd, card)));
  const signal = interruptSignal();
  const sources: RecoverySource[] = [];
  const logs: string[] = [];
  const earlierLogs: EarlierLog[] = [];
  const newFolders: string[] = [];
  const shown = (dir: string): string => visible(relative(cwd, dir) || '.');
  let result: RecoveredCluster;
  try {
    result = await withProgress(terminal, async (onProgress) => {
      const backups: string[] = [];
      for (const from of options.from) {
        const dir = pathFrom(cwd, from);
        const { log, earlier } = await logOfSource(dir, options.cluster === undefined ? undefined : trusted);
        const backup = log === undefined ? dir : backupPath(cwd, dir, backups);
        backups.push(backup);
        if (log === undefined) continue;
        logs.push(log);
        if (earlier !== undefined) earlierLogs.push(earlier);
        if (earlier !== undefined && !(await exists(backup))) newFolders.push(backup);
        await backupOf(log, backup, { signal, onProgress });
      }
      const { faulty, trustUnsigned, beginAnew } = options;
      const onSource = (source: RecoverySource): void => void sources.push(source);
      const recover = (definition: ClusterDefinition): Promise<RecoveredCluster> =>
        recoverCluster(definition, {
          backups,
          cards,
          faulty,
          trustUnsigned,
          beginAnew,
          signal,
          onProgress,
          onSource,
        });
      return recover(trusted).catch(async (error: unknown) => {
        // The member's log may continue a mistaken recovery, which has discarded what this source holds.
        if (installed === undefined || !(error instanceof ProofError) || error.reason !== 'beyond-epoch')
          throw error;
        const first = await loadClusterDefinition(installed).catch(() => Promise.reject(error));
        sources.length = 0;
        return recover(first);
      });
    });
  } catch (error) {
    if (signal.aborted) throw interrupted();
    for (const earlier of earlierLogs) terminal.warn(unreadText(earlier));
    if (sources.length > 0) terminal.talk(`${sourcesText(sources, undefined, shown)}\n`);
    return refuseRecord(cli, error);
  }
  const { definition, source, index, mayBeLost, begunAnew, missingPayloads } = result;
  // The right command writes the later log to the same folders.
  const removeNewFolders = (): Promise<unknown> =>
    Promise.all(newFolders.map((folder) => rm(folder, { recursive: true, force: true })));
  const losses: Loss[] = [];
  for (const earlier of earlierLogs) {
    const trade = await tradeOf(earlier, definition);
    if (trade.lost <= trade.regained) continue;
    const file = await definitionFileOf(earlier.newest, {
      cluster: pathFrom(cwd, trustedPath),
      dataDir: earlier.root,
    });
    const hint = `name the recovered definition or a later one: \`${commandWith(args, options, file ?? 'FILE')}\``;
    if (trade.regained === 0 && trade.regainsMachine !== true) {
      await removeNewFolders();
      const message = `${unreadText(earlier)}. That would ${tradeText(trade)}`;
      return refuseRecord(cli, new ProofError('recovered', message, hint));
    }
    losses.push({ ...trade, hint });
  }
  const voided = await voidedMessages(cli, definition, logs);
  if (voided?.trade !== undefined) losses.push({ ...voided.trade, hint: voided.warning });
  for (const earlier of earlierLogs)
    terminal.warn(
      `${unreadText(earlier)}. All that was ordered since that recovery would be VOID. To keep it, name the recovered definition or a later one`,
    );
  await confirmLosses(terminal, options, losses).catch(async (error: unknown) => {
    await removeNewFolders();
    throw error;
  });
  await replaceFile(path, serializeClusterDefinition(definition));
  terminal.conclude(
    {
      event: 'recovered',
      file: path,
      sources,
      source: source.dir,
      index,
      mayBeLost,
      begunAnew,
      missingPayloads,
      ...clusterObject(definition),
    },
    [
      sourcesText(sources, source, shown),
      '',
      `kept: all up to index ${index}, from ${shown(source.dir)}`,
      'MAY BE LOST, even if it was confirmed: all that was ordered later, which is',
      ...mayBeLost.map(({ sender, after }) => `  ${sender}#${after + 1} and later messages of ${sender}`),
      '',
      path,
    ].join('\n'),
  );
  terminal.talk(`\n${describeCluster(definition)}\n`);
  remarkOnMembers(terminal, definition);
  remark(terminal, result, sources, shown);
  if (trusted.epoch >= definition.epoch)
    terminal.warn(
      `no source reaches epoch ${trusted.epoch} of ${trustedPath}: all from epoch ${definition.epoch} on is lost`,
    );
  if (voided !== undefined) terminal.warn(voided.warning);
  const isSupervised = (await settingsIfUsable(cli))?.config.supervised === true;
  const file = shellWord(options.out);
  terminal.talk(
    'next: make sure that the old members are stopped permanently. Each new one compares the digest by telephone',
  );
  terminal.talk(
    `      and runs \`quorumcast cluster sign ${file}${isSupervised ? '' : ' --key NEW.key'}\`. Give the digest to all who verify receipts`,
  );
  if (isSupervised)
    terminal.talk(
      `      once all have signed, this member runs \`quorumcast service start ${file} --from-backup ${shellWord(source.dir)}\``,
    );
  return EXIT.ok;
}

/** A trade, with the way to avoid it. */
type Loss = Trade & { readonly hint: string };

/** Needs a confirmation if a log loses more than it regains. @throws CommandError ERR_ABORTED, ERR_USAGE */
async function confirmLosses(
  terminal: Terminal,
  options: ConfirmOptions,
  losses: readonly Loss[],
): Promise<void> {
  const [worst] = losses.filter(({ lost, regained }) => lost > regained).sort((a, b) => b.lost - a.lost);
  if (worst !== undefined)
    await confirm(terminal, options, `This recovery would ${tradeText(worst)}`, worst.hint);
}

function tradeText({ lost, regained, regainsMachine }: Trade): string {
  const machine = regainsMachine === true ? ', but restore a state machine' : '';
  return `make ${count(lost, 'message')} VOID, and regain ${regained || 'none'}${machine}`;
}

/**
 * The definition of `--cluster`, or else the `cluster.json` of this folder, the last one in the member's log, or that of its settings.
 * With one from the log, `installed` is the path that the settings name.
 */
async function trustedDefinition(
  cli: Cli,
  given: string | undefined,
): Promise<{
  readonly trusted: ClusterDefinition;
  readonly trustedPath: string;
  readonly installed?: string | undefined;
}> {
  const isNamed = given !== undefined || (await exists(pathFrom(cli.cwd, 'cluster.json')));
  const config = isNamed ? undefined : (await memberSettings(cli).catch(() => undefined))?.config;
  const own = config?.dataDir && (await definitionIn(config.dataDir).catch(() => undefined));
  if (own)
    return {
      trusted: own,
      trustedPath: "this member's log",
      installed: (await settingsIfUsable(cli))?.config.cluster,
    };
  const trustedPath = given ?? config?.cluster ?? 'cluster.json';
  return { trusted: await loadClusterDefinition(pathFrom(cli.cwd, trustedPath)), trustedPath };
}

/** The log that one `--from` means; none if it names a backup. `chosen`: the definition of `--cluster`. */
async function logOfSource(
  dir: string,
  chosen: ClusterDefinition | undefined,
): Promise<{ readonly log?: string; readonly earlier?: EarlierLog | undefined }> {
  if ((await stat(dir).catch(() => undefined))?.isDirectory() !== true)
    throw usage(`${dir} is not a folder`, '--from takes a backup, or the data directory of a stopped member');
  if (await exists(pathFrom(dir, MANIFEST_PATH))) return {};
  const earlier = chosen && (await earlierLogIn(dir, chosen));
  const log = earlier?.log.dir ?? (await newestLogIn(dir));
  return (await readEpochsOnDisk(log)).present === undefined ? {} : { log, earlier };
}

/** The command that was entered, with another file for `--cluster`. */
function commandWith(cards: readonly string[], options: ClusterRecoverOptions, cluster: string): string {
  const { from, faulty, trustUnsigned, beginAnew = [], out } = options;
  const words = [
    ...cards,
    ...from.flatMap((dir) => ['--from', dir]),
    ...['--cluster', cluster],
    ...(faulty === undefined ? [] : ['--faulty', String(faulty)]),
    ...(trustUnsigned === true ? ['--trust-unsigned'] : []),
    ...beginAnew.flatMap((machine) => ['--begin-anew', machine]),
    ...['--out', out],
  ];
  return `quorumcast cluster recover ${words.map((word) => shellWord(word)).join(' ')}`;
}

function backupPath(cwd: string, dir: string, taken: readonly string[]): string {
  const name = `backup-of-${basename(dir).replace(/^\./, '')}`;
  return pathFrom(cwd, taken.includes(pathFrom(cwd, name)) ? `${name}-${taken.length + 1}` : name);
}

/** Converts the log of a surviving member into a backup, because the new members start from one. */
async function backupOf(
  log: string,
  backup: string,
  work: BackupWork & { readonly signal: AbortSignal },
): Promise<void> {
  const survivor = await openStoppedMember(log);
  await makeBackup(backup, survivor, { ...work, withTail: true }).finally(() => survivor.close());
}

function sourcesText(
  sources: readonly RecoverySource[],
  taken: RecoverySource | undefined,
  shown: (dir: string) => string,
): string {
  const rows = sources.map((source) =>
    [
      shown(source.dir),
      source.epoch,
      `${source.certifiedIndex}${source.index > source.certifiedIndex ? ` (unsigned to ${source.index})` : ''}`,
      timeText(source.signedAtMs / 1_000),
      source.states
        .map(({ machine, index, isCertified }) => `${machine} at ${index}${isCertified ? '' : ' (unsigned)'}`)
        .join(', ') || 'none',
      source === taken ? '<- the newest' : '',
    ].map(String),
  );
  return table([['source', 'epoch', 'signed to index', 'signed at', 'states', ''], ...rows]);
}

/** Warns about data that only one member vouches for, and about data that is known to be lost. */
function remark(
  terminal: Terminal,
  { definition, source, index, begunAnew, missingPayloads }: RecoveredCluster,
  sources: readonly RecoverySource[],
  shown: (dir: string) => string,
): void {
  const from = shown(source.dir);
  if (index > source.certifiedIndex)
    terminal.warn(
      `no quorum has signed what follows index ${source.certifiedIndex}: only ${from} vouches for it`,
    );
  for (const { name, index: at } of definition.recovered?.machines ?? []) {
    if (at === 0)
      terminal.talk(
        `"${name}" has no signed state there: members apply all its messages again, and need every version of its rules`,
      );
    else if (source.states.some(({ machine, isCertified }) => machine === name && !isCertified))
      terminal.warn(`no quorum has signed the state "${name}": only ${from} vouches for it`);
  }
  for (const name of begunAnew) terminal.warn(`the machine "${name}" BEGINS ANEW with its initial state`);
  const kept = definition.recovered?.machines.map(({ name }) => `"${name}"`).join(', ');
  if (missingPayloads > 0)
    terminal.warn(
      `${from} lacks ${missingPayloads} payloads, so it can conceal a state machine. It keeps ${kept || 'NONE'}: if the cluster had any other, that one BEGINS ANEW. Sign only if this list is complete`,
    );
  for (const other of sources.filter((each) => each.index > index && each.certifiedIndex <= index))
    terminal.warn(
      `${shown(other.dir)} continues unsigned up to index ${other.index}, and that part is lost: --trust-unsigned with that source alone keeps it`,
    );
}
