import { toHex } from '../../base/bytes.ts';
import { shellWord } from '../../base/shell-word.ts';
import { visible } from '../../base/visible.ts';
import type { BackupSource, MachineSource } from '../../clusters/member/backup/source.ts';
import { openStoppedMember } from '../../clusters/member/backup/stopped-member.ts';
import { makeBackup } from '../../clusters/member/export/make-backup.ts';
import { Unanswered } from '../../clusters/member/export/unanswered.ts';
import type { KnownMachines } from '../../clusters/member/votes/machine-list.ts';
import { splitHashes } from '../../proof/tree.ts';
import { absentText, backupJson, backupLines, isUnsigned, withProgress } from '../backup/report.ts';
import { interrupted, NodeClient } from '../http/http-client.ts';
import { pathFrom } from '../input/files.ts';
import { refuseRootIn } from '../member/data-owner.ts';
import { refuseRecord } from '../record/passes.ts';
import { abandonedText, FILE_TIMES, nodeSource, unansweredText } from '../record/sources.ts';
import { newestLogIn } from '../service/settings.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal } from '../shell/interrupt.ts';
import { formatBytes } from '../shell/terminal.ts';

const PATIENCE_MS = 10_000;
const PATIENCE_MS_MAX = 60_000;

interface BackupOptions extends ReachOptions {
  readonly dataDir?: string;
  readonly repair?: boolean;
  readonly timeout?: number;
}

/** Makes a backup of a member, or brings one up to date. */
export async function run(
  cli: Cli,
  [dir = '']: readonly string[],
  options: BackupOptions,
): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const { dataDir, timeout = PATIENCE_MS } = options;
  if (dataDir !== undefined && options.http !== undefined)
    throw usage('--data-dir and --http both name the member', 'give --data-dir only if it is stopped');
  if (timeout > PATIENCE_MS_MAX) throw usage('--timeout must be at most 60s');
  const log = dataDir === undefined ? undefined : await newestLogIn(pathFrom(cwd, dataDir));
  if (log !== undefined) await refuseRootIn(log);
  const signal = interruptSignal();
  const unanswered = log === undefined ? new Unanswered() : undefined;
  try {
    const source =
      log === undefined
        ? await runningMember(await NodeClient.of(cli, options), signal, timeout, unanswered)
        : await stoppedMember(log);
    const { backup, copied, failures } = await withProgress(terminal, (onProgress) =>
      makeBackup(pathFrom(cwd, dir), source, { signal, onProgress, isRepair: options.repair, unanswered }),
    ).finally(() => source.close());
    const { entries, payloads, stateBytes } = copied;
    const silent = unanswered?.members ?? [];
    const abandoned = unanswered?.abandoned ?? 0;
    terminal.conclude(
      {
        event: 'saved',
        ...backupJson(backup),
        copied,
        failures,
        ...(silent.length > 0 && { unanswered: silent }),
        ...(abandoned > 0 && { abandoned }),
      },
      [
        `saved: ${visible(dir)} reaches to index ${backup.end.index}`,
        ...backupLines(backup),
        `  copied    ${entries} entries, ${payloads} payloads, ${formatBytes(stateBytes)} of states`,
      ].join('\n'),
    );
    if (silent.length > 0) terminal.warn(unansweredText(silent));
    else if (abandoned > 0) terminal.warn(abandonedText(abandoned));
    else if (payloads < entries)
      terminal.warn(
        `${entries - payloads} of these payloads were unavailable, and later runs do not ask for them. If a member or an archive has them after all, ` +
          `run \`quorumcast backup ${shellWord(dir)} --repair\` at a running member; otherwise back up more often than retention deletes them`,
      );
    if (isUnsigned(backup))
      terminal.warn(
        'only this member vouches for the data that no quorum has signed: back up again while a quorum is running',
      );
    for (const { machine, reason } of failures) terminal.warn(`"${machine}" was not backed up: ${reason}`);
    const absent = backup.lacking.filter((name) => failures.every(({ machine }) => machine !== name));
    for (const name of absent) terminal.warn(absentText(backup.definition, name));
    return failures.length + absent.length + silent.length === 0 ? EXIT.ok : EXIT.failed;
  } catch (error) {
    if (signal.aborted) throw interrupted();
    return refuseRecord(cli, error);
  }
}

async function stoppedMember(log: string): Promise<BackupSource> {
  const source = await openStoppedMember(log);
  try {
    return { ...source, knownMachines: await source.usedMachines() };
  } catch (error) {
    await source.close();
    throw error;
  }
}

/** Reads a member through its HTTP API. `patienceMs`: how long the member waits for a quorum to sign a state. @throws CommandError */
export async function runningMember(
  client: NodeClient,
  signal: AbortSignal,
  patienceMs: number,
  unanswered?: Unanswered,
): Promise<BackupSource> {
  const ask = { signal, ...FILE_TIMES };
  const { machines } = await client.json<{ machines: { name: string }[] }>('/v1/machines', { signal });
  const known = await client.json<{ machines?: KnownMachines }>('/v1/epochs/present', { signal });
  const { names = [], unconfirmed = [], dropped = [] } = known.machines ?? {};
  const machineOf = ({ name }: { name: string }): MachineSource => {
    const route = `/v1/machines/${encodeURIComponent(name)}`;
    return {
      name,
      snapshot: () => client.json(`${route}/snapshot?timeout=${Math.round(patienceMs)}ms`, ask),
      piece: (root, path) =>
        client.bytesIfFound(
          `${route}/pieces/${root}${path === '' ? '' : `?path=${encodeURIComponent(path)}`}`,
          ask,
        ),
      outcomes: (until) => client.bytesIfFound(`${route}/outcomes/${until}`, ask),
    };
  };
  return {
    record: nodeSource(client, signal, unanswered),
    machines: machines.map(machineOf),
    knownMachines: names.filter((name) => !unconfirmed.includes(name) && !dropped.includes(name)),
    // A member of an earlier release lacks this route.
    topicsAfter: async (after) =>
      splitHashes(
        (await client.bytesIfFound(`/v1/used-topics${after ? `?after=${toHex(after)}` : ''}`, ask)) ??
          new Uint8Array(0),
      ),
    isStopped: false,
    close: async () => undefined,
  };
}
